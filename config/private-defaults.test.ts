import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SettingName } from './all-settings.ts'
import { readSettings } from './io/read-settings.ts'
import { settingsFrom } from './merge-settings.ts'
import { privateDefaults } from './private-defaults.ts'
import { gib, mib } from './setting-definition.ts'

test('every machine gets valid defaults, none below the general one', () => {
  const general = settingsFrom([])
  const sizes = [0, 999_999_999, 4 * gib, 2 ** 60]
  for (const memoryBytes of sizes)
    for (const diskBytes of sizes) {
      const values = privateDefaults({ memoryBytes, diskBytes })
      const settings = settingsFrom([{ source: 'defaults', values }])
      for (const name of Object.keys(values) as SettingName[])
        assert.ok(settings[name] >= general[name], name)
    }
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
