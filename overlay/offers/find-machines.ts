// Finds machines that fit, in the P-Grid: country by country, the nearest first, and in each of them the ranges of keys
// with the machines that are large and cheap enough.

import { unlessFault } from '../../base/fault.ts'
import type { SignedRecord } from '../records/record.ts'
import { countryPrefix, decodeOffer, leastLevels, type Needs, type Offer, offerPrefix } from './offer.ts'
import { rangesFrom } from './z-order.ts'

/** Like `Records.between`. */
export type ReadOffers = (first: string, last: string, countMax: number) => Promise<readonly SignedRecord[]>

export interface FoundOffer extends Offer {
  readonly peer: string
  /** When the offer was published. */
  readonly at: number
}

export interface OfferSearch {
  readonly needs: Needs
  /** Countries are read in this order. If there are none, or they have too few offers, all countries are read. */
  readonly countries: readonly string[]
  readonly fits: (offer: FoundOffer) => boolean
  readonly wanted: number
}

/** With more ranges, fewer machines are read that do not fit, but more messages are sent. */
const rangesPerCountry = 2
const requestsMax = 60
const offersPerRequest = 50
/** Machines that do not fit, so that a publisher sees what there is. */
const othersMax = 50

/** The newest offer of each machine, also of some that do not fit. */
export async function searchOffers(read: ReadOffers, search: OfferSearch): Promise<readonly FoundOffer[]> {
  const { needs, countries, fits, wanted } = search
  const found = new Map<string, FoundOffer>()
  const add = (records: readonly SignedRecord[]): void => {
    for (const record of records) {
      const offer = offerOf(record)
      if (offer !== undefined && offer.at >= (found.get(offer.peer)?.at ?? 0)) found.set(offer.peer, offer)
    }
  }
  const ranges = rangesFrom(leastLevels(needs), rangesPerCountry)
  const questions = countries.flatMap(country =>
    ranges.map(({ first, last }) => [countryPrefix(country) + first, countryPrefix(country) + last] as const),
  )
  let requests = 0
  for (const [first, last] of questions)
    for (let from = first; from !== '';) {
      if (requests++ === requestsMax) return [...found.values()]
      const records = await read(from, last, offersPerRequest)
      add(records)
      if ([...found.values()].filter(fits).length >= wanted) return [...found.values()]
      // The last record is read again, since no key is known between it and the next one.
      from = records.length < offersPerRequest ? '' : records.at(-1)!.key
    }
  add(await read(offerPrefix, offerPrefix, questions.length > 0 ? othersMax : Math.max(othersMax, wanted)))
  return [...found.values()]
}

function offerOf({ key, value, publisher, sequence }: SignedRecord): FoundOffer | undefined {
  const offer = unlessFault(() => decodeOffer(value, key))
  return offer && { ...offer, peer: publisher, at: sequence }
}
