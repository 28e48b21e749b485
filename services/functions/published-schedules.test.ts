import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { TestClock } from '../testing-clock.ts'
import { followPublications } from './published-schedules.ts'

test('schedules of published sites are registered by the edges that keep them', async () => {
  const clock = new TestClock()
  const registered: string[] = []
  let failures = 2
  const sites: Readonly<Record<string, string>> = {
    daily: '{ "crons": ["0 0 * * *"] }',
    late: '{ "crons": ["0 0 * * *"] }',
    other: '{ "crons": ["0 0 * * *"] }',
    never: '{}',
    broken: '{ "crons": 1 }',
  }
  const published = followPublications({
    clock,
    files: {
      async read(root, path) {
        if (root === 'late' && failures-- > 0) throw new Fault('content/missing', 'not here yet')
        return new Map(root in sites ? [[path, utf8(sites[root]!)]] : [])
      },
    },
    rootOf: label => (label === 'removed' ? undefined : label),
    schedules: {
      keeps: label => label !== 'other',
      register: async label => void registered.push(label),
    },
    onBug: error => assert.fail(String(error)),
  })
  published([...Object.keys(sites), 'files', 'removed'])
  await clock.pass(1000)
  assert.deepEqual(registered, ['daily'])
  published(['daily'])
  await clock.pass(30_000)
  assert.deepEqual(registered, ['daily', 'daily', 'late'])
})
