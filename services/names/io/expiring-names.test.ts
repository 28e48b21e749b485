import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NameEntry } from '../../../registry-contract/names/name-entry.ts'
import { expiryWarning } from '../../../registry-contract/names/name-expiry.ts'
import { ExpiringNames } from './expiring-names.ts'

const dayMs = 86_400_000
const now = Date.UTC(2027, 0, 1)

function entry(label: string, days: number, hashes: Partial<NameEntry> = { contenthash: '0xe3' }): NameEntry {
  return { label, expiresAt: now + days * dayMs, contenthash: '0x', zonehash: '0x', ...hashes } as NameEntry
}

async function searched(entries: NameEntry[]): Promise<ExpiringNames> {
  const names = new ExpiringNames({
    names: () => entries,
    lookup: (label, at) => entries.find(one => one.label === label && one.expiresAt > at),
  })
  await names.search(now)
  return names
}

test('names in use are listed for their last 30 days, until they are renewed', async () => {
  const zone = entry('zone', 2, { zonehash: '0xe3' })
  const entries = [entry('site', 29), zone, entry('unused', 2, {}), entry('later', 31), entry('over', -1)]
  const names = await searched(entries)
  const labels = (): string[] => names.status(now).soonest.map(({ label }) => label)
  assert.deepEqual(labels(), ['zone', 'site'])
  entries[0] = entry('site', 394)
  assert.deepEqual(labels(), ['zone'])
})

test('all names are counted, and the soonest 50 are listed', async () => {
  const names = await searched(Array.from({ length: 2500 }, (_, i) => entry(`name-${i}`, 26 - i / 100)))
  const { count, soonest } = names.status(now)
  assert.deepEqual([count, soonest.length, soonest[0]?.label], [2500, 50, 'name-2499'])
})

test('the warning has the time and the command', () => {
  assert.equal(expiryWarning('mysite', now + 30 * dayMs, now), undefined)
  assert.match(expiryWarning('mysite', now + dayMs, now)!, /on 2027-01-02 00:00 UTC.*inxt name renew mysite$/)
  assert.match(expiryWarning('mysite', now, now)!, /expired on .*inxt name renew mysite$/)
  assert.match(expiryWarning('mysite', now - 90 * dayMs, now)!, /expired on .*inxt name register mysite$/)
})
