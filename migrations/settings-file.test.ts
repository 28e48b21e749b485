import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { parseJsonText } from '../base/text/json-with-comments.ts'
import { settingDefinitions } from '../config/all-settings.ts'
import { readSettings } from '../config/io/read-settings.ts'
import { namesIn, settingsFrom } from '../config/merge-settings.ts'
import type { SettingDefinition } from '../config/setting-definition.ts'
import { convertSettings, formerSettings } from './settings-file.ts'

const layersOf = (text: string) => [{ source: 'edge.json', values: parseJsonText(text) }]

test('every former name is converted with its value, whether it is flat or nested', () => {
  for (const [oldName, newName] of Object.entries(formerSettings)) {
    const definition: SettingDefinition = settingDefinitions[newName ?? 'dns.port']
    const value = 'min' in definition ? definition.max : definition.default
    const [group, name] = oldName.split('.') as [string, string]
    for (const values of [{ [oldName]: value }, { [group]: { [name]: value } }]) {
      const { text } = convertSettings(JSON.stringify(values))!
      assert.deepEqual([...namesIn(layersOf(text))], newName ? [newName] : [])
      if (newName) assert.equal(settingsFrom(layersOf(text))[newName], value)
      assert.equal(convertSettings(text), undefined)
    }
  }
})

test('comments and other values stay', () => {
  const text =
    '{\n  // Attacks\n  "dns": { "slip": 3, "port": 53 }, /* why */\n  "records.lifeMs": "2m",\n}\n'
  assert.deepEqual(convertSettings(text), {
    text: text.replace('"slip"', '"rrl.slip"').replace('lifeMs', 'ttlMs'),
    changes: ['dns.slip is now dns.rrl.slip', 'records.lifeMs is now records.ttlMs'],
  })
})

test('a present name wins over its former one, and the last of a repeated key counts', () => {
  const convert = (text: string) => JSON.parse(convertSettings(text)!.text)
  assert.deepEqual(convert('{"dns.rrl.slip": 1, "dns.slip": 2}'), { 'dns.rrl.slip': 1 })
  assert.deepEqual(convert('{"dns.slip": 1, "dns.slip": 2}'), { 'dns.rrl.slip': 2 })
  assert.deepEqual(convert('{"grid": {"replicas": 1, "replicas": 2}}'), { grid: {}, 'pgrid.replicas': 2 })
  const twice = convert('{"dns": {"port": 53}, "dns": {"port": 54}, "grid": {}, "grid": {"replicas": 2}}')
  assert.equal(twice['pgrid.replicas'], 2)
})

test('a former name is unknown, except in the file of an edge that has run', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-settings-'))
  const config = join(folder.path, 'edge.json')
  writeFileSync(config, '\ufeff{ "dns.slip": 3 }')
  const unknown = /dns\.slip: there is no such setting/
  await assert.rejects(readSettings({ config, set: [] }), unknown)
  await assert.rejects(readSettings({ mayBeOld: true, set: ['dns.slip=3'] }), unknown)
  assert.equal((await readSettings({ config, mayBeOld: true, set: [] })).settings['dns.rrl.slip'], 3)
})
