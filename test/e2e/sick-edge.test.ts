// The events of `npm run test:long -- chaos --table` in which one edge is sick or refuses content, with the times of a
// devnet.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { testbedMissing } from '../bed/testbed.ts'
import { runEvent } from '../chaos/table/run.ts'
import { Trial } from '../chaos/table/trial.ts'

describe('one sick edge hurts nobody', { skip: testbedMissing() }, () => {
  const stack = new AsyncDisposableStack()
  let trial: Trial
  before(async () => {
    trial = await Trial.open({ preset: 'devnet', readers: 6, timeShare: 0 }, stack)
  })
  after(() => stack.disposeAsync())

  for (const event of [
    'the leader of the store is cut off, and the next one is killed',
    'the route between the leader of the store and another edge breaks',
    'partition, publication on the side of one',
    'one clock an hour ahead',
    'one disk full, also a restart on it',
    'a twin is started from a snapshot',
    'an operator denies a site and a file',
  ])
    test(event, async () => assert.deepEqual((await runEvent(trial, event)).failures, []))
})
