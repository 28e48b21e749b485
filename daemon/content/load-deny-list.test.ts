import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { silentLog as log } from '../../base/io/log.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { appliedDenyFile, ownDenyFile } from '../../content/deny/deny-list.ts'
import { noticeDeletions, updateInventory } from '../backup/deleted-files.ts'
import { findDamage } from '../backup/find-damage.ts'
import { acceptLoss } from '../backup/repair-damage.ts'
import { openDamagedFiles } from '../health/watch-damage.ts'
import { loadDenyList } from './load-deny-list.ts'

async function folderWithRule(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-deny-test-'))
  t.after(() => rm(folder, { recursive: true }))
  await writeFile(join(folder, ownDenyFile), 'badsite\n')
  await updateInventory(folder)
  return folder
}

async function start(folder: string) {
  const stack = new AsyncDisposableStack()
  const events = new EventEmitter()
  const markDeleted = await noticeDeletions({ folder, damage: await openDamagedFiles({ folder, log }) })
  await markDeleted()
  const edge = {
    rules: 0,
    reload: () => events.emit('reload'),
    async nextList(): Promise<number> {
      // The timers of the watcher do not keep a process alive.
      using _ = setInterval(() => {}, 1000)
      await once(events, 'list')
      return edge.rules
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
  const onReload = (reload: () => void): void => void events.on('reload', reload)
  await loadDenyList({ settings: settingsFrom([]), folder, log, stack, onReload }, async list => {
    edge.rules = list.size
    events.emit('list')
  })
  return edge
}

test('the rules of a deleted own.deny apply until its loss is accepted', async t => {
  const folder = await folderWithRule(t)
  {
    await using running = await start(folder)
    await rm(join(folder, ownDenyFile))
    running.reload()
    assert.equal(await running.nextList(), 1)
  }
  await using restarted = await start(folder)
  assert.equal(restarted.rules, 1)
  assert.equal(await readFile(join(folder, appliedDenyFile), 'utf8'), 'badsite\n')
  const next = restarted.nextList()
  await acceptLoss(folder, await findDamage(folder))
  assert.equal(await next, 0)
})
