import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { createMeter } from '../../base/meter.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import { openOwnFailures } from './failure-file.ts'

test('crashes are counted across runs, and a planned stop clears them', async t => {
  const parent = await mkdtemp(join(tmpdir(), 'failures-'))
  t.after(() => rm(parent, { recursive: true }))
  await using stack = new AsyncDisposableStack()
  const log = { debug() {}, info() {} }
  const meter = createMeter()
  const start = async (folder = parent) => {
    const context = { folder, stack, log, meter, settings: { 'membership.probeIntervalMs': 1000 } }
    const run = await openOwnFailures(context as unknown as EdgeContext)
    return { ...run, count: run.failures.count(realClock.now()) }
  }
  for (const count of [0, 1, 2]) assert.equal((await start()).count, count)
  await (await start()).notePlannedStop()
  assert.equal((await start()).count, 0)
  await writeFile(join(parent, 'recent-failures'), '\0\0')
  assert.equal((await start()).count, 1)
  assert.equal((await start(join(parent, 'unwritable'))).count, 0)
})
