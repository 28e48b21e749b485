import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { DamagedFiles } from '../../base/io/damaged-files.ts'
import { silentLog } from '../../base/io/log.ts'
import { ann, bob } from '../testing-host.ts'
import { openTenures } from './tenure-file.ts'

test('earlier data is adopted once, and a damaged file gives it to nobody', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-tenures-'))
  t.after(() => rm(folder, { recursive: true }))
  const damage = new DamagedFiles(folder, silentLog, () => 'irreplaceable')
  const keyAfterStart = async (owner: string): Promise<string> => {
    const tenures = await openTenures({ folder, damage, log: silentLog }, () => owner)
    tenures.adopt(() => ['shop'])
    await tenures.endMigration()
    return tenures.keyOf('shop')
  }
  assert.equal(await keyAfterStart(ann), 'shop')
  assert.notEqual(await keyAfterStart(bob), 'shop')
  assert.equal(await keyAfterStart(ann), 'shop')
  await writeFile(join(folder, 'tenures.json'), '{"ver')
  for (const _ of ['first start', 'restart']) assert.notEqual(await keyAfterStart(bob), 'shop')
  assert.ok(damage.refresh().has('tenures.json'))
})
