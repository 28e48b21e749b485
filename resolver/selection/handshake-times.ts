// The round trips that this edge has measured in TLS handshakes (edge/io/tls/accept-tls.ts), by area.
//
// An area has a few slots, and the network of a client always writes to the same one. The round trip of the area is the
// median of its slots, or of the recent ones if they are enough. So a visitor has one vote however often it connects,
// and no address is stored.

import type { Area } from './areas.ts'

export interface Measurement {
  readonly rttMs: number
  /** Whether enough networks have voted that one of them cannot decide the median. */
  readonly isConfirmed: boolean
  /** Whether as many have voted lately. Otherwise the edge is tried again, so that a bad hour does not last. */
  readonly isRecent: boolean
}

export interface Slot {
  readonly area: Area
  readonly number: number
  /** The latest handshakes, oldest first. */
  readonly timesMs: readonly number[]
  /** Running time of the edge since the last handshake. */
  readonly ageMs: number
}

const slotCount = 32
const timesMax = 3
const confirmingSlots = 3
const recentMs = 6 * 3_600_000
const ageMsMax = 28 * 86_400_000

export class HandshakeTimes {
  readonly #areas = new Map<Area, Map<number, Slot>>()

  constructor(saved: readonly Slot[] = []) {
    for (const slot of saved) this.#set(slot)
  }

  add(area: Area, client: Uint8Array, rttMs: number): void {
    const number = slotOf(client)
    const earlier = this.#areas.get(area)?.get(number)?.timesMs ?? []
    this.#set({ area, number, timesMs: [...earlier, Math.round(rttMs)].slice(-timesMax), ageMs: 0 })
  }

  age(elapsedMs: number): void {
    const aged = this.slots().map(slot => ({ ...slot, ageMs: slot.ageMs + elapsedMs }))
    this.#areas.clear()
    for (const slot of aged) if (slot.ageMs < ageMsMax) this.#set(slot)
  }

  /** Returns the areas with the most networks. */
  measurements(countMax: number): Map<Area, Measurement> {
    const busiest = [...this.#areas].sort(([, a], [, b]) => b.size - a.size).slice(0, countMax)
    return new Map(busiest.map(([area, slots]) => [area, measurementOf([...slots.values()])]))
  }

  /** Returns the median of all areas of a country. */
  countryMs(country: string): number | undefined {
    const slots = [...this.#areas].flatMap(([area, own]) =>
      area.slice(0, 2) === country ? [...own.values()] : [],
    )
    return slots.length === 0 ? undefined : medianOfSlots(slots)
  }

  slots(): Slot[] {
    return [...this.#areas.values()].flatMap(slots => [...slots.values()])
  }

  #set(slot: Slot): void {
    this.#areas.set(slot.area, (this.#areas.get(slot.area) ?? new Map()).set(slot.number, slot))
  }
}

function measurementOf(slots: readonly Slot[]): Measurement {
  const recent = slots.filter(({ ageMs }) => ageMs < recentMs)
  const isRecent = recent.length >= confirmingSlots
  return {
    rttMs: medianOfSlots(isRecent ? recent : slots),
    isConfirmed: slots.length >= confirmingSlots,
    isRecent,
  }
}

/** Hashes a /24 of IPv4, or a /32 of IPv6, whose smaller networks a single customer may have many of. */
function slotOf(client: Uint8Array): number {
  const network = client.subarray(0, client.length === 4 ? 3 : 4)
  return network.reduce((hash, octet) => 37 * hash + octet, 0) % slotCount
}

const medianOfSlots = (slots: readonly Slot[]): number =>
  lowerMedian(slots.map(({ timesMs }) => lowerMedian(timesMs)))

/** Takes the lower of two middle values, because a disturbance adds time. */
function lowerMedian(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[(values.length - 1) >> 1]!
}
