import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually } from '../../../base/io/eventually.ts'
import { contentOf, type Entry, isWritten, jsonBytes } from '../store-log.ts'
import { openSqliteLogs } from './sqlite-logs.ts'

test('a log survives a restart without its unfinished change', async context => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-logs-'))
  context.after(() => rm(folder, { recursive: true }))
  const open = (name: string) => openSqliteLogs({ path: join(folder, name), bytesMax: 1e7, onBroken() {} })
  const entry = (kind: Entry['kind'], value: unknown): Entry => ({ epoch: 1, kind, bytes: jsonBytes(value) })
  const first = await open('first')
  const log = first.of('shop')
  log.setState({ id: { generation: 1, foundedAt: 0, nonce: 0 }, vote: { epoch: 1 }, isVoter: true })
  log.write(1, [
    entry('part', 1),
    entry('snapshot', { at: 0, from: 1, format: 0, bytes: 1 }),
    entry('change', 9),
  ])
  log.write(3, [
    entry('more', 2),
    entry('change', 3),
    entry('more', 9),
    entry('members', ['a']),
    entry('change', 4),
  ])
  assert.throws(() => log.write(8, [entry('members', [])]), { code: 'bytes/malformed' })
  await first.flush()
  await first.close()
  const logs = await open('first')
  assert.equal(Buffer.concat([...contentOf(logs.of('shop'))]).toString(), '1234')
  assert.deepEqual([first.isNew, logs.isNew, logs.of('shop').state!.isVoter], [true, false, true])
  await logs.flush()
  await logs.close()
})

test('dropped entries are gone at once and after a restart, while their rows are deleted in steps', async context => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-logs-'))
  context.after(() => rm(folder, { recursive: true }))
  const open = () => openSqliteLogs({ path: join(folder, 'logs'), bytesMax: 2e7, onBroken() {} })
  const entries = (count: number): Entry[] =>
    Array(count).fill({ epoch: 1, kind: 'change', bytes: Buffer.alloc(250_000) })
  const before = await open()
  for (const space of ['dropped', 'restarted', 'erased']) {
    before.of(space).setPointer(undefined)
    before.of(space).write(1, entries(20))
  }
  before.of('dropped').dropUpTo(18)
  before.of('restarted').write(50, entries(1), true)
  before.of('erased').erase()
  const ranges = (logs: typeof before) =>
    ['dropped', 'restarted', 'erased'].map(space => [logs.of(space).first, logs.of(space).last.index].join())
  assert.deepEqual(ranges(before), ['19,20', '50,50', '1,0'])
  await before.close()
  const logs = await open()
  assert.deepEqual(ranges(logs), ['19,20', '50,50', '1,0'])
  logs.of('erased').write(1, entries(2))
  await eventually('the space is free again', () => isWritten(() => logs.of('new').write(1, entries(70))))
  assert.deepEqual(ranges(logs), ['19,20', '50,50', '1,2'])
  await logs.close()
})
