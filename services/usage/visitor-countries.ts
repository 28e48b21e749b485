// Counts from which countries the requests to each site came, without keeping who sent them.
//
// A country appears in the statistics of a day only when several visitors came from it: otherwise a single person could
// be recognised. Until then, the visitors of the day are told apart by keyed hashes in memory, never on disk. The
// requests of countries with fewer visitors are in the sum of the site only.

import { hash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import type { Random } from '../../base/random.ts'
import { dayMs } from '../../base/time-units.ts'
import type { UsageLog } from './api/usage.ts'
import { addCount, type Waits } from './api/waits.ts'

/** Visitors from a country on one day, before it is named. */
const visitorsMin = 5
/** Sites and countries that are counted at a time. Further ones wait for the next day. */
const entriesMax = 100_000
const clientsMax = 10_000

interface Client {
  readonly country: string
  readonly id: string
}

interface Entry {
  readonly site: string
  readonly country: string
  requests: number
  readonly waits: Waits
  /** Undefined once enough visitors have been seen. */
  visitors: Set<string> | undefined
}

export interface CountryCount {
  /** `client` is the address or network that limits count a visitor under. */
  add(site: string, client: string, requests?: number, waits?: Waits): void
}

/** `countryOf` returns two capital letters (ISO 3166-1), or undefined if the country is unknown. */
export function countCountries(
  usage: Pick<UsageLog, 'add' | 'onCollect'>,
  details: Pick<UsageLog, 'add'>,
  countryOf: (client: string) => string | undefined,
  now: () => number,
  random: Random,
): CountryCount {
  /** Generates a 128-bit key. */
  const newKey = (): string => Array.from({ length: 4 }, () => random.next()).join()
  const clients = new LRUCache<string, Client>({ max: clientsMax })
  const entries = new Map<string, Entry>()
  let key = newKey()
  let day = Math.floor(now() / dayMs)
  const clientOf = (client: string): Client | undefined => {
    const known = clients.get(client)
    if (known !== undefined) return known
    const country = countryOf(client)
    if (country === undefined) return undefined
    const found = { country, id: hash('sha256', `${key} ${client}`).slice(0, 16) }
    clients.set(client, found)
    return found
  }
  usage.onCollect(() => {
    for (const entry of entries.values()) {
      const { site, country, requests, waits, visitors } = entry
      if (visitors !== undefined || requests === 0) continue
      usage.add({ service: 'traffic', site, unit: `requests-${country}`, amount: requests })
      for (const [part, amount] of waits.set('all', requests))
        details.add({ service: 'traffic', site, unit: `wait ${country} ${part}`, amount })
      waits.clear()
      entry.requests = 0
    }
    const today = Math.floor(now() / dayMs)
    if (today === day) return
    day = today
    key = newKey()
    entries.clear()
    clients.clear()
  })
  return {
    add(site, client, requests = 1, waits) {
      const found = clientOf(client)
      if (found === undefined) return
      const { country, id } = found
      const place = `${site} ${country}`
      let entry = entries.get(place)
      if (entry === undefined) {
        if (entries.size >= entriesMax) return
        entries.set(place, (entry = { site, country, requests: 0, waits: new Map(), visitors: new Set() }))
      }
      entry.requests += requests
      for (const [part, amount] of waits ?? []) addCount(entry.waits, part, amount)
      if (entry.visitors?.add(id).size === visitorsMin) entry.visitors = undefined
    },
  }
}
