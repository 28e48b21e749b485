import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEpoch, LeasedAnswers, revokeLeases } from './leased-answers.ts'

function counting() {
  const state = { now: 0, asked: 0, epoch: createEpoch() }
  const ask = async () => ({ value: ++state.asked, validMs: 100 })
  const answers = new LeasedAnswers({ ...state, entriesMax: 2, renewMs: 50, now: () => state.now, ask })
  return { state, get: () => answers.get('key') }
}

test('callers share one question, and an answer in use is renewed before it expires', async () => {
  const { state, get } = counting()
  assert.deepEqual(await Promise.all([get(), get()]), [1, 1])
  state.now = 60
  assert.deepEqual([get(), get()], [1, 1])
  await new Promise(setImmediate)
  assert.equal(get(), 2)
  state.now = 160
  assert.equal(await get(), 3)
})

test('a revocation also covers an answer that is under way', async () => {
  const { state, get } = counting()
  const early = get()
  revokeLeases(state.epoch)
  assert.deepEqual(await Promise.all([early, get()]), [1, 2])
  revokeLeases(state.epoch)
  assert.equal(await get(), 3)
})
