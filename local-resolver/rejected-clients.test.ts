import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RejectedClients } from './rejected-clients.ts'

test('a refused client is named for an hour or until it is allowed, and a scan hides no flooding device', () => {
  const rejected = new RejectedClients()
  rejected.add('192.168.1.60', 'limited', 0)
  for (let i = 0; i < 100; i++) rejected.add(`100.64.0.${i}`, 'refused', 0)
  const problems = (now: number, isAllowed: boolean) => rejected.problems(now, () => isAllowed, String)
  assert.equal(problems(1, false).length, 6)
  assert.match(problems(1, false).at(-1)!, /^100.64.0.99 was refused.*"allow"/)
  assert.match(problems(1, true).join('\n'), /^192.168.1.60 sent too many.*$/)
  assert.deepEqual(problems(3_600_000, false), [])
  assert.deepEqual(rejected.counts, { limited: 1, refused: 100 })
})
