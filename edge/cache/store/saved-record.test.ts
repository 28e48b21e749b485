import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Moment, receivedAtFor } from './saved-record.ts'

test('the age of a saved response includes the downtime, whatever happened to the date', () => {
  const saved = { now: 500, date: 10_000, boot: 'a', uptimeMs: 1000 }
  const times = { receivedAt: 480, lifetimeMs: 3000, initialAgeMs: 100 }
  const rows: [string, Omit<Moment, 'now'>, number][] = [
    ['a restart', { date: 10_050, boot: 'a', uptimeMs: 1050 }, 70],
    ['the date went back', { date: 0, boot: 'a', uptimeMs: 1050 }, 70],
    ['the date went forward', { date: 20_000, boot: 'a', uptimeMs: 1050 }, 10_020],
    ['a reboot', { date: 10_200, boot: 'b', uptimeMs: 30 }, 220],
    ['a reboot with an earlier date makes it stale', { date: 10_010, boot: 'b', uptimeMs: 30 }, 2900],
    ['no id of the boot', { date: 10_050, boot: '', uptimeMs: 1050 }, 70],
    ['no id, and an earlier date', { date: 0, boot: '', uptimeMs: 1050 }, 2900],
  ]
  for (const [what, present, ageMs] of rows)
    assert.equal(7 - receivedAtFor({ ...present, now: 7 }, saved, times), ageMs, what)
})
