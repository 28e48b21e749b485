// Looks up areas in the country database, whose memory all threads share (services/usage/io/country-database.ts).

import { LRUCache } from 'lru-cache'
import { Reader, type Response } from 'mmdb-lib'
import type { Place } from '../../../base/geography/globe.ts'
import { addressText } from '../../../base/ip-address.ts'
import { type Area, areaOf, noArea } from '../../../resolver/selection/areas.ts'
import { networkBitsOf } from '../../../resolver/selection/client-network.ts'
import { countryOfRecord } from '../../io/country-file.ts'

export interface Located {
  readonly area: Area
  /** Undefined unless the database has coordinates. */
  readonly city: Place | undefined
  /** Number of leading bits of the address that decide the result. */
  readonly scopeBits: number
}

type Coordinates = { readonly latitude?: unknown; readonly longitude?: unknown }

/** Free databases often name a town near the right one. */
const cityRadiusKm = 300

export class AreaDatabase {
  readonly #reader: Reader<Response>
  readonly #networks: LRUCache<number, Located>

  constructor(memory: SharedArrayBuffer, networksMax: number) {
    this.#reader = new Reader(Buffer.from(memory))
    this.#networks = new LRUCache({ max: networksMax })
  }

  /** All addresses of a /24 or /48 have the result of the first one. */
  find(octets: Uint8Array): Located {
    const length = networkBitsOf(octets) / 8
    // The leading 1 separates the families. A double represents 49 bits exactly.
    let key = 1
    for (let i = 0; i < length; i++) key = 256 * key + octets[i]!
    let located = this.#networks.get(key)
    if (located === undefined) {
      located = this.#read(Uint8Array.from(octets).fill(0, length))
      this.#networks.set(key, located)
    }
    return located
  }

  #read(network: Uint8Array): Located {
    const bitsMax = networkBitsOf(network)
    const unknown = { area: noArea, city: undefined, scopeBits: bitsMax }
    // The library would read the first 32 bits as an IPv4 address.
    if (network.length === 16 && this.#reader.metadata.ipVersion === 4) return unknown
    try {
      const [record, bits] = this.#reader.getWithPrefixLength(addressText(network))
      const city = cityOf(record)
      return { area: areaOf(countryOfRecord(record) ?? '', city), city, scopeBits: Math.min(bits, bitsMax) }
    } catch {
      // The database is damaged.
      return unknown
    }
  }
}

/** Some databases have the coordinates in `location`. */
function cityOf(record: Response | null): Place | undefined {
  const found = (record ?? {}) as Coordinates & { readonly location?: Coordinates }
  const { latitude, longitude } = found.location ?? found
  if (typeof latitude !== 'number' || typeof longitude !== 'number') return undefined
  const isOnGlobe = Math.abs(latitude) <= 90 && Math.abs(longitude) <= 180
  return isOnGlobe ? { latitude, longitude, radiusKm: cityRadiusKm } : undefined
}
