import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { withChecksum } from '../../../../base/checksummed-json.ts'
import { Fault } from '../../../../base/fault.ts'
import { writeWhole } from '../../../../base/io/file.ts'
import { awaitApplications, runningApplications, unhealthyApplications } from './compare-applications.ts'

test('an upgrade names the applications that run worse than before', async t => {
  const data = await mkdtemp(join(tmpdir(), 'inxt-upgrade-test-'))
  t.after(() => rm(data, { recursive: true }))
  const up = { peer: '', edge: '', rttMs: 0, root: '', why: '', state: 'running' } as const
  const down = { ...up, state: 'refused' } as const
  const partly = {
    ...up,
    services: [{ name: 'jobs', state: 'exited', restarts: 0, problem: 'exit' } as const],
  }
  // Each row has the machines before the upgrade, and from a minute after it.
  const rows = {
    same: [[partly], [partly]],
    moved: [[up], [down, up]],
    scaled: [[up, up], [up]],
    broken: [[down], [down]],
    removed: [],
    failed: [[partly], [down]],
    worker: [[up], [partly]],
    unknown: [[up]],
  }
  let now = 0
  const read = async (name: string) => {
    const [earlier, later] = rows[name as keyof typeof rows]
    const machines = now === 0 ? earlier : now < 60_000 ? [down] : later
    if (machines === undefined) throw new Fault('name/invalid', 'no application')
    return { name, root: '', count: 1, machines }
  }
  assert.deepEqual(await runningApplications(data, read), [])
  await writeWhole(
    join(data, 'hosting/applications.json'),
    withChecksum(JSON.stringify({ names: Object.keys(rows) })),
  )
  const before = await runningApplications(data, read)
  now = 1
  const time = { now: () => now, pause: async (ms: number) => void (now += ms) }
  assert.deepEqual(await awaitApplications(before, read, time), ['failed', 'worker', 'unknown'])
  assert.deepEqual(await unhealthyApplications(data, read), ['same', 'broken', 'failed', 'worker'])
})
