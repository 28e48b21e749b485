// The names and domains of an account. In an open network, they come from the registries of edges and from the newest
// blocks, and the contracts confirm each entry. One edge could hide an entry, so two must answer, unless the network
// has only one. Otherwise the events since the deployment are read.

import { edgeApi } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { type EdgeEndpoint, endpointOf } from '../../base/io/edge-client.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { reachedAt } from '../../base/io/own-edge.ts'
import { MissingHistory, recentLogs } from '../../registry-contract/io/contract-logs.ts'
import { readEdge } from '../../registry-contract/io/read-edge.ts'
import { readNameCount } from '../../registry-contract/io/read-name.ts'
import { type LabelledName, readNames } from '../../registry-contract/io/read-names.ts'
import * as events from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import * as held from '../../registry-contract/io/wallet/held-names.ts'
import { decodeEvent } from '../../registry-contract/names/decode-events.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import { domainOfSpelling } from '../../registry-contract/names/domain-spelling.ts'
import { followedContracts } from '../../registry-contract/names/event-signatures.ts'
import { createRegistry, type Registry } from '../../registry-contract/names/registry.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { askEdgeLists, type EdgeSource, listsFromEdges, mergeEdgeLists } from './ask-edges.ts'

export type ListSource = EdgeSource & Pick<OpenChain, 'reader'>

const copiesWanted = 2
const askedMax = 8
/** An edge sends two registries at a time to one address, so parallel commands take turns. */
const busyMsMax = 60_000
const busyPauseMsMax = 1000
/** About two million names. */
const download = { bytesMax: 512 * 1024 * 1024, connectMs: 5000, idleMs: 10_000, totalMs: 120_000 }
/** The events after a copy are read anew for each list. */
const keptMs = 10_000
const kept = new WeakMap<object, { until: number; copies: Promise<Registry[]> }>()

async function downloadRegistry(
  { addresses }: EdgeSource,
  url: string,
): Promise<Registry | 'busy' | undefined> {
  const client = createHttpClient({ connectionsMax: 1, idleConnectionMs: 1 })
  const response = await client.request(url, download).catch(() => undefined)
  if (response?.status === 429) return 'busy'
  if (response?.status !== 200 || response.body === undefined) return undefined
  const { body } = response
  const registry = createRegistry(followedContracts(addresses))
  registry.restore(new Uint8Array(body.buffer, body.byteOffset, body.length), { isForeign: true })
  return registry
}

function registryUrl(edge: EdgeEndpoint): string {
  const { host, port } = reachedAt(edge.address, edge.httpPort)
  return `http://${host.includes(':') ? `[${host}]` : host}:${port}${edgeApi.registry.path}`
}

/** Returns the registries of two edges, or that of a network's only edge. Otherwise it returns none. */
async function downloadCopies(source: EdgeSource): Promise<Registry[]> {
  const answers = await askEdgeLists(source)
  if (answers.length === 0) return []
  const copies: Registry[] = []
  const asked = new Set<string>()
  const busyUntil = Date.now() + busyMsMax
  async function downloadFrom(edges: readonly EdgeEndpoint[]): Promise<void> {
    const waiting = [...new Set(edges.map(registryUrl)).difference(asked)].slice(0, askedMax)
    const takeOne = async (): Promise<void> => {
      for (let url = waiting.shift(); url !== undefined; url = waiting.shift()) {
        asked.add(url)
        const copy = await downloadRegistry(source, url).catch(withoutFault)
        if (typeof copy === 'object') return void copies.push(copy)
        if (copy === undefined || Date.now() > busyUntil) continue
        await delay(Math.random() * busyPauseMsMax)
        waiting.push(url)
      }
    }
    await Promise.all(Array.from({ length: copiesWanted - copies.length }, takeOne))
  }
  // An edge that was too slow for the first question is asked again.
  await downloadFrom([...answers.map(({ from }) => from), ...source.edges])
  if (copies.length === copiesWanted) return copies
  const listed = mergeEdgeLists(answers.map(({ edges }) => edges)).entries.filter(({ isLapsed }) => !isLapsed)
  if (listed.length < copiesWanted) return copies
  const entries = await Promise.all(
    listed.slice(0, askedMax).map(one => readEdge(source.rpc, source.addresses, one)),
  )
  await downloadFrom(entries.flatMap(found => (found?.edge.addresses.length ? endpointOf(found.edge) : [])))
  return copies.length === copiesWanted ? copies : []
}

/** Returns what edges know, and the events that they may lack; undefined if too few edges answer. */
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

/** Returns the labels that an account may hold, unconfirmed; undefined if too few edges answer. Faults of the chain. */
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
  const holder = account.toLowerCase()
  const count = listsFromEdges(source) ? await readNameCount(source.reader, source.addresses, holder) : 0
  const owned = (names: readonly LabelledName[]): number =>
    names.filter(({ owner }) => owner === holder).length
  const labels = await reportedLabels(source, holder)
  const reported = labels && (await readNames(source, labels)).filter(isHeldBy(holder))
  if (reported !== undefined && owned(reported) >= count) return reported
  const names = await held.namesHeldBy(source, account)
  if (owned(names) >= count) return names
  throw new MissingHistory(
    `${account} owns ${count} names, but neither the edges nor ${source.rpc.host} list all of them.`,
  )
}

/** Returns the owners of all names, unconfirmed. Faults of the chain. */
export async function nameOwners(source: EdgeSource): Promise<Set<string>> {
  const { rpc, addresses } = source
  const registries = (await readKnown(source))?.copies ?? [
    events.registryOf(addresses, await events.logsFrom(rpc, addresses, 'NameRegistry', [])),
  ]
  return new Set(registries.flatMap(registry => Array.from(registry.names(), ({ owner }) => owner)))
}

type Reported = Pick<ClaimEntry, 'name' | 'owner' | 'site'>

/** Returns all claims, unconfirmed and with repetitions; undefined if too few edges answer. Faults of the chain. */
export async function reportedClaims(source: EdgeSource): Promise<Reported[] | undefined> {
  if (!listsFromEdges(source)) return undefined
  const count = await events.readEventCount(source.rpc, source.addresses, 'DomainClaims')
  const known = await readKnown(source)
  if (known === undefined) return undefined
  // Edges may lag by more blocks than the endpoint lists.
  let last = Math.max(...known.copies.map(copy => copy.eventCounts().claims))
  for (const event of known.recent)
    if ((event.event === 'DomainClaimed' || event.event === 'DomainReleased') && event.sequence === last + 1)
      last++
  if (last < count) return undefined
  const made = known.recent.flatMap(event =>
    event.event === 'DomainClaimed' ? { ...event, name: domainOfSpelling(event.name) } : [],
  )
  return [...known.copies.flatMap(copy => copy.claims()), ...made]
}

/** Returns the valid claims among the wanted ones; undefined if too few edges answer. Faults of the chain. */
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
