import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLog } from '../base/io/log.ts'
import { edgeSettings } from '../client/server/edge-settings.ts'
import { mib } from '../config/setting-definition.ts'
import { convertFolder } from '../migrations/convert-folder.ts'

const folders = [
  ['a new edge', undefined, 500 * mib],
  ['an edge of release 0.4.0', 1, 2 * mib],
  ['an edge of release 0.5.0', 2, 500 * mib],
] as const

for (const [edge, format, expected] of folders)
  test(`with a store limit of 2 MiB, the databases of ${edge} may have ${expected / mib} MiB`, async t => {
    const data = await mkdtemp(join(tmpdir(), 'inxt-settings-'))
    t.after(() => rm(data, { recursive: true }))
    if (format !== undefined) await writeFile(join(data, 'format.json'), JSON.stringify({ version: format }))
    const limitWith = async (...given: string[]): Promise<number> => {
      const set = [
        `chain.addresses=${join(data, 'contracts.json')}`,
        'functions.storeBytesMax=2MiB',
        ...given,
      ]
      const read = () => edgeSettings({ data, preset: 'internet', set })
      await convertFolder({ ...(await read()), folder: data, log: silentLog })
      return (await read()).settings['functions.databaseBytesMax']
    }
    for (const start of ['first start', 'second start']) assert.equal(await limitWith(), expected, start)
    assert.equal(await limitWith('functions.databaseBytesMax=9MiB'), 9 * mib)
  })
