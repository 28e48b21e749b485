import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { earlierKey, offerKey } from '../../../overlay/offers/offer.ts'
import type { Records } from '../../../overlay/records/records.ts'
import { createOfferPublication } from './publish-offer.ts'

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

test('other edges see the newest offer only, also after the process was killed', async () => {
  const published = new Set<string>()
  const records = {
    publish: async (key: string) => void published.add(key),
    withdraw: async (key: string) => void published.delete(key),
  } as unknown as Records
  const open = () =>
    createOfferPublication({ records, self: 'self' }, folder, error => assert.fail(error as Error))
  const first = open()
  first.publish(offer)
  first.publish(busy)
  await first.settled()
  assert.deepEqual(published, new Set([offerKey(busy, 'self'), earlierKey('self')]))
  const second = open()
  second.publish(offer)
  await second.settled()
  assert.deepEqual(published, new Set([earlierKey('self'), offerKey(offer, 'self')]))
  await open().withdraw()
  assert.deepEqual(published, new Set())
})
