import assert from 'node:assert/strict'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { writeWhole } from '../../../base/io/file.ts'
import { Stage } from './stage.ts'

async function prepared(t: TestContext) {
  const data = await fs.mkdtemp(join(tmpdir(), 'inxt-stage-'))
  t.after(() => fs.rm(data, { recursive: true }))
  const stage = new Stage<string>(data, 'inxt edge restore a')
  // A restore that was killed while it unpacked has left this.
  await writeWhole(join(stage.path, 'data', 'half'), '')
  assert.equal(await stage.readPlan(), undefined)
  await stage.requireNoEdge([])
  await stage.prepare(async () => {
    for (const name of ['a', 'b']) await writeWhole(join(stage.path, 'data', name), name)
    return 'the plan'
  })
  return { data, stage }
}

test('a restore continues after each step, and writes the settings until that has succeeded once', async t => {
  const { data, stage } = await prepared(t)
  await fs.rename(join(stage.path, 'data', 'a'), join(data, 'a'))
  assert.equal(await stage.readPlan(), 'the plan')
  await assert.rejects(
    stage.place(() => Promise.reject(new Error('hung up'))),
    /hung up/,
  )
  const writeOthers = t.mock.fn(async () => {})
  await stage.place(writeOthers)
  await stage.place(writeOthers)
  assert.equal(writeOthers.mock.callCount(), 1)
  assert.equal(await stage.readPlan(), 'the plan')
  await stage.remove()
  assert.deepEqual(await fs.readdir(data), ['a', 'b'])
  await assert.rejects(stage.requireNoEdge([]), /is not empty/)
})

test('another command does not continue a restore, and names the one that does', async t => {
  const { data } = await prepared(t)
  await assert.rejects(new Stage(data, 'inxt edge restore b').readPlan(), { hint: /inxt edge restore a/ })
})
