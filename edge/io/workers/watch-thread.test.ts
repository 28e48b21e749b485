import assert from 'node:assert/strict'
import { test } from 'node:test'
import { linkPair } from '../../../base/io/threads/testing-link.ts'
import { ping, watchThread } from './watch-thread.ts'

test('a thread is stuck after a minute without an answer, and not while it answers', async t => {
  const { main, thread } = linkPair(t)
  const timers: (() => void)[] = []
  const onStuck = t.mock.fn()
  const after = (_: number, action: () => void) => {
    timers.push(action)
    return () => {}
  }
  thread.handle(ping, () => {})
  watchThread(main, { after }, onStuck)
  for (let round = 0; round < 3; round++) {
    for (let i = 0; i < 6; i++) timers.pop()!()
    await main.call(ping, undefined)
  }
  assert.equal(onStuck.mock.callCount(), 0)
  for (let i = 0; i < 7; i++) timers.pop()!()
  assert.deepEqual([onStuck.mock.callCount(), timers.length], [1, 0])
})
