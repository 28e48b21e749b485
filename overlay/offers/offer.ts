// Machines for hire, as they describe themselves in the P-Grid.
//
//   offer/in/<country>/<size>/<id>   version = 2 (1) | JSON with the fields of `Offer` in their order
//   offer/machine/<peer>             version = 1 (1) | JSON with the first four of them
//
// The size is a key for all attributes that machines are chosen by (z-order.ts), so a question for machines reads a few
// ranges. The id is a hash of the peer, since peer ids begin alike and would all be in one partition. The second record
// is for edges of earlier versions, which read all offers at once (services/hosting/io/publish-offer.ts).
//
// What a machine says of itself is compared with what others measured (measurement.ts).

import { createHash } from 'node:crypto'
import { concatBytes, fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import type { PeerId } from '../peer-id.ts'
import { type Levels, letters, lettersOf, levelMax, zKey } from './z-order.ts'

export interface MachineOffer {
  /** This many CPUs are free, for example 1.5. */
  readonly processors: number
  /** This much memory is free. */
  readonly memoryBytes: number
  /** The prices are for one CPU and an hour, and for 10⁹ bytes of memory and a month of 730 hours. */
  readonly cpuHourInxt: number
  readonly gbMonthInxt: number
}

export interface Offer extends MachineOffer {
  /** The volumes of an application may use this much. */
  readonly diskBytes: number
  /** An application may use this bandwidth in each direction. */
  readonly bytesPerS: number
  /** The name is that of container images, such as `amd64`. */
  readonly architecture: string
  /** It is two capital letters, or empty. */
  readonly country: string
}

/** An application needs at least these resources, and pays at most this price for a month. */
export interface Needs {
  readonly processors?: number | undefined
  readonly memoryBytes?: number | undefined
  readonly bytesPerS?: number | undefined
  readonly priceMaxInxt?: number | undefined
}

const earlierFields = ['processors', 'memoryBytes', 'cpuHourInxt', 'gbMonthInxt'] as const
const fields = [...earlierFields, 'diskBytes', 'bytesPerS', 'architecture', 'country'] as const
const keyPattern = new RegExp(`^offer/in/([a-z]{2})/([${letters}]{4})/[${letters}]{16}$`)
const hoursPerMonth = 730

export const offerPrefix = 'offer/in/'
/** `offer/price/<peer>` holds the price list of an edge, as the text of its setting `payments.prices`. */
export const pricePrefix = 'offer/price/'
export const earlierPrefix = 'offer/machine/'

export function earlierKey(peer: PeerId): string {
  return earlierPrefix + peer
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
  return concatBytes([Uint8Array.of(2), utf8(textOf(offer, fields))])
}

export function encodeEarlierOffer(offer: MachineOffer): Uint8Array {
  return concatBytes([Uint8Array.of(1), utf8(textOf(offer, earlierFields))])
}

/** Throws `bytes/malformed`, also for an offer under another key than `offerKey`. */
export function decodeOffer(bytes: Uint8Array, key: string): Offer {
  const offer = decode<Offer>(bytes, 2, fields)
  const { diskBytes, bytesPerS, architecture, country } = offer
  const isValid =
    [diskBytes, bytesPerS].every(isAmount) &&
    /^[a-z0-9]{1,16}$/.test(architecture) &&
    /^([A-Z]{2})?$/.test(country)
  const [, area, size] = keyPattern.exec(key) ?? []
  if (isValid && countryPrefix(country) === `${offerPrefix}${area}/` && zKey(levelsOf(offer)) === size)
    return offer
  throw malformed()
}

/** Throws `bytes/malformed`. */
export function decodeEarlierOffer(bytes: Uint8Array): MachineOffer {
  return decode<MachineOffer>(bytes, 1, earlierFields)
}

/** Whether the key is one of this publisher. */
export function isKeyOf(key: string, publisher: PeerId): boolean {
  return key.startsWith(earlierPrefix)
    ? key === earlierKey(publisher)
    : key.endsWith(`/${shortId(publisher)}`)
}

function decode<T extends MachineOffer>(bytes: Uint8Array, version: number, names: readonly (keyof T)[]): T {
  const text = bytes[0] === version ? fromUtf8(bytes.subarray(1)) : undefined
  try {
    const offer: T = JSON.parse(text ?? '')
    const isValid = earlierFields.every(name => isAmount(offer[name])) && Number.isInteger(offer.memoryBytes)
    if (isValid && textOf(offer, names) === text) return offer
  } catch {
    // as any other malformed value
  }
  throw malformed()
}

function isAmount(value: number): boolean {
  return typeof value === 'number' && value >= 0 && value < 2 ** 50
}

function textOf<T>(offer: T, names: readonly (keyof T)[]): string {
  return JSON.stringify(Object.fromEntries(names.map(name => [name, offer[name]])))
}

function malformed(): Fault {
  return new Fault('bytes/malformed', 'the offer of a machine is malformed')
}
