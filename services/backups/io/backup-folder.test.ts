// Which backups stay in a folder when the clock is wrong.

import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { ClockHistory } from '../../../base/clock-history.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { addBackup } from './backup-folder.ts'
import { backupProblem, writeSchedule } from './schedule.ts'

const dayMs = 86_400_000
const keep = 2

async function openServer(t: TestContext) {
  const home = await mkdtemp(join(tmpdir(), 'inxt-backups-'))
  t.after(() => rm(home, { recursive: true }))
  const [data, folder, config] = [join(home, 'data'), join(home, 'backups'), join(home, 'edge.json')]
  await Promise.all([mkdir(data), mkdir(folder), writeFile(config, '{}')])
  await writeFile(join(data, 'identity.pem'), '')
  let trueDate = Date.now()
  t.mock.timers.enable({ apis: ['Date'], now: trueDate })
  const history = new ClockHistory(() => trueDate, Date.now)
  const made: string[] = []
  /** Returns the numbers of the backups that the new one has displaced. */
  const backUp = async (errorDays = 0): Promise<number[]> => {
    trueDate += dayMs
    t.mock.timers.setTime(trueDate + errorDays * dayMs)
    await writeFile(join(data, 'clock.json'), JSON.stringify(history.saved()))
    const source = { data, config, settings: settingsFrom([]), hasContent: true }
    const { file, deleted } = await addBackup({ folder, peer: 'edge', keep }, source)
    made.push(file)
    return deleted.map(one => made.indexOf(one))
  }
  return { data, folder, backUp }
}

for (const days of [365, -365])
  test(`backups go in the order of their making, although a clock was wrong by ${days} days`, async t => {
    const { folder, backUp } = await openServer(t)
    const deleted: number[] = []
    for (const errorDays of [0, 0, days, days, days, 0, 0, 0, 0, 0, 0])
      deleted.push(...(await backUp(errorDays)))
    assert.deepEqual(deleted, [0, 1, 2, 3, 4, 5, 6, 7, 8])
    assert.equal((await readdir(folder)).length, keep)
  })

test('a backup that a jump has made due displaces none', async t => {
  const { backUp } = await openServer(t)
  const deleted: number[][] = []
  for (const errorDays of [0, 0, 365, 730, 0, 0]) deleted.push(await backUp(errorDays))
  assert.deepEqual(deleted, [[], [], [], [], [0], [1]])
})

test('a date in the future does not prove that the timer runs', async t => {
  const { data, folder } = await openServer(t)
  const succeededAt = Date.now()
  await writeSchedule(data, { folder, period: 'daily', keep, hasContent: true, command: '', succeededAt })
  assert.equal(await backupProblem(data, succeededAt - dayMs), undefined)
  assert.match((await backupProblem(data, succeededAt - 300 * dayMs))!.cause, /overdue/)
})
