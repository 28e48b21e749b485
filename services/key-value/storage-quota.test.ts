import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LimitMonitor } from '../../base/limits/limit-monitor.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { StorageQuota } from './storage-quota.ts'

/** Ann owns every site but `other`. */
function openQuota(isPrivateNetwork: boolean, sizes: Record<string, number>) {
  const limits = new LimitMonitor(() => 0)
  const settings = { ...settingsFrom([]), 'functions.diskBytesMax': 1000 }
  const sites = { ownerOf: (label: string) => (label === 'other' ? 'Bob' : 'Ann') }
  const quota = new StorageQuota(
    { settings, limits, sites, isPrivateNetwork, clock: { now: () => 0 } },
    { spaces: () => Object.keys(sizes), bytesOf: space => sizes[space] ?? 0 },
  )
  return { quota, causes: () => limits.findings({ withSites: true }).map(({ cause }) => cause) }
}

const thirtySites = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`site${i}`, 1]))

test('in an open network, the sites of an owner share a quarter of the space by what they use', () => {
  const sizes = { ...thirtySites, shop: 100, 'shop databases': 50, other: 10 }
  const { quota, causes } = openQuota(false, sizes)
  assert.deepEqual(
    ['shop', 'new', 'other'].map(space => quota.sharedRoom(space)),
    [70, 70, 240],
  )
  sizes.shop = 300
  assert.deepEqual(
    ['shop', 'new', 'other'].map(space => quota.sharedRoom(space)),
    [-130, -130, 240],
  )
  assert.match(quota.refuseShared('new').message, /the sites of this owner/)
  assert.deepEqual(causes(), [])
})

test('in a private network, one owner may use all space, and the operator hears of it', () => {
  const { quota, causes } = openQuota(true, { ...thirtySites, shop: 800 })
  assert.equal(quota.sharedRoom('shop'), 170)
  assert.equal(quota.refuseShared('shop').code, 'store/full')
  assert.deepEqual(causes(), [
    'functions.diskBytesMax is 83 % used (830 B of 1000 B) and has refused a request',
  ])
})

test('cached responses leave room for secrets, and a full cache is no problem', () => {
  const { quota, causes } = openQuota(true, { 'shop responses': 500 })
  assert.deepEqual([quota.sharedRoom('shop responses'), quota.sharedRoom('shop secrets')], [0, 500])
  quota.refuseShared('shop responses')
  quota.refuseOwn('shop responses')
  assert.deepEqual(causes(), [])
})
