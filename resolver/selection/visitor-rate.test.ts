import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VisitorRate } from './visitor-rate.ts'

for (const [what, beforeMs, afterMs, isUsual] of [
  ['as many visitors as before', 100, 100, true],
  ['a visitor every five seconds', 5000, 5000, true],
  ['half as many visitors', 100, 200, true],
  ['a twentieth of the visitors', 100, 2000, false],
  ['no visitors', 5000, 60_000, false],
] as const)
  test(`${what}: the rate is ${isUsual ? 'usual' : 'not usual'} after 20 s`, () => {
    const rate = new VisitorRate()
    for (let now = 0; now < 620_000; now += now < 600_000 ? beforeMs : afterMs) rate.add(now)
    assert.equal(rate.isUsual(620_000), isUsual)
  })
