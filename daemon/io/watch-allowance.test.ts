import assert from 'node:assert/strict'
import { existsSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { parseChecksummed } from '../../base/checksummed-json.ts'
import { createLog } from '../../base/io/log.ts'
import { poll } from '../../base/io/poll.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { Problems } from '../../services/health/problems.ts'
import { openAllowance } from './watch-allowance.ts'

const tb = 1e12
const day = (number: number): Date => new Date(Date.UTC(2030, 3, number))
const newFolder = () => mkdtempDisposableSync(join(tmpdir(), 'inxt-allowance-'))

async function open(folder: string, allowed = '10TB') {
  const log = createLog({ name: 'test', level: 'silent' })
  const settings = settingsFrom([{ source: 'test', values: { 'edge.monthlyTrafficBytes': allowed } }])
  const [stack, problems] = [new AsyncDisposableStack(), new Problems(log)]
  const allowance = await openAllowance({ settings, folder, log, stack }, problems)
  return { allowance, problem: () => problems.list()[0], [Symbol.asyncDispose]: () => stack.disposeAsync() }
}

test('a server that stays within its allowance is never warned, even after a busy first day', async () => {
  using folder = newFolder()
  await using edge = await open(folder.path)
  for (let number = 1; number <= 30; number++) {
    edge.allowance.count((number === 1 ? 1.9 : 0.22) * tb, day(number))
    assert.ok(edge.allowance.lead < 0 && edge.problem() === undefined, `day ${number}`)
  }
})

test('a server that sends too much is warned early, at 90 % and at 100 %, until the next month', async () => {
  using folder = newFolder()
  await using edge = await open(folder.path)
  const firstDays: Record<string, number> = {}
  for (let number = 1; number <= 30; number++) {
    edge.allowance.count(0.4 * tb, day(number))
    for (const subject of edge.problem()?.subjects ?? []) firstDays[subject] ??= number
  }
  assert.deepEqual(firstDays, { 'used early': 11, 'nearly used up': 23, 'used up': 25 })
  assert.match(edge.problem()!.what, /^120 % of the monthly traffic allowance is used/)
  assert.equal(edge.problem()!.isFailing, false)
  edge.allowance.count(1, day(31))
  assert.ok(edge.allowance.lead < 0 && edge.problem() === undefined)
})

test('the count survives a restart and a wrong clock', async () => {
  using folder = newFolder()
  {
    await using first = await open(folder.path)
    first.allowance.count(5 * tb, day(2))
    first.allowance.count(1, day(400))
  }
  await using second = await open(folder.path)
  second.allowance.count(1, day(3))
  assert.match(second.problem()!.what, /^50 %/)
})

/** Samples the counter, and returns the month's sum at an edge that starts from the file as a crash leaves it. */
async function sumAfterCrash(
  before: number[],
  written: number,
  after: number[],
  edit = (text: string) => text,
) {
  using folder = newFolder()
  using copy = newFolder()
  const [file, copied] = [folder, copy].map(({ path }) => join(path, 'allowance.json')) as [string, string]
  const now = new Date()
  await using first = await open(folder.path, '0')
  for (const bytes of before) {
    first.allowance.sample({ name: 'eth0', bytes }, now)
    if (bytes > written) continue
    const isWritten = () => existsSync(file) && readFileSync(file, 'utf8').includes(`"bytes":${bytes},`)
    assert.ok(await poll({ withinMs: 10_000, pauseMs: 10 }, isWritten))
  }
  writeFileSync(copied, edit(JSON.stringify(parseChecksummed(readFileSync(file, 'utf8')))))
  await using second = await open(copy.path, '0')
  for (const bytes of after) second.allowance.sample({ name: 'eth0', bytes }, now)
  return second.allowance.sent(1, +now)?.monthBytes
}

const onLinux = { skip: process.platform !== 'linux' && 'the counters are those of Linux' }

test('after a crash, the counter of the kernel supplies what was not written', onLinux, async () => {
  assert.equal(await sumAfterCrash([tb, tb + 1000, tb + 2000], tb, [tb + 5000]), 5000)
})

test(
  'a counter of another boot or month adds nothing, and much traffic is on the disk',
  onLinux,
  async () => {
    for (const field of ['"scope":"', '"month":"']) {
      const edit = (text: string): string => text.replace(field, `${field}other`)
      assert.equal(await sumAfterCrash([7, 7 + 1e9, 8 + 1e9], 7 + 1e9, [tb, tb + 30], edit), 1e9 + 30)
    }
  },
)

test('without the setting, the days and the month are counted, and nobody is warned', async () => {
  using folder = newFolder()
  await using edge = await open(folder.path, '0')
  assert.equal(edge.allowance.sent(2, +day(3)), undefined)
  for (const number of [0, 1, 2, 3]) edge.allowance.count(tb, day(number))
  const sent = { bytes: 2 * tb, monthBytes: 3 * tb, allowanceBytes: undefined }
  assert.deepEqual(
    [edge.allowance.sent(2, +day(3)), edge.allowance.lead, edge.problem()],
    [sent, 0, undefined],
  )
})

test('a file without days keeps its month', async () => {
  using folder = newFolder()
  writeFileSync(join(folder.path, 'allowance.json'), '{"format":1,"months":[["2030-04",700]]}')
  await using edge = await open(folder.path)
  edge.allowance.count(1, day(2))
  assert.deepEqual(edge.allowance.sent(30, +day(2)), { bytes: 1, monthBytes: 701, allowanceBytes: 10 * tb })
})
