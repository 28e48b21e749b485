import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { contentOf, type Entry, jsonBytes } from '../leader/store-log.ts'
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
