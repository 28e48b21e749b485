// Browsing for services in the P-Grid, as an edge does that has just started: one range query for a type in a domain,
// with the real query state machines, keys and records, while services come and go.
//
// Ten domains belong to one site, and each domain has a discovery proxy with ten devices. The trie is the one that
// peers form by themselves: partitions with many records are split, down to five peers.

import { assert } from '../../base/fault.ts'
import { integerBelow, type Random, sample, seededRandom } from '../../base/random.ts'
import { gridKeyOf, gridRangeOf } from '../../overlay/pgrid/key.ts'
import type { GridKey } from '../../overlay/pgrid/path.ts'
import { wideQueries } from '../../overlay/pgrid/queries/query-context.ts'
import { Trie, unsignedRecord } from '../../overlay/pgrid/testing-trie.ts'
import {
  decodeRegistration,
  domainPrefix,
  encodeRegistration,
  type Registration,
  registrationKey,
} from '../../overlay/records/dns-sd-registration.ts'
import type { SignedRecord } from '../../overlay/records/record.ts'
import { pathsFor, peersPerPartitionMin } from '../grid/paths.ts'

export interface BrowsingOptions {
  readonly seed: number
  readonly proxies: number
  readonly services: number
  /** Share of the services replaced each minute. */
  readonly churnPerMinute: number
  readonly queries: number
}

export interface BrowsingResult {
  /** Requests and answers of one query for all services of a type in a domain. */
  readonly messages: number
  /** The same for all services of a site with ten domains. */
  readonly siteMessages: number
  readonly partitions: number
  readonly medianMs: number
  /** Share of services not listed two seconds after they appeared; `outdated` is for those listed after they left. */
  readonly missed: number
  readonly outdated: number
  /** Mean number of services of the type that a query found. The next field is for the subtype `_color`. */
  readonly found: number
  readonly foundColour: number
}

const types = ['_ipp._tcp', '_http._tcp', '_hap._tcp', '_ssh._tcp']
const domainsPerSite = 10
const settledMs = 2000
/** A minute of churn. */
const durationMs = 60_000
/** No frame is lost here, so replicas need not be compared. */
const tuning = { ...wideQueries, compareIntervalMs: 1e12, newReplicasMax: 0, popularityIntervalMs: 1e12 }
const roundTripMs = (a: number, b: number): number => 10 + ((a * 7919 + b * 7919) % 140)

interface Service {
  readonly record: SignedRecord
  readonly domain: string
  readonly type: string
  readonly isColour: boolean
  readonly bornAt: number
  goneAt: number
}

export function simulateBrowsing(options: BrowsingOptions): BrowsingResult {
  const { seed, proxies, services: count, churnPerMinute, queries } = options
  assert(proxies >= peersPerPartitionMin && count > 0, 'there are proxies and services')
  const random = seededRandom(seed)
  const gridKeys = new Map<string, GridKey>()
  const keyOf = (key: string): GridKey => gridKeys.getOrInsertComputed(key, () => gridKeyOf(key))
  const all = Array.from({ length: count }, (_, i) => createService(i, proxies, Number.NEGATIVE_INFINITY))
  const trie = new Trie({
    seed,
    paths: pathsFor(all.map(({ record }) => keyOf(record.key)).sort(), proxies),
    tuning,
    gridKeyOf: keyOf,
    rttMs: roundTripMs,
  })
  const byPath = Map.groupBy(trie.peers, ({ reference }) => reference.path)
  for (const { record } of all) {
    const key = keyOf(record.key)
    for (let bits = 0; bits < key.length; bits++)
      for (const { partition } of byPath.get(key.slice(0, bits)) ?? []) partition.put(record)
  }
  scheduleChurn(trie, random, all, (count * churnPerMinute) / durationMs)
  const results = Array.from({ length: queries }, (_, i) => {
    trie.run(durationMs / queries)
    const { domain, type } = all[integerBelow(random, all.length)]!
    return browse(trie, random, i, `${domainPrefix(domain)}${type}/`)
  })
  const seen = results.map(result => compare(result, all))
  const site = sample(random, all, 20).map(({ domain }, i) =>
    browse(trie, random, queries + i, domainPrefix(domain.split('.').at(-1)!)),
  )
  const mean = (values: readonly number[]): number =>
    values.reduce((sum, one) => sum + one, 0) / values.length
  const expected = seen.reduce((sum, one) => sum + one.expected, 0)
  return {
    messages: mean(results.map(one => one.messages)),
    siteMessages: mean(site.map(one => one.messages)),
    partitions: byPath.size,
    medianMs: results.map(one => one.tookMs).sort((a, b) => a - b)[results.length >> 1]!,
    missed: seen.reduce((sum, one) => sum + one.missed, 0) / expected,
    outdated: seen.reduce((sum, one) => sum + one.outdated, 0) / expected,
    found: mean(results.map(({ records }) => records.length)),
    foundColour: mean(results.map(({ records }) => records.filter(isColour).length)),
  }
}

/** The `index`-th service, at one of the proxies. */
function createService(index: number, proxies: number, bornAt: number): Service {
  const proxy = index % proxies
  const domain = `building${proxy % domainsPerSite}.campus${Math.floor(proxy / domainsPerSite)}`
  const type = types[Math.floor(index / proxies) % types.length]!
  const subtypes = type === '_ipp._tcp' && index % 2 === 0 ? ['_color'] : []
  const registration: Registration = {
    name: `Device ${index}`,
    hosts: ['192.0.2.1'],
    port: 631,
    weight: 1,
    subtypes,
    text: '',
    check: 'none',
    allow: [],
    state: 'passing',
    edge: '',
    isTied: false,
    admission: { untilAt: 0, signature: `0x${'0'.repeat(130)}` },
  }
  const record = {
    ...unsignedRecord(registrationKey(domain, type, registration)),
    value: encodeRegistration(registration),
  }
  return { record, domain, type, isColour: subtypes.length > 0, bornAt, goneAt: Number.POSITIVE_INFINITY }
}

function isColour({ value, key }: SignedRecord): boolean {
  return decodeRegistration(value, key).subtypes.includes('_color')
}

/** Replaces random services by new ones, `perMs` of them in each millisecond. */
function scheduleChurn(trie: Trie, random: Random, all: Service[], perMs: number): void {
  const proxies = trie.peers.length
  const put = (record: SignedRecord): void => {
    const from = trie.peers[integerBelow(random, proxies)]!
    trie.do(from, from.queries.put(-1, record, trie.now))
  }
  const startAt = trie.now
  for (let at = 0; perMs > 0 && at < durationMs; at += -Math.log(1 - random.next()) / perMs)
    trie.at(startAt + at, () => {
      const old = all[integerBelow(random, all.length)]!
      if (old.goneAt < trie.now) return
      old.goneAt = trie.now
      put({ ...old.record, sequence: 2, value: new Uint8Array(0) })
      const next = createService(all.length, proxies, trie.now)
      all.push(next)
      put(next.record)
    })
}

interface Browsed {
  readonly prefix: string
  readonly records: readonly SignedRecord[]
  readonly messages: number
  readonly at: number
  readonly tookMs: number
}

/** One range query, whose result is complete: no query here finds more than a frame can hold. */
function browse(trie: Trie, random: Random, id: number, prefix: string): Browsed {
  const asker = trie.peers[integerBelow(random, trie.peers.length)]!
  const { from, to = '' } = gridRangeOf(prefix)
  const at = trie.now
  let requests = 0
  let result: Browsed | undefined
  trie.onSent = (_from, _to, { kind }) => void (kind === 'range' && requests++)
  trie.onEvent = (_, event) => {
    if (event.kind !== 'ranged' || event.id !== id) return
    const records = event.records.filter(({ key, value }) => key.startsWith(prefix) && value.length > 0)
    result = { prefix, records, messages: 2 * requests, at, tookMs: trie.now - at }
  }
  trie.do(asker, asker.queries.range(id, { from, to, countMax: 500, isInOrder: false }, at))
  while (result === undefined) trie.run(10)
  return result
}

function compare({ prefix, records, at }: Browsed, all: readonly Service[]) {
  const found = new Set(records.map(({ key }) => key))
  const own = all.filter(({ record }) => record.key.startsWith(prefix))
  const expected = own.filter(({ bornAt, goneAt }) => bornAt < at - settledMs && goneAt > at + settledMs)
  return {
    expected: expected.length,
    missed: expected.filter(({ record }) => !found.has(record.key)).length,
    outdated: own.filter(({ record, goneAt }) => goneAt < at - settledMs && found.has(record.key)).length,
  }
}
