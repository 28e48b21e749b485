// Decodes a log of the chain into an event, and encodes events for tests and simulations.
//
// A log has up to four topics (the first identifies the event, the others are its indexed fields) and data (the other
// fields). Logs come from endpoints that are not trusted, and a contract passes some arguments on unchecked, so
// everything is checked here. If a log is malformed, its first words may still be valid: node and sequence are
// recovered from them, so that one invalid value does not look like a missing log.

import { toHex } from '../../base/bytes.ts'
import { assert, malformed, unlessFault } from '../../base/fault.ts'
import {
  decodeTuple,
  decodeWord,
  encodeTuple,
  encodeWord,
  type Form,
  formOf,
  type Signature,
  type Value,
} from './abi.ts'
import { eventsOf, type Source, sources } from './event-signatures.ts'

/**
 * parse-answers.ts has checked the fields: each is 0x and whole bytes in lower-case hexadecimal digits. The address has
 * 20 bytes, and at most four topics have 32.
 */
export interface Log {
  readonly address: string
  readonly topics: readonly string[]
  readonly data: string
}

/** Field names are those of the contracts; `expiresAt` is in seconds since the epoch here, as on chain. */
export type NameEvent =
  | { event: 'NameExtended'; node: string; expiresAt: number; sequence: number }
  | { event: 'NameTransferred'; node: string; from: string; to: string; sequence: number }
  | { event: 'ContentDelegateChanged'; node: string; delegate: string; sequence: number }
  | { event: 'ZoneDelegateChanged'; node: string; delegate: string; sequence: number }
  | { event: 'ContenthashChanged'; node: string; contenthash: string; sequence: number }
  | { event: 'ZonehashChanged'; node: string; zonehash: string; sequence: number }
  // Of the first deployment, whose delegate may also set the zone.
  | { event: 'NameAssigned'; node: string; owner: string; expiresAt: number; sequence: number }
  | { event: 'DelegateChanged'; node: string; delegate: string; sequence: number }

export interface LabelEvent {
  event: 'NameRegistered'
  node: string
  label: string
  owner: string
  expiresAt: number
  sequence: number
  /** Only in the first deployment, where the event follows NameAssigned and repeats its sequence number. */
  cost?: bigint
}

interface Endpoint {
  operatorKey: string
  /** Four bytes, as in `0x7f000101`. */
  ipv4: string
  ipv6: string
  dnsPort: number
  httpPort: number
  httpsPort: number
  overlayPort: number
  stake: bigint
}

/** Events of the EdgeRegistry. All carry a sequence number, except those of the first deployment. */
export type EdgeEvent =
  | {
      event: 'EdgeOwnerSigned'
      peerKey: string
      owner: string
      signedAt: number
      signature: string
      sequence: number
    }
  | (Endpoint & {
      event: 'EdgeChanged'
      peerKey: string
      owner: string
      payout: string
      entry: number
      withdrawableAt: number
      sequence: number
    })
  | { event: 'EdgeRemoved'; peerKey: string; owner: string; entry: number; sequence: number }
  | {
      event: 'StakeSlashed'
      peerKey: string
      owner: string
      reporter: string
      burned: bigint
      reward: bigint
      sequence: number
    }
  | { event: 'RewardCollected'; reporter: string; amount: bigint; sequence: number }
  // Of the first deployment.
  | (Endpoint & { event: 'EdgeRegistered'; peerKey: string; owner: string })
  | { event: 'EdgeUnbonding'; peerKey: string; owner: string; withdrawableAt: number }
  | { event: 'EdgeRemoved'; peerKey: string; owner: string; stake: bigint }
  | {
      event: 'EdgeSlashed'
      peerKey: string
      reporter: string
      burned: bigint
      reward: bigint
      stake: bigint
    }

/** `sequence` is absent in the first deployment. */
export type ClaimEvent =
  | {
      event: 'DomainClaimed'
      domain: string
      owner: string
      site: string
      name: string
      token: string
      sequence?: number
    }
  | { event: 'DomainReleased'; domain: string; owner: string; sequence?: number }

export type RegistryEvent = NameEvent | LabelEvent | EdgeEvent | ClaimEvent

type LogBody = Pick<Log, 'topics' | 'data'>

/** Positions of the fields of an event. */
interface Plan {
  readonly signature: Signature
  readonly indexed: readonly { readonly name: string; readonly form: Form }[]
  readonly names: readonly string[]
  readonly forms: readonly Form[]
  /** Template with all fields unset. Copying it is faster than adding fields one by one. */
  readonly blank: Readonly<Record<string, Value>>
}

function planOf(signature: Signature): Plan {
  const others = signature.fields.filter(field => !field.indexed)
  const indexed = signature.fields.filter(field => field.indexed)
  return {
    signature,
    indexed: indexed.map(({ name, type }) => ({ name, form: formOf(type) })),
    names: others.map(field => field.name),
    forms: others.map(field => formOf(field.type)),
    blank: {
      event: signature.name,
      ...Object.fromEntries([...indexed, ...others].map(({ name }) => [name, ''])),
    },
  }
}

const plans = new Map(
  sources.map(source => [
    source,
    new Map([...eventsOf[source]].map(([topic, signature]) => [topic, planOf(signature)])),
  ]),
)
const allPlans = [...plans.values()].flatMap(one => [...one.values()])

/** Returns undefined for an event that the registry does not use. */
function planFor(source: Source, log: LogBody): Plan | undefined {
  return plans.get(source)!.get(log.topics[0] ?? '')
}

/** Returns undefined for an event that the registry does not use. Throws `bytes/malformed` for an invalid encoding. */
export function decodeEvent(source: Source, log: LogBody): RegistryEvent | undefined {
  const plan = planFor(source, log)
  if (!plan) return undefined
  const { signature, indexed, names, forms, blank } = plan
  if (log.topics.length !== indexed.length + 1)
    malformed(`${signature.name} has ${log.topics.length} topics.`)
  const values = { ...blank }
  for (let i = 0; i < indexed.length; i++) {
    values[indexed[i]!.name] = decodeWord(indexed[i]!.form, log.topics[i + 1]!)
  }
  const decoded = decodeTuple(forms, log.data)
  for (let i = 0; i < names.length; i++) values[names[i]!] = decoded[i]!
  return values as unknown as RegistryEvent
}

/** The valid part of a malformed change of content or zone. */
export interface PartialEvent {
  readonly event: 'ContenthashChanged' | 'ZonehashChanged'
  readonly node: string
  readonly sequence: number
}

/** Returns undefined if node and sequence are malformed too. */
export function decodePartial(log: LogBody): PartialEvent | undefined {
  const plan = planFor('NameRegistry', log)
  if (!plan?.signature.name.endsWith('hashChanged') || log.topics.length !== 2) return undefined
  const sequence = decodeSequence('NameRegistry', log)
  const event = plan.signature.name as PartialEvent['event']
  return sequence === undefined ? undefined : { event, node: log.topics[1]!, sequence }
}

/** Returns the sequence number of a malformed log, unless it has none or that is malformed too. */
export function decodeSequence(source: Source, log: LogBody): number | undefined {
  const index = planFor(source, log)?.names.indexOf('sequence') ?? -1
  if (index < 0) return undefined
  const at = 2 + 64 * index
  return unlessFault(() => decodeWord(formOf('uint64'), `0x${log.data.slice(at, at + 64)}`) as number)
}

/** Returns the event's name for display. */
export function eventName(source: Source, log: LogBody): string {
  return planFor(source, log)?.signature.name ?? 'unknown'
}

/** The log that the contract emits. Its fields determine the deployment. */
export function encodeEvent(event: RegistryEvent): LogBody {
  const fields = Object.keys(event).sort().join()
  const plan = allPlans.find(
    ({ blank }) => event.event === blank['event'] && fields === Object.keys(blank).sort().join(),
  )
  assert(plan, `event ${event.event}`)
  const values = event as unknown as Record<string, Value>
  const topics = plan.indexed.map(field => `0x${toHex(encodeWord(field.form, values[field.name]!))}`)
  const data = encodeTuple(
    plan.forms,
    plan.names.map(name => values[name]!),
  )
  return { topics: [plan.signature.hash, ...topics], data: `0x${toHex(data)}` }
}
