import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkStake } from './check-machine.ts'

test('an edge that left or lost its stake is not reported as registered', () => {
  const owner = `0x${'5e'.repeat(20)}`
  const stake = 10n ** 20n
  const leftAt = Date.UTC(2027, 2, 1)
  const rows = [
    [{ stake, withdrawableAt: 0 }, 'ok', /registered with 100 INXT/],
    [{ stake, withdrawableAt: leftAt }, 'failed', /has left; its stake of 100 INXT is due on 2027-03-01/],
    [{ stake: 0n, withdrawableAt: 0 }, 'failed', /was slashed/],
  ] as const
  for (const [entry, state, says] of rows) {
    const result = checkStake({ owner, ...entry })
    assert.equal(result.state, state)
    assert.match(result.what, says)
  }
})
