import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { realClock } from '../../../base/io/clock.ts'
import { silentLog } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import { ann, bob, TestNetwork } from '../../testing-host.ts'
import type { Usage } from '../api/usage.ts'
import { VisitorSketch } from '../api/visitor-sketch.ts'
import { openUsageStore, queriesFile, trafficDetailsFile, type UsageStoreOptions } from './usage-store.ts'

const dayMs = 86_400_000
const firstDay = Date.UTC(2026, 0, 1)

async function folderOf(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-usage-'))
  t.after(() => rm(folder, { recursive: true }))
  return folder
}

const optionsIn = (folder: string): UsageStoreOptions => ({ folder, log: silentLog, meter: createMeter() })

const requests = (site: string, amount: number): Usage => {
  return { service: 'traffic', site, unit: 'requests', amount }
}

test('a visitor counts once a day, also over a restart, and leaves with the day', async t => {
  const folder = await folderOf(t)
  const visit = async (day: number, ...visitors: number[]) => {
    const store = await openUsageStore({
      ...optionsIn(folder),
      daysMax: 2,
      now: () => firstDay + day * dayMs,
    })
    store.add(requests('shop', 1))
    for (const visitor of visitors) store.addVisitor('shop', visitor << 24)
    store.days()
    const sketches = [1, 2, 3].map(date => store.readVisitors(`2026-01-0${date}`, 'shop'))
    store.close()
    return sketches.map(bytes => bytes && new VisitorSketch().merge(bytes).estimate())
  }
  await visit(0, 1, 2, 1)
  assert.deepEqual(await visit(0, 2, 3), [3, undefined, undefined])
  await visit(1, 1)
  assert.deepEqual(await visit(2, 1, 2), [undefined, 1, 2])
})

test('sums usage by day, site and unit, also over a restart', async t => {
  const folder = await folderOf(t)
  let now = firstDay + dayMs - 1
  const open = () => openUsageStore({ ...optionsIn(folder), now: () => now })
  const before = await open()
  let counted = 4
  before.onCollect(() => {
    before.add(requests('second', counted))
    counted = 0
  })
  before.add(requests('first', 1))
  before.add(requests('first', 2))
  before.add({ service: 'functions', site: 'first', unit: 'cpu-ms', amount: 0.5 })
  before.close()
  const after = await open()
  t.after(() => after.close())
  after.add(requests('first', 10))
  const cpu: Usage = { service: 'functions', site: 'first', unit: 'cpu-ms', amount: 0.5 }
  assert.deepEqual(after.read('2026-01-01'), [cpu, requests('first', 13), requests('second', 4)])
  assert.deepEqual(after.read('2026-01-01', 'second'), [requests('second', 4)])
  now++
  after.add(requests('first', 1))
  assert.deepEqual(after.read('2026-01-02'), [requests('first', 1)])
  assert.deepEqual(after.days(), ['2026-01-01', '2026-01-02'])
})

test('deletes the oldest days, by their number and when the file is full', async t => {
  const folder = await folderOf(t)
  let now = firstDay
  const store = await openUsageStore({
    ...optionsIn(folder),
    now: () => now,
    daysMax: 3,
    bytesMax: 256 * 1024,
  })
  t.after(() => store.close())
  for (let day = 0; day < 5; day++, now += dayMs) {
    store.add(requests('small', 1))
    store.days()
  }
  assert.deepEqual(store.days(), ['2026-01-03', '2026-01-04', '2026-01-05'])
  for (let i = 0; i < 4000; i++) store.add(requests(`site-${i}`, 1))
  assert.equal(store.read('2026-01-06').length, 4000)
  now += dayMs
  for (let i = 0; i < 4000; i++) store.add(requests(`site-${i}`, 1))
  assert.equal(store.read('2026-01-07').length, 4000)
  assert.deepEqual(store.days(), ['2026-01-07'])
})

test('a damaged file is replaced', async t => {
  const folder = await folderOf(t)
  await writeFile(
    join(folder, 'usage.sqlite'),
    'not a database, but long enough to be read as one'.repeat(100),
  )
  const store = await openUsageStore(optionsIn(folder))
  t.after(() => store.close())
  assert.deepEqual(store.days(), [])
  assert.ok((await readdir(folder)).includes('usage.sqlite.damaged'))
})

test('what was written survives a SIGKILL', async t => {
  const folder = await folderOf(t)
  const program = `
    import { createMeter } from ${JSON.stringify(new URL('../../../base/meter.ts', import.meta.url).href)}
    import { openUsageStore } from ${JSON.stringify(new URL('./usage-store.ts', import.meta.url).href)}
    const store = await openUsageStore({ folder: ${JSON.stringify(folder)}, log: console, meter: createMeter() })
    store.add({ service: 'traffic', site: 'mysite', unit: 'requests', amount: 7 })
    store.days()
    process.kill(process.pid, 'SIGKILL')`
  const child = spawn(process.execPath, ['--input-type=module-typescript', '-e', program], {
    stdio: 'inherit',
  })
  assert.deepEqual(await once(child, 'exit'), [null, 'SIGKILL'])
  const store = await openUsageStore(optionsIn(folder))
  t.after(() => store.close())
  assert.deepEqual(store.read(store.days()[0]!), [requests('mysite', 7)])
})

test('paths and queries are written within five seconds, and nothing while the edge is idle', async t => {
  for (const file of [trafficDetailsFile, queriesFile]) {
    const after = t.mock.method(realClock, 'after', () => () => {})
    const folder = await folderOf(t)
    const store = await openUsageStore({ ...optionsIn(folder), ...file })
    t.after(() => store.close())
    const tick = async (): Promise<number> => {
      const scheduled = new Promise<void>(resolve => {
        const [pauseMs, run] = after.mock.calls.at(-1)!.arguments as unknown as [number, () => void]
        assert.ok(pauseMs <= 5000)
        after.mock.mockImplementationOnce(() => {
          resolve()
          return () => {}
        })
        run()
      })
      await scheduled
      return (await stat(join(folder, `${file.file}-wal`))).size
    }
    const empty = await tick()
    store.add(requests('shop', 1))
    const written = await tick()
    assert.ok(written > empty)
    assert.equal(await tick(), written)
    after.mock.restore()
  }
})

test('an owner reads only the usage of the own tenure, and payments read all of it', async t => {
  const network = new TestNetwork()
  network.owners.set('shop', ann)
  const store = await openUsageStore({ ...optionsIn(await folderOf(t)), now: () => firstDay })
  t.after(() => store.close())
  // An earlier release stored the bare label.
  store.add(requests('shop', 1))
  const [day] = store.days()
  store.separateBy(network.start(1).tenures)
  store.add(requests('shop', 10))
  network.owners.set('shop', bob)
  store.namesChanged(['shop'])
  store.add(requests('shop', 100))
  assert.deepEqual(store.read(day!, 'shop'), [requests('shop', 100)])
  assert.deepEqual(store.read(day!), [requests('shop', 111)])
  network.owners.set('shop', ann)
  assert.deepEqual(store.read(day!, 'shop'), [requests('shop', 11)])
})

test('what is counted between the steps of a write stays with its owner after a sale', async t => {
  const network = new TestNetwork()
  network.owners.set('shop', ann)
  const store = await openUsageStore({ ...optionsIn(await folderOf(t)), now: () => firstDay })
  t.after(() => store.close())
  store.separateBy(network.start(1).tenures)
  let [counted, late] = [0, 5]
  store.onCollectInSteps(function* () {
    if (counted > 0) store.add(requests('shop', counted))
    yield
    ;[counted, late] = [late, 0]
    if (counted > 0) store.add(requests('shop', 0))
  })
  const [day] = store.days()
  network.owners.set('shop', bob)
  store.namesChanged(['shop'])
  assert.deepEqual(store.read(day!, 'shop'), [])
  assert.deepEqual(store.read(day!), [requests('shop', 5)])
})
