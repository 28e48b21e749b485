// Applies one event to the table, if it is consistent with what is known.
//
// The decoder checked the encoding; this file checks the meaning: the sequence rises, the label is valid, the edge can
// be reached and its key signed its owner, the token belongs to domain and owner. An inconsistent event is rejected
// with a reason for people and changes nothing, with one exception: an invalid hash is still the last one that the
// owner set, so the name then points at nothing and its sequence advances.
//
// A sequence that jumps means that a log is missing. The event is applied, since newer data is better data, and the gap
// is reported, so that the logs are read again. Nodes are not computed from labels here: an endpoint that invents logs
// could invent a consistent one, and two Keccak hashes a name would double the time of the first start.

import { hashFlaw } from './contenthash.ts'
import type { ClaimEvent, EdgeEvent, LabelEvent, NameEvent, PartialEvent } from './decode-events.ts'
import { Claim, claimKey, domainHash, tokenOf } from './domain-claims.ts'
import { domainOfSpelling } from './domain-spelling.ts'
import { ipText } from './edge-address.ts'
import { isOwnerSigned } from './edge-owner.ts'
import { isLabel } from './label.ts'
import { numberMax, type RowChange } from './name-table.ts'
import type { EdgeRow, RegistryState } from './registry-state.ts'

export type Refusal =
  | 'malformed'
  | 'foreign'
  | 'label'
  | 'unknown'
  | 'stale'
  | 'bounds'
  | 'full'
  | 'endpoint'
  | 'owner'
  | 'hash'
  | 'domain'

export interface Outcome {
  /** Absent if the event was applied unchanged. */
  readonly refused?: Refusal
  /** Human-readable reason for the refusal. */
  readonly why?: string
  /** Logs before this one are missing. */
  readonly gap?: boolean
}

const applied: Outcome = {}
const nobody = `0x${'00'.repeat(20)}`
const cleared = { delegate: nobody, zoneDelegate: nobody, contenthash: '0x', zonehash: '0x' }

/** Returns what an event changes, and why its hash is invalid, if it is. */
export function changeOf(event: NameEvent): { change: RowChange; flaw?: string | undefined } {
  const { sequence } = event
  switch (event.event) {
    case 'NameAssigned':
      return { change: { ...cleared, owner: event.owner, expiresAt: event.expiresAt, sequence } }
    case 'NameExtended':
      return { change: { expiresAt: event.expiresAt, sequence } }
    case 'NameTransferred':
      return { change: { owner: event.to, delegate: nobody, zoneDelegate: nobody, sequence } }
    case 'DelegateChanged':
    case 'ContentDelegateChanged':
      return { change: { delegate: event.delegate, sequence } }
    case 'ZoneDelegateChanged':
      return { change: { zoneDelegate: event.delegate, sequence } }
    case 'ContenthashChanged': {
      const flaw = hashFlaw(event.contenthash)
      return { change: { contenthash: flaw ? '0x' : event.contenthash, sequence }, flaw }
    }
    case 'ZonehashChanged': {
      const flaw = hashFlaw(event.zonehash)
      return { change: { zonehash: flaw ? '0x' : event.zonehash, sequence }, flaw }
    }
  }
}

export function applyNameEvent(table: RegistryState, event: NameEvent): Outcome {
  const found = table.rows.ofNode(event.node)
  const assigned = event.event === 'NameAssigned'
  if (found < 0 && (!assigned || table.isFull())) return missing(table, event.event)
  const last = found < 0 ? 0 : table.rows.sequence(found)
  const { sequence } = event
  if (sequence <= last) return { refused: 'stale', why: `its sequence ${sequence} is not above ${last}` }
  const expiresAt = 'expiresAt' in event ? event.expiresAt : 0
  if (sequence > numberMax || expiresAt > numberMax) {
    return { refused: 'bounds', why: 'its sequence or its expiry has more than 48 bits' }
  }
  const { change, flaw } = changeOf(event)
  const row = found < 0 ? table.addRow(event.node) : found
  if (found >= 0) table.touch(row)
  table.rows.write(row, change)
  if (change.owner !== undefined && found >= 0) table.endClaims(event.node)
  const gap = sequence !== last + 1
  return flaw ? { refused: 'hash', why: flaw, gap } : gap ? { gap } : applied
}

/** The table has no such name: it is full, or the registration is missing. */
function missing(table: RegistryState, event: string): Outcome {
  if (table.isFull()) return { refused: 'full', why: 'the table of names is full' }
  return { refused: 'unknown', why: `${event} of a name that was never registered`, gap: true }
}

/** Removes a hash that could not be decoded: it is the last one that the owner set. */
export function applyPartialEvent(table: RegistryState, { event, node, sequence }: PartialEvent): void {
  const row = table.rows.ofNode(node)
  if (row < 0 || sequence !== table.rows.sequence(row) + 1) return
  table.touch(row)
  table.rows.write(row, { sequence, [event === 'ContenthashChanged' ? 'contenthash' : 'zonehash']: '0x' })
}

/** Registers a name with its label. In the first deployment NameAssigned has done the first part. */
export function applyRegistration(table: RegistryState, event: LabelEvent): Outcome {
  const { node, label, owner, expiresAt, sequence } = event
  if (!isLabel(label)) return { refused: 'label', why: 'its label is invalid' }
  const isFirst = event.cost !== undefined
  const outcome = isFirst
    ? applied
    : applyNameEvent(table, { event: 'NameAssigned', node, owner, expiresAt, sequence })
  const row = table.rows.ofNode(node)
  if (outcome.refused || row < 0) return outcome.refused ? outcome : missing(table, event.event)
  const known = table.rows.label(row)
  if (known === label) return outcome
  if (known !== '' || table.rows.ofLabel(label) >= 0) {
    return { refused: 'label', why: `${label} is the label of another node` }
  }
  table.touch(row)
  table.rows.setLabel(row, label)
  return outcome
}

/** Chain and address of the EdgeRegistry: an edge signs its owner for one contract. */
export interface EdgeContract {
  readonly chainId: number
  readonly registry: string
}

export function applyEdgeEvent(
  table: RegistryState,
  contract: EdgeContract,
  event: EdgeEvent,
  block: number,
): Outcome {
  const order = table.edgeEvents.next('sequence' in event ? event.sequence : undefined)
  if (order.refused) return order
  const outcome = changeEdge(table, contract, event, block)
  return order.gap ? { ...outcome, gap: true } : outcome
}

function changeEdge(table: RegistryState, contract: EdgeContract, event: EdgeEvent, block: number): Outcome {
  switch (event.event) {
    case 'RewardCollected':
      return applied
    case 'StakeSlashed':
      table.slashSequence = event.sequence
      return applied
    case 'EdgeOwnerSigned': {
      const { peerKey, owner, signedAt, signature } = event
      const isSigned = isOwnerSigned(peerKey, { ...contract, owner, signedAt }, signature)
      const known = table.edges.get(edgeKey(peerKey, owner))
      const entry = { ...(known ?? blankEdge(peerKey, owner)), ownerSignedAt: isSigned ? signedAt : 0 }
      if (!table.edges.set(edgeKey(peerKey, owner), entry)) return edgesFull
      return isSigned ? applied : { refused: 'owner', why: "the edge's key did not sign this owner" }
    }
    case 'EdgeChanged': {
      const known = table.edges.get(edgeKey(event.peerKey, event.owner))
      const renewedBlock = table.slashSequence === event.sequence - 1 ? known?.renewedBlock : block
      return changeEndpoint(table, event, event.withdrawableAt, {
        ownerSignedAt: known?.ownerSignedAt ?? 0,
        renewedBlock,
      })
    }
    // The first deployment has one entry for a key and no signature: the address in the edge's gossip is what counts.
    case 'EdgeRegistered':
      return changeEndpoint(table, event, 0, { ownerSignedAt: 1, renewedBlock: block })
    default:
      return changeKnownEdge(table, event)
  }
}

function changeKnownEdge(
  table: RegistryState,
  event: EdgeEvent & { event: 'EdgeRemoved' | 'EdgeUnbonding' | 'EdgeSlashed' },
): Outcome {
  const { peerKey } = event
  const owner = 'owner' in event ? event.owner : table.edges.find(edge => edge.peerKey === peerKey)?.owner
  const key = edgeKey(peerKey, owner ?? nobody)
  const before = table.edges.get(key)
  if (!before) return { refused: 'unknown', why: `${event.event} of an edge that is not registered` }
  if (event.event === 'EdgeRemoved') table.edges.set(key, null)
  if (event.event === 'EdgeSlashed') table.edges.set(key, { ...before, stakeWei: event.stake })
  if (event.event === 'EdgeUnbonding') {
    if (event.withdrawableAt > numberMax) return { refused: 'bounds', why: 'a time has more than 48 bits' }
    table.edges.set(key, { ...before, withdrawableAt: Math.max(1, event.withdrawableAt) * 1000 })
  }
  return applied
}

const edgesFull: Outcome = { refused: 'full', why: 'the table of edges is full' }

/** The key of an entry, which contains the owner because a peer key may have several. */
export function edgeKey(peerKey: string, owner: string): string {
  return peerKey + owner.slice(2)
}

/** An entry that does not count: its endpoint follows in the next event. */
function blankEdge(peerKey: string, owner: string): EdgeRow {
  const ports = { dnsPort: 1, httpPort: 1, httpsPort: 0, overlayPort: 1 }
  const rest = {
    operatorKey: nobody,
    address: '',
    ipv6: '',
    stakeWei: 0n,
    withdrawableAt: 0,
    ownerSignedAt: 0,
  }
  return { peerKey, owner, ...ports, ...rest }
}

function changeEndpoint(
  table: RegistryState,
  event: EdgeEvent & { event: 'EdgeRegistered' | 'EdgeChanged' },
  withdrawableAtS: number,
  history: Pick<EdgeRow, 'ownerSignedAt' | 'renewedBlock'>,
): Outcome {
  const { peerKey, owner, operatorKey, dnsPort, httpPort, httpsPort, overlayPort } = event
  const address = ipText(event.ipv4)
  const ipv6 = ipText(event.ipv6)
  if (address === '' && ipv6 === '') return { refused: 'endpoint', why: 'the edge has no address' }
  if (dnsPort === 0 || httpPort === 0 || overlayPort === 0) {
    return { refused: 'endpoint', why: 'a port of the edge is 0' }
  }
  const ports = { dnsPort, httpPort, httpsPort, overlayPort }
  const rest = { stakeWei: event.stake, withdrawableAt: withdrawableAtS * 1000, ...history }
  const entry = { peerKey, owner, operatorKey, address, ipv6, ...ports, ...rest }
  return table.edges.set(edgeKey(peerKey, owner), entry) ? applied : edgesFull
}

export function applyClaimEvent(table: RegistryState, event: ClaimEvent): Outcome {
  const order = table.claimEvents.next(event.sequence)
  if (order.refused) return order
  const outcome = changeClaim(table, event)
  return order.gap ? { ...outcome, gap: true } : outcome
}

function changeClaim(table: RegistryState, event: ClaimEvent): Outcome {
  const { domain, owner } = event
  const key = claimKey(domain, owner)
  if (event.event === 'DomainReleased') {
    // The claim may have ended before, with the tenure of its site's owner.
    if (table.claims.get(key)) table.claims.set(key, null)
    return applied
  }
  const { site } = event
  const name = domainOfSpelling(event.name)
  const token = tokenOf(domain, owner)
  if (domainHash(name) !== domain) return { refused: 'domain', why: 'its hash is not that of a valid domain' }
  if (event.token !== `0x${token}`)
    return { refused: 'domain', why: 'its token is not that of domain and owner' }
  return table.setClaim(key, new Claim({ name, owner, site }))
    ? applied
    : { refused: 'full', why: 'the table of claims is full' }
}
