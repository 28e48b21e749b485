// Finding ten machines by several attributes at once: the search, keys and range queries of the edges, beside an index
// for each attribute, and a question to everybody.
//
//   z-order                  the bits of all attributes take turns in one key (overlay/offers/)
//   one index an attribute   each offer is stored once for each attribute. The most selective index is read, and the
//                            asker compares the other attributes (SWORD, Oppenheimer and others, 2005).
//   flooding                 every machine is asked, and answers.
//
// Machines are in ten countries, and each asker has an order of them, as by distance.

import { integerBelow, type Random, seededRandom, shuffle } from '../../base/random.ts'
import { misfit } from '../../features/containers/service/placement.ts'
import { searchOffers } from '../../overlay/offers/find-machines.ts'
import { countryPrefix, encodeOffer, type Offer, offerKey, shortId } from '../../overlay/offers/offer.ts'
import { letters } from '../../overlay/offers/z-order.ts'
import { gridKeyOf, gridRangeOf } from '../../overlay/pgrid/key.ts'
import type { GridKey } from '../../overlay/pgrid/path.ts'
import { wideQueries } from '../../overlay/pgrid/queries/query-context.ts'
import { idOf, Trie, type TriePeer, unsignedRecord } from '../../overlay/pgrid/testing-trie.ts'
import type { SignedRecord } from '../../overlay/records/record.ts'
import { pathsFor } from '../grid/paths.ts'

export interface SearchOptions {
  readonly seed: number
  readonly machines: number
  readonly queries: number
}

export interface SearchCost {
  /** Requests and answers per query. */
  readonly messages: number
  /** Sequential round trips. */
  readonly roundTrips: number
  /** Offers that the client received. */
  readonly offers: number
  /** Share of the matching machines that were found. */
  readonly found: number
}

export type Method = 'z-order' | 'one index an attribute' | 'flooding'

type Attributes = Pick<Offer, 'processors' | 'memoryBytes' | 'bytesPerS'>

interface Question {
  readonly needs: Attributes
  readonly countries: readonly string[]
}

/** Reads in the P-Grid as `Records.between` does. */
type Read = (first: string, last: string, countMax: number) => readonly SignedRecord[]

const countries = ['AT', 'BE', 'DE', 'ES', 'FR', 'IT', 'NL', 'PL', 'SE', 'US']
const attributes = ['processors', 'memoryBytes', 'bytesPerS'] as const
const units: Attributes = { processors: 0.25, memoryBytes: 2 ** 26, bytesPerS: 125_000 }
const wanted = 10
const offersPerRequest = 50
const roundTripMs = 10
const tuning = { ...wideQueries, compareIntervalMs: 1e12, newReplicasMax: 0, popularityIntervalMs: 1e12 }

export async function simulateSearch(options: SearchOptions): Promise<Readonly<Record<Method, SearchCost>>> {
  const { seed, machines, queries } = options
  const random = seededRandom(seed)
  const offers = Array.from({ length: machines }, () => randomOffer(random))
  const questions = Array.from({ length: queries }, (): Question => {
    const { processors, memoryBytes, bytesPerS } = offers[integerBelow(random, machines)]!
    return { needs: { processors, memoryBytes, bytesPerS }, countries: shuffle(random, [...countries]) }
  })
  return {
    'z-order': await measure(seed, offers, questions, (offer, peer) => [offerKey(offer, peer)], searchByBox),
    'one index an attribute': await measure(seed, offers, questions, indexKeys, searchByIndex(offers)),
    flooding: { messages: 2 * (machines - 1), roundTrips: 1, offers: machines - 1, found: 1 },
  }
}

/** Large machines are rare, and have much of everything. */
function randomOffer(random: Random): Offer {
  const size = 10 * random.next() ** 2
  const amount = (unit: number): number => Math.round(unit * 2 ** (size + 3 * random.next()))
  return {
    processors: amount(4) / 16,
    memoryBytes: amount(units.memoryBytes),
    bytesPerS: amount(units.bytesPerS),
    cpuHourInxt: 0.01,
    gbMonthInxt: 0.1,
    diskBytes: 2 ** 30,
    architecture: 'amd64',
    country: countries[integerBelow(random, countries.length)]!,
  }
}

function fits(offer: Offer, needs: Attributes): boolean {
  const machine = { ...offer, cpu: offer.processors, peer: '', edge: '', rttMs: null }
  return misfit(machine, needs) === undefined
}

type Search = (read: Read, question: Question) => Promise<readonly Offer[]>

const searchByBox: Search = (read, { needs, countries: order }) =>
  searchOffers(async (...range) => read(...range), {
    needs,
    countries: order,
    wanted,
    fits: offer => fits(offer, needs),
  })

/** The keys of the other kind of index: country, attribute, and the power of two. */
function indexPrefix(country: string, attribute: (typeof attributes)[number], value: number): string {
  const level = Math.min(15, Math.max(0, Math.floor(Math.log2(value / units[attribute]))))
  return countryPrefix(country) + letters[attributes.indexOf(attribute)]! + letters[level]!
}

function indexKeys(offer: Offer, peer: string): string[] {
  return attributes.map(name => `${indexPrefix(offer.country, name, offer[name])}/${shortId(peer)}`)
}

function searchByIndex(offers: readonly Offer[]): Search {
  return async (read, { needs, countries: order }) => {
    const count = (name: (typeof attributes)[number]): number =>
      offers.filter(offer => offer[name] >= needs[name]).length
    const [best] = attributes.toSorted((a, b) => count(a) - count(b))
    const found: Offer[] = []
    for (const country of order) {
      if (found.filter(offer => fits(offer, needs)).length >= wanted) break
      const [first, last] = [needs[best!], Number.MAX_VALUE].map(value => indexPrefix(country, best!, value))
      found.push(...read(first!, last!, offersPerRequest).map(offerIn))
    }
    return found
  }
}

function offerIn({ value }: SignedRecord): Offer {
  return JSON.parse(Buffer.from(value.subarray(1)).toString())
}

async function measure(
  seed: number,
  offers: readonly Offer[],
  questions: readonly Question[],
  keysOf: (offer: Offer, peer: string) => readonly string[],
  search: Search,
): Promise<SearchCost> {
  const records = offers.flatMap((offer, i) =>
    keysOf(offer, idOf(i)).map(key => ({ ...unsignedRecord(key, 1, idOf(i)), value: encodeOffer(offer) })),
  )
  const known = new Map(records.map(({ key }) => [key, gridKeyOf(key)]))
  const keyOf = (key: string): GridKey => known.get(key) ?? gridKeyOf(key)
  const gridKeys = [...known.values()].sort()
  const trie = new Trie({
    seed,
    tuning,
    gridKeyOf: keyOf,
    rttMs: () => roundTripMs,
    paths: pathsFor(gridKeys, offers.length),
  })
  const byPath = Map.groupBy(trie.peers, ({ reference }) => reference.path)
  for (const record of records) {
    const key = keyOf(record.key)
    for (let length = 0; length <= key.length; length++)
      for (const { partition } of byPath.get(key.slice(0, length)) ?? []) partition.put(record)
  }
  const sum = { requests: 0, tookMs: 0, received: 0 }
  trie.onSent = (_from, _to, { kind }) => void (kind === 'range' && sum.requests++)
  let found = 0
  let expected = 0
  for (const question of questions) {
    const asker = trie.peers[integerBelow(trie.random, trie.peers.length)]!
    const result = await search((...range) => read(trie, asker, sum, range), question)
    const matching = (all: readonly Offer[]): number =>
      Math.min(wanted, all.filter(offer => fits(offer, question.needs)).length)
    found += matching(result)
    expected += matching(offers)
  }
  const count = questions.length
  return {
    messages: (2 * sum.requests) / count,
    roundTrips: sum.tookMs / roundTripMs / count,
    offers: sum.received / count,
    found: found / expected,
  }
}

function read(
  trie: Trie,
  asker: TriePeer,
  sum: { tookMs: number; received: number },
  [first, last, countMax]: Parameters<Read>,
): SignedRecord[] {
  const { to = '' } = gridRangeOf(last)
  const records: SignedRecord[] = []
  for (let from = gridRangeOf(first).from; ;) {
    const startedAt = trie.now
    let next: string | undefined
    trie.onEvent = (_, event) => {
      if (event.kind !== 'ranged') return
      next = event.next
      sum.tookMs += trie.now - startedAt
      records.push(...event.records)
    }
    trie.do(asker, asker.queries.range(1, { from, to, countMax, isInOrder: true }, trie.now))
    while (next === undefined) trie.run(roundTripMs)
    if (next === '' || records.length >= countMax) break
    from = next
  }
  sum.received += records.length
  return records.slice(0, countMax)
}
