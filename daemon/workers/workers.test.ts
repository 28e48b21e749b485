import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { linkPair } from '../../base/io/threads/testing-link.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { reloadSettings } from '../../config/reloadable-settings.ts'
import { createOriginRules } from '../../edge/io/origin/origin-rules.ts'
import { settingsChanged } from './worker-setup.ts'
import { startWorkers } from './workers.ts'

test('settings that the main thread refuses are undone, and reach no worker', async t => {
  await using stack = new AsyncDisposableStack()
  const settings = { ...settingsFrom([]), 'http.workers': 1 }
  const reloaded: (() => void)[] = []
  const onReload = (apply: () => void): void => void reloaded.push(apply)
  const context = { settings, onReload, stack, folder: '', log: silentLog, meter: createMeter() }
  const { group } = startWorkers(context, { kind: 'relay' })
  const { guard } = createOriginRules(context, { suffix: 'inxt', isOurs: () => false })
  const { main, thread } = linkPair(t)
  const received = new Set<string>()
  thread.handle(settingsChanged, changed => void received.add(changed['origin.privateNetworks']))
  group.add(main)
  const reload = async (networks: string): Promise<void> =>
    reloadSettings(settings, { ...settings, 'origin.privateNetworks': networks }, () => {
      for (const apply of reloaded) apply()
    })

  await reload('10.1.0.0/16')
  await assert.rejects(reload('10.2.0.0/160'))
  await main.call(settingsChanged, settings)
  assert.deepEqual([...received], ['10.1.0.0/16'])
  assert.ok(guard.permits('10.1.0.1'))
})
