// The names and domains of an account. In an open network, they come from the registries of edges and from the newest
// blocks, and the contracts confirm each entry. If no edge answers, the events since the deployment are read.

import { edgeApi } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { reachedAt } from '../../base/io/own-edge.ts'
import { recentLogs } from '../../registry-contract/io/contract-logs.ts'
import { type LabelledName, readNames } from '../../registry-contract/io/read-names.ts'
import * as events from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import * as held from '../../registry-contract/io/wallet/held-names.ts'
import { decodeEvent } from '../../registry-contract/names/decode-events.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import { domainOfSpelling } from '../../registry-contract/names/domain-spelling.ts'
import { followedContracts } from '../../registry-contract/names/event-signatures.ts'
import { createRegistry, type Registry } from '../../registry-contract/names/registry.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { askEdgeLists, type EdgeSource, listsFromEdges } from './ask-edges.ts'

export type ListSource = EdgeSource & Pick<OpenChain, 'reader'>

const copiesMax = 2
/** About two million names. */
const download = { bytesMax: 512 * 1024 * 1024, connectMs: 5000, idleMs: 10_000, totalMs: 120_000 }
/** The events after a copy are read anew for each list. */
const keptMs = 10_000
const kept = new WeakMap<object, { until: number; copies: Promise<Registry[]> }>()

async function downloadRegistry(
  { addresses }: EdgeSource,
  edge: EdgeEndpoint,
): Promise<Registry | undefined> {
  const { host, port } = reachedAt(edge.address, edge.httpPort)
  const client = createHttpClient({ connectionsMax: 1, idleConnectionMs: 1 })
  const url = `http://${host.includes(':') ? `[${host}]` : host}:${port}${edgeApi.registry.path}`
  const response = await client.request(url, download).catch(() => undefined)
  if (response?.status !== 200 || response.body === undefined) return undefined
  const { body } = response
  const registry = createRegistry(followedContracts(addresses))
  registry.restore(new Uint8Array(body.buffer, body.byteOffset, body.length), { isForeign: true })
  return registry
}

async function downloadCopies(source: EdgeSource): Promise<Registry[]> {
  const asked = (await askEdgeLists(source)).slice(0, copiesMax)
  const copies = await Promise.all(
    asked.map(({ from }) => downloadRegistry(source, from).catch(withoutFault)),
  )
  return copies.filter(copy => copy !== undefined)
}

/** Returns what edges know, and the events that they may lack; undefined if no edge answers. */
async function readKnown(source: EdgeSource) {
  if (!listsFromEdges(source)) return undefined
  const { rpc, addresses } = source
  if (!(Date.now() < (kept.get(rpc)?.until ?? 0)))
    kept.set(rpc, { until: Date.now() + keptMs, copies: downloadCopies(source) })
  const copies = await kept.get(rpc)!.copies
  if (copies.length === 0) return undefined
  const { NameRegistry, DomainClaims } = addresses.contracts
  const from = Math.max(...copies.map(copy => copy.head()?.number ?? 0))
  const logs = await recentLogs(rpc, { address: [NameRegistry.address, DomainClaims.address] }, from)
  const recent = logs.flatMap(
    log => decodeEvent(log.address === NameRegistry.address ? 'NameRegistry' : 'DomainClaims', log) ?? [],
  )
  const labels = new Map(
    recent.flatMap(one => (one.event === 'NameRegistered' ? [[one.node, one.label]] : [])),
  )
  const labelOf = (node: string) => labels.get(node) ?? copies.map(copy => copy.labelOf(node)).find(Boolean)
  return { copies, recent, labelOf }
}

const isHeldBy = (account: string) => (name: LabelledName) =>
  name.owner === account || name.delegate === account

/** Returns the labels that an account may hold, unconfirmed; undefined if no edge answers. Faults of the chain. */
export async function reportedLabels(source: EdgeSource, account: string): Promise<string[] | undefined> {
  const known = await readKnown(source)
  if (known === undefined) return undefined
  const isHeld = isHeldBy(account)
  const labels = new Set<string>()
  for (const copy of known.copies) for (const name of copy.names()) if (isHeld(name)) labels.add(name.label)
  for (const event of known.recent) {
    const label = 'node' in event && Object.values(event).includes(account) && known.labelOf(event.node)
    if (label) labels.add(label)
  }
  return [...labels].sort((a, b) => a.localeCompare(b))
}

/** Names of which the account is owner or delegate now, also expired ones, by label. Faults of the chain. */
export async function namesHeldBy(source: ListSource, account: string): Promise<LabelledName[]> {
  const labels = await reportedLabels(source, account.toLowerCase())
  if (labels === undefined) return held.namesHeldBy(source, account)
  return (await readNames(source, labels)).filter(isHeldBy(account.toLowerCase()))
}

type Reported = Pick<ClaimEntry, 'name' | 'owner' | 'site'>

/** Returns all claims, unconfirmed and with repetitions; undefined if no edge answers. Faults of the chain. */
export async function reportedClaims(source: EdgeSource): Promise<Reported[] | undefined> {
  const known = await readKnown(source)
  if (known === undefined) return undefined
  const made = known.recent.flatMap(event =>
    event.event === 'DomainClaimed' ? { ...event, name: domainOfSpelling(event.name) } : [],
  )
  return [...known.copies.flatMap(copy => copy.claims()), ...made]
}

/** Returns the valid claims among the wanted ones; undefined if no edge answers. Faults of the chain. */
export async function claimsFromEdges(source: ListSource, isWanted: (claim: Reported) => boolean) {
  const reported = await reportedClaims(source)
  return reported && events.presentClaims(source.reader, source.addresses, reported.filter(isWanted))
}

/** Valid claims that `owner` has made. Faults of the chain. */
export async function claimsBy(source: ListSource, owner: string): Promise<ClaimEntry[]> {
  const found = await claimsFromEdges(source, claim => claim.owner === owner.toLowerCase())
  return found ?? events.claimsBy(source.rpc, source.addresses, owner)
}

/** Includes all domains that the account holds, and perhaps some that it has released. Faults of the chain. */
export async function domainsClaimedBy(source: ListSource, account: string): Promise<string[]> {
  const found = await claimsFromEdges(source, claim => claim.owner === account.toLowerCase())
  return found?.map(({ name }) => name).sort() ?? held.domainsClaimedBy(source.rpc, source.addresses, account)
}

/** The label of a node; undefined for one that was never registered. Faults of the chain. */
export async function labelOf(source: EdgeSource, node: string): Promise<string | undefined> {
  if (node === noSite) return undefined
  return (await readKnown(source))?.labelOf(node) ?? events.labelOn(source.rpc, source.addresses, node)
}
