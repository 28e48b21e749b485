import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readSettings } from './io/read-settings.ts'
import { settingsFrom } from './merge-settings.ts'
import { privateDefaults } from './private-defaults.ts'
import { gib, mib } from './setting-definition.ts'

test('every machine gets valid defaults', () => {
  const sizes = [0, 999_999_999, 4 * gib, 2 ** 60]
  for (const memoryBytes of sizes)
    for (const diskBytes of sizes) {
      const values = privateDefaults({ memoryBytes, diskBytes })
      assert.partialDeepStrictEqual(settingsFrom([{ source: 'defaults', values }]), values)
    }
})

test('the defaults shrink with the memory and with the heap', () => {
  assert.partialDeepStrictEqual(privateDefaults({ memoryBytes: gib / 2, diskBytes: 80 * gib }), {
    'zones.totalBytesMax': 8 * mib,
    'cache.bytesMax': 16 * mib,
    'store.memoryBytesMax': 16 * mib,
    'functions.memoryBytesMax': 128 * mib,
  })
  const large = privateDefaults({ memoryBytes: 64 * gib, heapBytes: 4 * gib, diskBytes: 80 * gib })
  assert.equal(large['zones.totalBytesMax'], 256 * mib)
})

test('on the smallest server, only stores, caches and zones get less than the general default', () => {
  const general = settingsFrom([])
  const lower = Object.entries(privateDefaults({ memoryBytes: gib / 2, diskBytes: 2 * gib })).flatMap(
    ([name, value]) => (Number(value) < Number(general[name as keyof typeof general]) ? name : []),
  )
  assert.deepEqual(lower, [
    'store.bytesMax',
    'store.memoryBytesMax',
    'functions.diskBytesMax',
    'functions.storeBytesMax',
    'cache.bytesMax',
    'zones.totalBytesMax',
  ])
})

test('on a small disk, the block store shrinks, and the databases leave room for sites', () => {
  assert.equal(privateDefaults({ memoryBytes: gib, diskBytes: 10 * gib })['store.bytesMax'], 6 * gib)
  assert.equal(
    privateDefaults({ memoryBytes: gib / 2, diskBytes: 2 * gib })['functions.diskBytesMax'],
    gib / 2,
  )
})

test('on a small server, the values leave memory for the function that reads them', () => {
  const settings = privateDefaults({ memoryBytes: gib / 2, diskBytes: 2 * gib })
  assert.equal(settings['functions.storeBytesMax'], 32 * mib)
})

test('a given setting wins, even if it equals the general default', async () => {
  const { settings } = await readSettings({ set: ['functions.diskBytesMax=1GiB'] }, async () =>
    privateDefaults({ memoryBytes: 4 * gib, diskBytes: 80 * gib }),
  )
  assert.deepEqual(
    [settings['functions.diskBytesMax'], settings['functions.storeBytesMax'], settings['store.bytesMax']],
    [gib, 256 * mib, 48 * gib],
  )
})
