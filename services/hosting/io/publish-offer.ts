// Publishes what this machine offers (overlay/offers/offer.ts), and withdraws it.
//
// The key of an offer changes with what is free. It is kept in a file, so that a process that starts again can withdraw
// the offer of the one before.

import { access, mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isFault } from '../../../base/fault.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import type { Settings } from '../../../config/all-settings.ts'
import {
  earlierKey,
  encodeEarlierOffer,
  encodeOffer,
  type Offer,
  offerKey,
} from '../../../overlay/offers/offer.ts'
import { type PriceName, parsePrices } from '../../../registry-contract/payments/prices.ts'
import type { Peers } from '../../host.ts'
import { imageArchitecture } from '../placement.ts'

export interface OfferPublication {
  publish(offer: Offer): void
  /** Resolves when other edges have what was published last. */
  settled(): Promise<unknown>
  withdraw(): Promise<void>
}

const ttlMs = 60 * 60_000
const nothing = { processors: 0, memoryBytes: 0, cpuHourInxt: 0, gbMonthInxt: 0 }

export function createOfferPublication(
  { records, self: peer }: Pick<Peers, 'records' | 'self'>,
  folder: string,
  onError: (error: unknown) => void,
): OfferPublication {
  const file = join(folder, 'offer.json')
  let last: Promise<Offer | undefined> = readOffer(file)
  /** Only what was published in this run can be withdrawn, so it is published again first. */
  const end = async (key: string, value: Uint8Array): Promise<void> => {
    await records.publish(key, value, ttlMs)
    await records.withdraw(key)
  }
  const replace = async (before: Offer | undefined, next: Offer | undefined): Promise<void> => {
    const keys = [before, next].map(offer => offer && offerKey(offer, peer))
    if (before !== undefined && keys[0] !== keys[1]) await end(keys[0]!, encodeOffer(before))
    if (next === undefined) {
      await end(earlierKey(peer), encodeEarlierOffer(nothing))
      return rm(file, { force: true })
    }
    await mkdir(folder, { recursive: true })
    await writeWhole(file, `${JSON.stringify({ version: 1, offer: next })}\n`)
    await records.publish(keys[1]!, encodeOffer(next), ttlMs)
    await records.publish(earlierKey(peer), encodeEarlierOffer(next), ttlMs)
  }
  const change = (next: Offer | undefined): Promise<void> => {
    const changed = last.then(before => replace(before, next))
    last = changed.then(() => next)
    last.catch(() => {})
    return changed
  }
  return {
    publish: offer => void change(offer).catch(onError),
    withdraw: () => change(undefined),
    settled: () => last,
  }
}

/** Withdraws the offer of an earlier run, and deletes `folder`. */
export async function removeOffer(peers: Peers, folder: string): Promise<void> {
  const isUsed = await access(folder).then(
    () => true,
    () => false,
  )
  if (!isUsed) return
  await createOfferPublication(peers, folder, () => {}).withdraw()
  await rm(folder, { recursive: true, force: true })
}

/** Returns the parts of an offer that do not depend on the free room. */
export function termsOf(settings: Settings): Omit<Offer, 'processors' | 'memoryBytes'> {
  const prices = parsePrices(settings['payments.prices'])
  const inxt = (name: PriceName): number => Number(amountText(prices[name] ?? 0n))
  return {
    cpuHourInxt: inxt('cpu-hour'),
    gbMonthInxt: inxt('gb-month'),
    diskBytes: settings['hosting.volumeBytesMax'],
    bytesPerS: settings['hosting.bytesPerSMax'],
    architecture: imageArchitecture(process.arch),
    country: settings['edge.country'],
  }
}

/** Returns undefined if there is no offer in a format that this version knows. */
async function readOffer(file: string): Promise<Offer | undefined> {
  const json = (await readJson(file).catch(error => {
    if (!isFault(error)) throw error
    return undefined
  })) as { version?: number; offer?: Offer } | undefined
  return json?.version === 1 ? json.offer : undefined
}
