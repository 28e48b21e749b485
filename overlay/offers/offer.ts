// Machines for hire, as they describe themselves in the P-Grid.
//
//   offer/in/<country>/<size>/<id>   version = 2 (1) | JSON with the fields of `Offer` in their order
//   offer/machine/<peer>             version = 1 (1) | JSON with the first four of them
//
// The size is a key for all attributes that machines are chosen by (z-order.ts), so a question for machines reads a few
// ranges. The id is a hash of the peer, since peer ids begin alike and would all be in one partition. The second record
// has a fixed key. It says whether a given peer is for hire, also while the first one moves to another key.
//
// What a machine says of itself is compared with what others measured (measurement.ts).

import { createHash } from 'node:crypto'
import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import type { Infer } from '../../base/schema.ts'
import type { PeerId } from '../peer-id.ts'
import { JsonValue } from '../records/json-value.ts'
import { type Levels, letters, lettersOf, levelMax, zKey } from './z-order.ts'

const amount = v.pipe(v.number(), v.minValue(0), v.ltValue(2 ** 50))

const machineOffer = v.object({
  /** Free CPUs, for example 1.5. */
  processors: amount,
  /** Free memory. */
  memoryBytes: v.pipe(amount, v.integer()),
  /** Prices per CPU-hour, and per 10⁹ bytes of memory for a month of 730 hours. */
  cpuHourInxt: amount,
  gbMonthInxt: amount,
})
type MachineOffer = Infer<typeof machineOffer>

const wholeOffer = v.object({
  ...machineOffer.entries,
  /** Space available to an application's volumes. */
  diskBytes: amount,
  /** An application may use this bandwidth in each direction. */
  bytesPerS: amount,
  /** As named in container images, such as `amd64`. */
  architecture: v.pipe(v.string(), v.regex(/^[a-z0-9]{1,16}$/)),
  country: v.pipe(v.string(), v.regex(/^([A-Z]{2})?$/)),
})
export type Offer = Infer<typeof wholeOffer>

/** An application needs at least these resources, and pays at most this price for a month. */
export interface Needs {
  readonly processors?: number | undefined
  readonly memoryBytes?: number | undefined
  readonly bytesPerS?: number | undefined
  readonly priceMaxInxt?: number | undefined
}

const summaryValue = new JsonValue(1, 'the offer of a machine', machineOffer)
const offerValue = new JsonValue(2, 'the offer of a machine', wholeOffer)
const keyPattern = new RegExp(`^offer/in/([a-z]{2})/([${letters}]{4})/[${letters}]{16}$`)
const hoursPerMonth = 730

export const offerPrefix = 'offer/in/'
/** `offer/price/<peer>` holds the price list of an edge, as the text of its setting `payments.prices`. */
export const pricePrefix = 'offer/price/'
export const summaryPrefix = 'offer/machine/'

export function summaryKey(peer: PeerId): string {
  return summaryPrefix + peer
}

/** The prefix of the keys of all offers in a country; `country` is empty for machines that state none. */
export function countryPrefix(country: string): string {
  return `${offerPrefix}${country === '' ? 'zz' : country.toLowerCase()}/`
}

export function offerKey(offer: Offer, peer: PeerId): string {
  return `${countryPrefix(offer.country)}${zKey(levelsOf(offer))}/${shortId(peer)}`
}

/** 64 bits of a hash, in letters that take little room in the P-Grid. */
export function shortId(peer: PeerId): string {
  return lettersOf(createHash('sha256').update(peer).digest('hex').slice(0, 16))
}

/**
 * Steps of a factor of two: 1/4 processor, 64 MiB, 125 kB/s. The higher, the more a machine has, or the less it asks.
 */
function levelsOf(offer: Offer): Levels {
  const { processors, memoryBytes, bytesPerS, cpuHourInxt, gbMonthInxt } = offer
  const price = hoursPerMonth * cpuHourInxt + gbMonthInxt
  return [...sizes({ processors, memoryBytes, bytesPerS }), levelMax - stepsAbove(price, 0.01)]
}

/** Every machine that fits reaches these levels. Some others do too. */
export function leastLevels(needs: Needs): Levels {
  const { processors = 0, memoryBytes = 0, priceMaxInxt } = needs
  // A price is for what is needed. The index has the price of a processor and 10⁹ bytes.
  const share = Math.min(processors, memoryBytes / 1e9)
  const isCheap = priceMaxInxt !== undefined && share > 0
  return [...sizes(needs), isCheap ? levelMax - stepsAbove(priceMaxInxt / share, 0.01) : 0]
}

function sizes({ processors = 0, memoryBytes = 0, bytesPerS = 0 }: Needs): [number, number, number] {
  return [
    stepsAbove(processors, 0.25),
    stepsAbove(memoryBytes, 64 * 1024 ** 2),
    stepsAbove(bytesPerS, 125_000),
  ]
}

/** 0 below `unit`, 1 below twice as much … */
function stepsAbove(value: number, unit: number): number {
  return value < unit ? 0 : Math.min(levelMax, 1 + Math.floor(Math.log2(value / unit)))
}

export function encodeOffer(offer: Offer): Uint8Array {
  return offerValue.encode(offer)
}

export function encodeOfferSummary(offer: MachineOffer): Uint8Array {
  return summaryValue.encode(offer)
}

/** Throws `bytes/malformed`, also for an offer under another key than `offerKey`. */
export function decodeOffer(bytes: Uint8Array, key: string): Offer {
  const offer = offerValue.decode(bytes)
  const [, area, size] = keyPattern.exec(key) ?? []
  if (countryPrefix(offer.country) === `${offerPrefix}${area}/` && zKey(levelsOf(offer)) === size)
    return offer
  throw new Fault('bytes/malformed', 'the offer of a machine is under the wrong key')
}

/** Throws `bytes/malformed`. */
export function decodeOfferSummary(bytes: Uint8Array): MachineOffer {
  return summaryValue.decode(bytes)
}

/** Whether the key is one of this publisher. */
export function isKeyOf(key: string, publisher: PeerId): boolean {
  return key.startsWith(summaryPrefix)
    ? key === summaryKey(publisher)
    : key.endsWith(`/${shortId(publisher)}`)
}
