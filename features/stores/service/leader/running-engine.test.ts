import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { realClock } from '../../../../base/io/clock.ts'
import { TestClock } from '../../../../services/testing-clock.ts'
import type { Leading } from './append-entries.ts'
import type { Engine } from './engine.ts'
import { RunningEngine } from './running-engine.ts'
import type { StoreContext } from './store-context.ts'

test('a replaced engine confirms its running writes, and leaves new ones to the next engine', async () => {
  let isCommitted = false
  const log = { last: { index: 1 }, bytes: 0, snapshot: { bytes: 0 } }
  const leading = { log, append() {}, isConfirmed: () => isCommitted } as unknown as Leading
  const engine = {
    run: async () => ({}),
    changes: async () => Uint8Array.of(1),
    close() {},
  } as unknown as Engine
  const context = { clock: realClock, soon: setImmediate } as unknown as StoreContext
  const running = new RunningEngine(context, leading, { engine, format: 0 }, assert.fail)
  const request = { kind: 'delete', key: 'key' } as const
  const written = running.run(request)
  const closed = running.drain().then(() => running.close())
  assert.equal(running.run(request), undefined)
  for (let i = 0; i < 3; i++) await nextTurn()
  isCommitted = true
  running.release()
  assert.deepEqual(await written, {})
  await closed
})

test('clients that return at once share an entry, and a single client does not wait', async () => {
  const clock = new TestClock()
  const log = { last: { index: 1 }, bytes: 0, snapshot: { bytes: 0 } }
  let commit = 1
  const append = (): void => void log.last.index++
  const leading = { log, append, isConfirmed: (index: number) => index <= commit } as unknown as Leading
  const engine = { run: async () => ({}), changes: async () => Uint8Array.of(1) } as unknown as Engine
  const context = { clock, soon: setImmediate } as unknown as StoreContext
  const running = new RunningEngine(context, leading, { engine, format: 0 }, assert.fail)
  /** Returns the number of entries that wait for their commit. */
  const write = async (clients: number): Promise<number> => {
    for (let i = 0; i < clients; i++) void running.run({ kind: 'delete', key: 'key' })
    for (let i = 0; i < 3; i++) await nextTurn()
    return log.last.index - commit
  }
  const commitAfter = async (ms: number): Promise<void> => {
    await clock.pass(ms, 1)
    commit = log.last.index
    running.release()
  }
  assert.equal(await write(3), 1)
  await commitAfter(2)
  assert.deepEqual([await write(1), await write(1), await write(1)], [0, 0, 1])
  await commitAfter(2)
  assert.equal(await write(1), 0)
  await clock.pass(2, 1)
  assert.equal(await write(0), 1)
  await commitAfter(2)
  assert.equal(await write(1), 1)
})
