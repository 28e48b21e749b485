import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readSettings } from './io/read-settings.ts'
import { settingsFrom } from './merge-settings.ts'
import { privateDefaults } from './private-defaults.ts'
import { gib, mib } from './setting-definition.ts'

test('every machine gets valid defaults', () => {
  const sizes = [0, 999_999_999, 4 * gib, 2 ** 60]
  for (const memoryBytes of sizes)
    for (const diskBytes of sizes)
      for (const isNewEdge of [false, true]) {
        const values = privateDefaults({ memoryBytes, diskBytes }, isNewEdge)
        assert.partialDeepStrictEqual(settingsFrom([{ source: 'defaults', values }]), values)
      }
})

test('the defaults shrink with the memory and with the heap', () => {
  assert.partialDeepStrictEqual(privateDefaults({ memoryBytes: gib / 2, diskBytes: 80 * gib }), {
    'zones.totalBytesMax': 8 * mib,
    'cache.bytesMax': 16 * mib,
    'store.memoryBytesMax': 16 * mib,
    'functions.memoryBytesMax': 128 * mib,
    'functions.storeBytesMax': 64 * mib,
  })
  const large = privateDefaults({ memoryBytes: 64 * gib, heapBytes: 4 * gib, diskBytes: 80 * gib })
  assert.equal(large['zones.totalBytesMax'], 256 * mib)
})

test('on the smallest server, only caches and zones get less than the general default', () => {
  const general = settingsFrom([])
  const lower = Object.entries(privateDefaults({ memoryBytes: gib / 2, diskBytes: 2 * gib })).flatMap(
    ([name, value]) => (Number(value) < Number(general[name as keyof typeof general]) ? name : []),
  )
  assert.deepEqual(lower, ['store.memoryBytesMax', 'cache.bytesMax', 'zones.totalBytesMax'])
})

test('the block store of a new edge shrinks with the disk, and that of an upgraded one does not', () => {
  const machine = { memoryBytes: gib, diskBytes: 10 * gib }
  const upgraded = privateDefaults(machine)
  assert.equal(upgraded['store.bytesMax'], 10 * gib)
  assert.deepEqual(privateDefaults(machine, true), { ...upgraded, 'store.bytesMax': 6 * gib })
})

test('on a small disk, the databases of a new edge leave room for sites, and an upgraded edge keeps its limit', () => {
  const limitOf = (isNewEdge: boolean) =>
    privateDefaults({ memoryBytes: gib / 2, diskBytes: 2 * gib }, isNewEdge)['functions.diskBytesMax']
  assert.deepEqual([limitOf(true), limitOf(false)], [gib / 2, gib])
})

test('on a small server, the values of a new edge leave memory for the function that reads them', () => {
  const settings = privateDefaults({ memoryBytes: gib / 2, diskBytes: 2 * gib }, true)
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
