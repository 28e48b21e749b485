// The lowest round trip that this edge measured to each client network.
//
// Round trips are measured during TLS handshakes (edge/io/tls/accept-tls.ts), never by probing. Only the network of an
// address is stored, a /24 or a /48. The minimum counts, because every disturbance adds time: a slow client, a busy
// machine, a lost packet. Values expire after two generations, because routes change.

import { publicNetwork } from './client-network.ts'
import { type ClientPrefix, prefixText } from './client-subnet.ts'

export interface PrefixRtt {
  readonly prefix: ClientPrefix
  readonly rttMs: number
  /** Total of the current and the previous generation. */
  readonly count: number
}

type Generation = Map<string, PrefixRtt>

export class RttSamples {
  readonly #prefixesMax: number
  #young: Generation = new Map()
  #old: Generation = new Map()

  /** Stores two generations of this many networks, at about 200 bytes each. */
  constructor(prefixesMax: number) {
    this.#prefixesMax = prefixesMax
  }

  /** `address` is in the notation of sockets. If the generation is full, the network seen longest ago is removed. */
  add(address: string, rttMs: number): void {
    const prefix = publicNetwork(address)
    if (prefix === undefined || !(rttMs > 0)) return
    const key = prefixText(prefix)
    const before = this.#young.get(key)
    this.#young.delete(key)
    this.#young.set(key, merged({ prefix, rttMs, count: 1 }, before))
    if (this.#young.size > this.#prefixesMax) this.#young.delete(this.#young.keys().next().value!)
  }

  /** Returns up to `countMax` networks with at least `countMin` measurements, most measured first. */
  best(countMin: number, countMax: number): PrefixRtt[] {
    const all = new Map(this.#old)
    for (const [key, sighting] of this.#young) all.set(key, merged(sighting, all.get(key)))
    return [...all.values()]
      .filter(({ count }) => count >= countMin)
      .sort((a, b) => b.count - a.count)
      .slice(0, countMax)
  }

  /** Begins a new generation and removes the oldest. */
  decay(): void {
    this.#old = this.#young
    this.#young = new Map()
  }
}

function merged(a: PrefixRtt, b: PrefixRtt | undefined): PrefixRtt {
  return b === undefined ? a : { ...a, rttMs: Math.min(a.rttMs, b.rttMs), count: a.count + b.count }
}
