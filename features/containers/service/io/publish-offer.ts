// Publishes what this machine offers (overlay/offers/offer.ts), and withdraws it.
//
// The key of an offer changes with what is free. It is kept in a file, so that a process that starts again can withdraw
// the offer of the one before.

import { existsSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { withoutFault } from '../../../../base/fault.ts'
import { readJson, writeWhole } from '../../../../base/io/file.ts'
import { mirrorOf } from '../../../../base/io/state-file.ts'
import { amountText } from '../../../../base/text/token-amount.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import { featureSetting } from '../../../../config/all-settings.ts'
import {
  encodeOffer,
  encodeOfferSummary,
  type Offer,
  offerKey,
  summaryKey,
} from '../../../../overlay/offers/offer.ts'
import { type PriceName, parsePrices } from '../../../../registry-contract/payments/prices.ts'
import type { Peers } from '../../../../services/host.ts'
import { imageArchitecture } from '../placement.ts'
import { clearRuntime } from '../privileged/open-runtime.ts'

const ttlMs = 60 * 60_000
/** Volumes under Podman, the list of those in a cluster, and the names without which both would count as unused. */
const dataNames = ['volumes', 'claims.json', 'applications.json'].flatMap(name => [name, mirrorOf(name)])
const nothing = { processors: 0, memoryBytes: 0, cpuHourInxt: 0, gbMonthInxt: 0 }

/** The returned function replaces the offer. Without an offer, it withdraws the last one. */
export function createOfferPublication(
  { records, self: peer }: Pick<Peers, 'records' | 'self'>,
  folder: string,
): (next: Offer | undefined) => Promise<void> {
  const file = join(folder, 'offer.json')
  let last: Promise<Offer | undefined> = readOffer(file)
  /** Only what was published in this run can be withdrawn, so it is published again first. */
  const end = async (key: string, value: Uint8Array): Promise<void> => {
    await records.publish(key, value, ttlMs)
    await records.withdraw(key)
  }
  const begin = async (offer: Offer): Promise<void> => {
    await mkdir(folder, { recursive: true })
    await writeWhole(file, `${JSON.stringify({ version: 1, offer })}\n`)
    await records.publish(offerKey(offer, peer), encodeOffer(offer), ttlMs)
    await records.publish(summaryKey(peer), encodeOfferSummary(offer), ttlMs)
  }
  const replace = async (before: Offer | undefined, next: Offer | undefined): Promise<void> => {
    const keys = [before, next].map(offer => offer && offerKey(offer, peer))
    try {
      // The new offer comes first, so that no search misses the machine.
      await (next === undefined ? end(summaryKey(peer), encodeOfferSummary(nothing)) : begin(next))
    } finally {
      if (before !== undefined && keys[0] !== keys[1]) await end(keys[0]!, encodeOffer(before))
    }
    if (next === undefined) await rm(file, { force: true })
  }
  return next => {
    const before = last
    const changed = before.then(offer => replace(offer, next))
    // A failure, such as a full disk, must not block later offers.
    last = changed.then(
      () => next,
      () => before,
    )
    return changed
  }
}

/** Withdraws the offer of an earlier run. A machine without the folder has made none. */
export async function withdrawOffer(peers: Pick<Peers, 'records' | 'self'>, folder: string): Promise<void> {
  if (!existsSync(folder)) return
  const publish = createOfferPublication(peers, folder)
  await publish(undefined)
}

/** Withdraws the last offer, ends its containers, and deletes its images. Volumes may have no copy, and stay. */
export async function removeOffer(peers: Pick<Peers, 'records' | 'self'>, folder: string): Promise<void> {
  const left = (existsSync(folder) ? await readdir(folder) : []).filter(name => !dataNames.includes(name))
  if (left.length === 0) return
  await withdrawOffer(peers, folder)
  await clearRuntime(folder)
  for (const name of left) await rm(join(folder, name), { recursive: true, force: true })
}

/** Returns the parts of an offer that do not depend on the free room. */
export function termsOf(settings: Settings): Omit<Offer, 'processors' | 'memoryBytes'> {
  const prices = parsePrices(`${featureSetting(settings, 'payments.prices') ?? ''}`)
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
  const json = (await readJson(file).catch(withoutFault)) as { version?: number; offer?: Offer } | undefined
  return json?.version === 1 ? json.offer : undefined
}
