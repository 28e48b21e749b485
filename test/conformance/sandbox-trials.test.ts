import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { pino } from 'pino'
import { eventually } from '../../base/io/eventually.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { watchSandboxes } from '../../daemon/start/try-sandboxes.ts'
import { type EngineHost, installedEngine } from '../../features/stores/service/io/open-engines.ts'
import { Problems } from '../../services/health/problems.ts'
import { toolsMissing } from '../tools.ts'

async function trial(values: object = {}) {
  const [log, stack] = [pino({ level: 'silent' }), new AsyncDisposableStack()]
  const problems = new Problems(log)
  const results = watchSandboxes(
    { settings: settingsFrom([{ source: 'test', values }]), log, stack },
    problems,
  )
  await stack.disposeAsync()
  return { ...results()!, problems: problems.list() }
}

describe('the trials of an edge', { skip: toolsMissing('bwrap', 'redis-check-rdb') }, () => {
  test('the runtime and the engine start in their sandboxes', async () => {
    const { functions, stores, problems } = await trial()
    assert.deepEqual([functions, problems], [{ works: true, what: 'run in a sandbox' }, []])
    assert.equal(stores.works, true, stores.what)
    assert.doesNotMatch(stores.what, /check-rdb/)
  })

  test('an engine that is installed but ends does not count', async () => {
    const { stores, problems } = await trial({ 'redis.engine': '/bin/false', 'functions.run': 'off' })
    assert.match(stores.what, /^have no transactions or scripts: \/bin\/false does not start/)
    assert.match(stores.hint!, /Redis 7/)
    assert.deepEqual([stores.works, problems], [false, []])
  })

  test('stores get the engine after its first trial failed', async t => {
    const path = process.env['PATH']
    t.after(() => void (process.env['PATH'] = path))
    let now = 0
    const host = { settings: settingsFrom([]), log: pino({ level: 'silent' }), clock: { now: () => now } }
    const installed = installedEngine(host as unknown as EngineHost)
    process.env['PATH'] = '/nonexistent'
    assert.equal(await installed(), undefined)
    process.env['PATH'] = path
    now += 10_000
    await eventually('the engine is found', installed)
  })

  test('a bubblewrap that is denied its namespace is named as the cause of both failures', async t => {
    const [folder, path] = [await mkdtemp(join(tmpdir(), 'inxt-denied-')), process.env['PATH']]
    t.after(() => rm(folder, { recursive: true }))
    t.after(() => void (process.env['PATH'] = path))
    const script = '#!/bin/sh\necho "bwrap: setting up uid map: Permission denied" >&2; exit 1\n'
    await writeFile(join(folder, 'bwrap'), script, { mode: 0o755 })
    process.env['PATH'] = `${folder}:${path}`
    const { functions, stores, problems } = await trial()
    for (const { works, what, hint } of [functions, stores]) {
      assert.equal(works, false)
      assert.match(what, /bubblewrap cannot start a sandbox here: .*Permission denied/)
      assert.match(hint!, /user namespaces/)
    }
    assert.deepEqual(
      problems.map(({ kind, isFailing }) => [kind, isFailing]),
      [['sandbox', false]],
    )
  })
})
