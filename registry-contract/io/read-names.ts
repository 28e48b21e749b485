// Reads many names at once. A call of the contract takes an edge about 10 ms, so the built-in chain lists the newest
// event of each kind for hundreds of names in one answer. Each event replaces whole fields, so these give the records.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { type Infer, parse } from '../../base/schema.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { changeOf } from '../names/apply-event.ts'
import { decodeEvent } from '../names/decode-events.ts'
import { childNode, requireLabel } from '../names/label.ts'
import type { NameRecord } from '../proofs/storage-layout.ts'
import type { Rpc } from './rpc-endpoint.ts'
import { type Reader, zeroAddress } from './wallet/contract-reader.ts'

/** Parameters: a contract and a list of subjects (second topics of logs). */
export const latestLogsMethod = 'inxt_latestLogs'
export const subjectsMax = 500

const latestLogs = v.array(
  v.object({
    topics: v.array(v.pipe(v.string(), v.regex(/^0x[0-9a-f]{64}$/))),
    data: v.pipe(v.string(), v.regex(/^0x(?:[0-9a-f]{2})*$/)),
    at: v.number(),
  }),
)
/** `at` is the time of the block, in ms since the epoch. */
export type LatestLog = Infer<typeof latestLogs>[number]

export interface LabelledName extends NameRecord {
  readonly label: string
}

interface DatedName extends LabelledName {
  /** Last content change, in ms since the epoch; undefined if the name never had content. */
  readonly contentAt?: number | undefined
}

interface Source {
  readonly rpc: Pick<Rpc, 'request'>
  readonly reader: Reader
  readonly addresses: Addresses
}

/** Maximum concurrent contract calls. */
const callsMax = 20

const unregistered = {
  owner: zeroAddress,
  delegate: zeroAddress,
  zoneDelegate: zeroAddress,
  expiresAt: 0,
  sequence: 0,
  contenthash: '0x',
  zonehash: '0x',
}

/** Returns a record for each label, in the same order. Faults as `readName`. */
export async function readNames(source: Source, labels: readonly string[]): Promise<LabelledName[]> {
  const listed = await namesFromEvents(source, labels)
  if (listed !== undefined) return listed
  // Edges import this file too, and need not load ethers.
  const { readName } = await import('./read-name.ts')
  const read = async (label: string) => ({
    label,
    ...(await readName(source.reader, source.addresses, label)),
  })
  const names: LabelledName[] = []
  for (let i = 0; i < labels.length; i += callsMax)
    names.push(...(await Promise.all(labels.slice(i, i + callsMax).map(read))))
  return names
}

/** Returns undefined on an open network. Faults of the chain. */
export async function namesFromEvents(
  { rpc, addresses }: Omit<Source, 'reader'>,
  labels: readonly string[],
): Promise<DatedName[] | undefined> {
  if (addresses.builtIn === undefined) return undefined
  const nodes = labels.map(label => childNode(addresses.suffixNode, requireLabel(label)))
  const names = new Map<string, DatedName>(
    nodes.map((node, i) => [node, { ...unregistered, node, label: labels[i]! }]),
  )
  for (let i = 0; i < nodes.length; i += subjectsMax) {
    const params = [addresses.contracts.NameRegistry.address, nodes.slice(i, i + subjectsMax)]
    const answer = await rpc.request(latestLogsMethod, params)
    if ('refusal' in answer)
      throw new Fault('chain/unreachable', `The built-in chain refused ${latestLogsMethod}.`)
    for (const log of parse(latestLogs, answer.result, 'bytes/malformed', 'the events of names')) {
      const name = names.get(log.topics[1] ?? '')
      if (name !== undefined) names.set(name.node, withEvent(name, log))
    }
  }
  return nodes.map(node => names.get(node)!)
}

function withEvent(name: DatedName, log: LatestLog): DatedName {
  const event = decodeEvent('NameRegistry', log)
  if (event === undefined || !('node' in event)) return name
  const { change } = changeOf(event.event === 'NameRegistered' ? { ...event, event: 'NameAssigned' } : event)
  return {
    ...name,
    ...change,
    ...(change.expiresAt !== undefined && { expiresAt: 1000 * change.expiresAt }),
    ...(event.event === 'NameRegistered' && { contentAt: undefined }),
    // `change` lacks a hash that edges cannot serve, but the contract has it.
    ...(event.event === 'ContenthashChanged' && { contenthash: event.contenthash, contentAt: log.at }),
    ...(event.event === 'ZonehashChanged' && { zonehash: event.zonehash }),
  }
}
