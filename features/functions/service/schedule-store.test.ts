import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DamageFault } from '../../../base/io/damaged-files.ts'
import { TestStores } from '../../../services/key-value/testing-edges.ts'
import { ann, bob } from '../../../services/testing-host.ts'
import { runSchedules } from './cron-schedule.ts'
import { scheduleStore } from './schedule-store.ts'

test('a schedule runs once a minute while its edges fail, and ends with its owner', async () => {
  const network = new TestStores()
  network.owners.set('shop', ann)
  const runs: { edge: number; at: number }[] = []
  const stores = []
  for (const edge of [1, 2, 3, 4, 5]) {
    const { host, values, store } = await network.open(edge)
    const schedules = scheduleStore(values, store, label => host.tenures.keyOf(label), host.date)
    stores.push(schedules)
    host.stack.defer(
      runSchedules({
        ...schedules,
        clock: host.clock,
        date: host.date,
        cronsOf: async () => ['* * * * *'],
        run: async (_label, _cron, at) => void runs.push({ edge, at }),
        onError: (_, error) => network.errors.push(error),
      }),
    )
  }
  await network.pass(2000)
  await stores[0]!.register('shop')
  for (let minute = 0; minute < 4; minute++) {
    await network.pass(60_000, 1000)
    await network.stop(runs.at(-1)!.edge)
  }
  await network.pass(60_000, 1000)
  assert.deepEqual(
    runs.map(({ at }) => (at - runs[0]!.at) / 60_000),
    [0, 1, 2, 3, 4],
  )
  network.owners.set('shop', bob)
  await network.pass(120_000, 1000)
  assert.equal(runs.length, 5)
})

test('no schedule is due at a test restore, or while the file of values is salvaged', async t => {
  const network = new TestStores()
  network.owners.set('shop', ann)
  const { host, values, store } = await network.open(1)
  const open = (mayBeTestRestore: boolean) =>
    scheduleStore(
      values,
      store,
      label => host.tenures.keyOf(label),
      host.date,
      () => mayBeTestRestore,
    )
  await network.pass(2000)
  await open(false).register('shop')
  assert.deepEqual(open(false).sites(), [{ label: 'shop', rank: 0 }])
  assert.deepEqual(open(true).sites(), [])
  t.mock.method(store, 'sites', () => {
    throw new DamageFault('values.sqlite is damaged')
  })
  assert.deepEqual(open(false).sites(), [])
})
