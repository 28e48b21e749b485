import assert from 'node:assert/strict'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { writeWhole } from '../../../base/io/file.ts'
import { Stage } from './stage.ts'

const skip = process.getuid?.() !== 0 && 'needs root'

test('root places nothing from a stage of another user', { skip }, async t => {
  const data = await fs.mkdtemp(join(tmpdir(), 'inxt-stage-'))
  t.after(() => fs.rm(data, { recursive: true }))
  const stage = new Stage<string>(data, 'inxt edge restore a')
  await stage.prepare(async () => {
    await writeWhole(join(stage.path, 'data', 'a'), 'a')
    return 'the plan'
  })
  await fs.chown(stage.path, 1234, 1234)
  await stage.place(() => assert.fail())
  assert.deepEqual(await fs.readdir(data), ['.restore'])
})
