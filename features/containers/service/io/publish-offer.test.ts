import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { offerKey, summaryKey } from '../../../../overlay/offers/offer.ts'
import type { Records } from '../../../../overlay/records/records.ts'
import { createOfferPublication, removeOffer } from './publish-offer.ts'

const folder = await mkdtemp(join(tmpdir(), 'inxt-offer-'))
after(() => rm(folder, { recursive: true }))

const offer = {
  processors: 2,
  memoryBytes: 2 ** 30,
  cpuHourInxt: 0.01,
  gbMonthInxt: 0.1,
  diskBytes: 2 ** 30,
  bytesPerS: 12_500_000,
  architecture: 'amd64',
  country: 'DE',
}
const busy = { ...offer, processors: 0.5 }

const published = new Set<string>()
const records = {
  publish: async (key: string) => void published.add(key),
  withdraw: async (key: string) => void published.delete(key),
} as unknown as Records
const peers = { records, self: 'self' }

test('other edges see the newest offer only, also after the process was killed', async () => {
  const first = createOfferPublication(peers, folder)
  await Promise.all([first(offer), first(busy)])
  assert.deepEqual(published, new Set([offerKey(busy, 'self'), summaryKey('self')]))
  await createOfferPublication(peers, folder)(offer)
  assert.deepEqual(published, new Set([summaryKey('self'), offerKey(offer, 'self')]))
  await createOfferPublication(peers, folder)(undefined)
  assert.deepEqual(published, new Set())
})

test('an offer that could not be stored does not block the next one', async () => {
  const blocked = join(folder, 'blocked')
  await writeFile(blocked, '')
  const publish = createOfferPublication(peers, blocked)
  await assert.rejects(publish(offer))
  await rm(blocked)
  await publish(busy)
  assert.ok(published.has(offerKey(busy, 'self')))
  await publish(undefined)
})

test('a machine that is no longer offered deletes its images, and keeps the volumes', async () => {
  await createOfferPublication(peers, folder)(offer)
  for (const name of ['store', 'volumes', 'applications.json']) await mkdir(join(folder, name))
  await removeOffer(peers, folder)
  assert.deepEqual([published.size, await readdir(folder)], [0, ['applications.json', 'volumes']])
})
