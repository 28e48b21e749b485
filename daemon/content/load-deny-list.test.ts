import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { silentLog as log } from '../../base/io/log.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { appliedDenyFile, ownDenyFile } from '../../content/deny/deny-list.ts'
import { noticeDeletions, updateInventory } from '../../services/backups/io/deleted-files.ts'
import { findDamage } from '../../services/backups/io/find-damage.ts'
import { acceptLoss } from '../../services/backups/io/repair-damage.ts'
import { openDamagedFiles } from '../../services/backups/io/watch-damage.ts'
import { loadDenyList } from '../../services/content/io/load-deny-list.ts'

async function folderWithRule(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-deny-test-'))
  t.after(() => rm(folder, { recursive: true }))
  await writeFile(join(folder, ownDenyFile), 'badsite\n')
  await updateInventory(folder)
  return folder
}

async function start(folder: string, lists = '') {
  const stack = new AsyncDisposableStack()
  const events = new EventEmitter()
  const markDeleted = await noticeDeletions({ folder, damage: await openDamagedFiles({ folder, log }) })
  await markDeleted()
  const edge = {
    rules: 0,
    unusable: [] as readonly string[],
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
  const settings = { ...settingsFrom([]), 'content.denyLists': lists }
  const reportDenyCopies = (names: readonly string[]): void => void (edge.unusable = names)
  await loadDenyList({ settings, folder, log, stack, onReload, reportDenyCopies }, async list => {
    edge.rules = list.size
    events.emit('list')
  }).catch(async error => {
    await stack.disposeAsync()
    throw error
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

test('a start applies the copy of an unusable list and names it, and fails without a copy', async t => {
  const folder = await folderWithRule(t)
  const [file, own] = [join(folder, 'company.deny'), join(folder, ownDenyFile)]
  const restart = async (lists = file) => {
    await using edge = await start(folder, lists)
    return [edge.rules, edge.unusable]
  }
  await assert.rejects(restart(), /company.deny: there is no such file/)
  await writeFile(file, 'one\ntwo\n')
  assert.deepEqual(await restart(), [3, []])
  await rm(file)
  await writeFile(own, 'badsite\nanother\n')
  assert.deepEqual(await restart(), [4, [file]])
  for (const one of [file, own]) await writeFile(one, '<html>\n')
  assert.deepEqual(await restart(), [4, [file, own]])
  assert.deepEqual(await restart(''), [2, [own]])
  await assert.rejects(restart(), /company.deny has no valid rule/)
})
