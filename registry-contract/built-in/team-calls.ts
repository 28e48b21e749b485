// The transactions that a team reads (names/team.ts). The contract Members has no events, so its calls are read. For an
// inheritance, a mark follows the arguments, where the contract ignores it.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { fromHex, toHex, utf8 } from '../../base/bytes.ts'
import { decodeEvent, type Log } from '../names/decode-events.ts'
import { noSite } from '../names/domain-claims.ts'
import { domainOfSpelling } from '../names/domain-spelling.ts'
import { eventsOf } from '../names/event-signatures.ts'
import type { TeamEvent } from '../names/team.ts'
import { signerOfHash } from '../signed/signed-text.ts'
import { addressAt, argumentsOf, bytesAt, numberAt, selector, tailAt, textAt } from './call-data.ts'
import { roles } from './invitation.ts'
import { changeIn, teamAddress } from './team-changes.ts'

export interface MembersCall {
  /** Block number. */
  readonly number: number
  readonly hash: string
  readonly from: string
  readonly to: string | null
  readonly input: string
}

const hashOf = (text: string): string => toHex(keccak_256(utf8(text)))

const join = selector('join(uint8,string,bytes)')
const invite = selector('invite((address,uint8,uint40,uint32))')
const remove = selector('remove(address)')
/** Follows the arguments of `assign` in old blocks. Without it, an assignment counts as a sale. */
const inheritanceMark = hashOf('INXT inheritance')
/** Ends the `join` of an edge that replaces another one. */
const teamEdgeMark = hashOf('INXT edge of a team')
/** In a `join`, it comes before `teamEdgeMark`, with the peer key of the edge that the new one replaces. */
export const staleKeyMark = hashOf('INXT replaces an edge')
const inheritance = new RegExp(`^${selector('assign(bytes32,address)')}.{128}${inheritanceMark}$`)
/** In old blocks, moves an inherited claim. The view changes nothing. The claimant, the domain and the site follow. */
const claimChange = selector('edges()') + hashOf('INXT change of an inherited claim')

/** Returns whether a call moves or releases an inherited claim. */
export const isClaimChange = (data: string): boolean => data.startsWith(claimChange)

export const isJoinOfEdge = (data: string): boolean =>
  data.startsWith(join) && numberAt(argumentsOf(data), 0) === roles.indexOf('edge')

export const staleKeySuffix = (key: string): string => staleKeyMark + key.slice(2) + teamEdgeMark

export function staleKeyIn(data: string): string | undefined {
  const [, key] = new RegExp(`${staleKeyMark}(.{64})${teamEdgeMark}$`).exec(data) ?? []
  return key && `0x${key}`
}

/** Returns the address of the invitation that has signed a call of `join`. */
export function invitationIn(chainId: number, from: string, data: string): string | undefined {
  const values = argumentsOf(data)
  const name = bytesAt(values, 1)
  const head = [chainId, BigInt(from), numberAt(values, 0), 128, name.length / 2]
  const signed = head.map(value => value.toString(16).padStart(64, '0')).join('') + name
  const padded = signed.padEnd(64 * Math.ceil(signed.length / 64), '0')
  return signerOfHash(keccak_256(fromHex(padded)!), `0x${bytesAt(values, 2)}`)
}

/** Reads the result of `invitations()`. Returns ms since the epoch, or 0 if the invitation is not open. */
export function expiryOfInvitation(result: string, key: string): number {
  const entries = tailAt(result.slice(2), 0)
    .slice(64)
    .match(/.{256}/g)
  return 1000 * numberAt(entries?.find(entry => addressAt(entry, 0) === key) ?? '', 2)
}

const delegateLogs = ['ContentDelegateChanged', 'ZoneDelegateChanged']
const logNames = ['NameRegistered', 'NameTransferred', 'DomainClaimed', 'DomainReleased', ...delegateLogs]
/** Nobody can create a contract on this chain, so the first topic of a log identifies its source. */
export const teamTopics = [...eventsOf.NameRegistry, ...eventsOf.DomainClaims].flatMap(([topic, { name }]) =>
  logNames.includes(name) ? topic : [],
)

/** The sequencer seals one transaction in each block after the first, so blocks give the order. */
export function teamEventsOf(
  chainId: number,
  calls: readonly MembersCall[],
  logs: readonly (Log & { readonly blockNumber: string; readonly transactionHash: string })[],
  senderOf: (transactionHash: string) => string,
): TeamEvent[] {
  const inheritances = new Set(calls.flatMap(({ hash, input }) => (inheritance.test(input) ? hash : [])))
  const logged = logs.flatMap(
    log =>
      eventOfLog(Number(log.blockNumber), log, inheritances.has(log.transactionHash), () =>
        senderOf(log.transactionHash),
      ) ?? [],
  )
  return [...calls.flatMap(call => eventOfCall(chainId, call) ?? []), ...logged].sort(
    (a, b) => a.block - b.block,
  )
}

/** A transaction that fails is in no block, so the contract has checked the sender of `join` and `remove`. */
function eventOfCall(
  chainId: number,
  { number: block, from, to, input }: MembersCall,
): TeamEvent | undefined {
  if (to === teamAddress) {
    const change = changeIn(input)
    // `by` becomes the owner of the claims.
    if (change?.kind === 'domainsAdded' && change.owner !== undefined)
      return { block, kind: 'changed', change, by: change.owner, sender: from }
    return change && { block, kind: 'changed', change, by: from }
  }
  const values = argumentsOf(input)
  if (input.startsWith(join)) {
    const name = textAt(values, 1)
    const isEdge = isJoinOfEdge(input)
    return {
      block,
      kind: 'joined',
      account: from,
      name,
      isEdge,
      invitation: invitationIn(chainId, from, input),
    }
  }
  if (input.startsWith(invite)) return { block, kind: 'opened', key: addressAt(values, 0), by: from }
  if (input.startsWith(remove)) return { block, kind: 'removed', account: addressAt(values, 0), by: from }
  const fields =
    input.startsWith(claimChange) && /^(.{40})(.{64})(.{64})$/.exec(input.slice(claimChange.length))
  if (!fields) return undefined
  const [, owner, domain, site] = fields
  const claim = { domain: `0x${domain}`, owner: `0x${owner}`, by: from }
  return `0x${site}` === noSite
    ? { block, kind: 'released', claim }
    : { block, kind: 'moved', site: `0x${site}`, claim }
}

function eventOfLog(
  block: number,
  log: Log,
  isInheritance: boolean,
  sender: () => string,
): TeamEvent | undefined {
  const event = decodeEvent('NameRegistry', log) ?? decodeEvent('DomainClaims', log)
  switch (event?.event) {
    case 'NameRegistered':
      return { block, kind: 'acquired', site: event.node, account: event.owner, label: event.label }
    case 'ContentDelegateChanged':
    case 'ZoneDelegateChanged':
      if (BigInt(event.delegate) === 0n) return undefined
      return { block, kind: 'delegated', site: event.node, account: event.delegate, by: sender() }
    case 'NameTransferred':
      return { block, kind: isInheritance ? 'inherited' : 'acquired', site: event.node, account: event.to }
    case 'DomainClaimed':
    case 'DomainReleased': {
      const claim = { domain: event.domain, owner: event.owner, by: event.owner }
      if (event.event === 'DomainReleased') return { block, kind: 'released', claim }
      return { block, kind: 'claimed', name: domainOfSpelling(event.name), site: event.site, claim }
    }
    default:
      return undefined
  }
}
