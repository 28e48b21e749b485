import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { markNameOf, removeMark, writeMark } from '../../base/io/damage-marks.ts'
import { deletedText } from '../../base/io/damaged-files.ts'
import { addToInventory, removeFromInventory } from '../../base/io/file-inventory.ts'
import { ownDenyFile } from '../../content/deny/deny-list.ts'
import { addDenyRule, listDenyRules } from './deny-rules.ts'

test('a deleted own.deny is neither listed as empty nor replaced, until its loss is accepted', async t => {
  const data = await mkdtemp(join(tmpdir(), 'inxt-deny-test-'))
  t.after(() => rm(data, { recursive: true }))
  const assertRefused = async (): Promise<void> => {
    await assert.rejects(listDenyRules({ data }), /own\.deny was deleted/)
    await assert.rejects(addDenyRule({ data, rule: 'other' }), /own\.deny was deleted/)
  }
  await addDenyRule({ data, rule: 'badsite' })
  await addToInventory(data, [ownDenyFile])
  await rm(join(data, ownDenyFile))
  await assertRefused()

  // The next start of the edge replaces the entry with a mark.
  const damage = { file: ownDenyFile, part: '', what: deletedText, hadPeers: false }
  writeMark(data, damage)
  removeFromInventory(data, ownDenyFile)
  await assertRefused()

  removeMark(data, markNameOf(damage))
  await addDenyRule({ data, rule: 'other' })
  assert.deepEqual((await listDenyRules({ data })).rules, [{ rule: 'other', reason: '' }])
})
