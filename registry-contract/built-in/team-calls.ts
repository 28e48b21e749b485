// The transactions that a team reads (names/team.ts). The deployed contracts have no events or functions for them, so
// a mark follows the arguments of a call to Members, which ignores it.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex, utf8 } from '../../base/bytes.ts'
import { decodeEvent, type Log } from '../names/decode-events.ts'
import type { ClaimEntry } from '../names/domain-claims.ts'
import { eventsOf } from '../names/event-signatures.ts'
import type { TeamEvent } from '../names/team.ts'

export interface MembersCall {
  /** The number of its block. */
  readonly number: number
  readonly hash: string
  readonly from: string
  readonly input: string
}

const hashOf = (text: string): string => toHex(keccak_256(utf8(text)))
const selector = (signature: string): string => `0x${hashOf(signature).slice(0, 8)}`
const noSite = '0'.repeat(64)

const join = selector('join(uint8,string,bytes)')
const remove = selector('remove(address)')
/** It follows the arguments of `assign`. Without it, an assignment counts as a sale, as in release 0.3.0. */
export const inheritanceMark = hashOf('INXT inheritance')
const inheritance = new RegExp(`^${selector('assign(bytes32,address)')}.{128}${inheritanceMark}$`)
/** The view `edges` changes nothing. The claimant, the domain and the site follow. */
const claimChange = selector('edges()') + hashOf('INXT change of an inherited claim')

/** Returns the data of the call by which the holder of a claim moves it to a site, or releases it without one. */
export function claimChangeData({ owner, domain }: ClaimEntry, site?: string): string {
  return claimChange + owner.slice(2) + domain.slice(2) + (site?.slice(2) ?? noSite)
}

const logNames = ['NameRegistered', 'NameTransferred', 'DomainClaimed', 'DomainReleased']
/** Nobody can create a contract on this chain, so the first topic of a log tells its source. */
export const teamTopics = [...eventsOf.NameRegistry, ...eventsOf.DomainClaims].flatMap(([topic, { name }]) =>
  logNames.includes(name) ? topic : [],
)

/** The sequencer seals one transaction in each block after the first, so blocks give the order. */
export function teamEventsOf(
  calls: readonly MembersCall[],
  logs: readonly (Log & { readonly blockNumber: string; readonly transactionHash: string })[],
): TeamEvent[] {
  const inheritances = new Set(calls.flatMap(({ hash, input }) => (inheritance.test(input) ? hash : [])))
  const logged = logs.flatMap(
    log => eventOfLog(Number(log.blockNumber), log, inheritances.has(log.transactionHash)) ?? [],
  )
  return [...calls.flatMap(call => eventOfCall(call) ?? []), ...logged].sort((a, b) => a.block - b.block)
}

/** A transaction that fails is in no block, so the contract has checked the sender of `join` and `remove`. */
function eventOfCall({ number: block, from, input }: MembersCall): TeamEvent | undefined {
  if (input.startsWith(join)) return { block, kind: 'joined', account: from }
  if (input.startsWith(remove)) return { block, kind: 'removed', account: `0x${input.slice(34, 74)}` }
  const fields =
    input.startsWith(claimChange) && /^(.{40})(.{64})(.{64})$/.exec(input.slice(claimChange.length))
  if (!fields) return undefined
  const [, owner, domain, site] = fields
  const claim = { domain: `0x${domain}`, owner: `0x${owner}`, by: from }
  return site === noSite
    ? { block, kind: 'released', claim }
    : { block, kind: 'moved', site: `0x${site}`, claim }
}

function eventOfLog(block: number, log: Log, isInheritance: boolean): TeamEvent | undefined {
  const event = decodeEvent('NameRegistry', log) ?? decodeEvent('DomainClaims', log)
  switch (event?.event) {
    case 'NameRegistered':
      return { block, kind: 'acquired', site: event.node, account: event.owner }
    case 'NameTransferred':
      return { block, kind: isInheritance ? 'inherited' : 'acquired', site: event.node, account: event.to }
    case 'DomainClaimed':
    case 'DomainReleased': {
      const claim = { domain: event.domain, owner: event.owner, by: event.owner }
      if (event.event === 'DomainReleased') return { block, kind: 'released', claim }
      return { block, kind: 'claimed', name: event.name, site: event.site, claim }
    }
    default:
      return undefined
  }
}
