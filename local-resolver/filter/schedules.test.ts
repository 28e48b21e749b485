import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type Schedule, weekdays } from '../api/settings.ts'
import { scheduleState, TimeZone } from './schedules.ts'

/** `times` is such as `21:00-07:00 fri sat`. */
function stateAt(zone: string, times: string, utc: string): string {
  const [from, to, ...days] = times.split(/[- ]/)
  const schedule = { from, to, days: days.length > 0 ? days : weekdays } as Schedule
  const { isRunning, changesAt } = scheduleState(
    schedule,
    new TimeZone(zone).localTime(Date.parse(`${utc}Z`)),
  )
  return `${isRunning ? 'on' : 'off'} until ${changesAt ? new Date(changesAt).toISOString().slice(0, 16) : 'never'}`
}

describe('schedules', () => {
  // 1 January 2027 is a Friday. Berlin sets its clocks forward on 28 March, and back on 31 October, at 01:00 UTC.
  const rows: [zone: string, times: string, utc: string, expected: string][] = [
    ['UTC', '21:00-07:00', '2027-01-01T20:59:59', 'off until 2027-01-01T21:00'],
    ['UTC', '21:00-07:00', '2027-01-01T21:00', 'on until 2027-01-02T07:00'],
    ['UTC', '21:00-7:00 fri', '2027-01-02T06:59', 'on until 2027-01-02T07:00'],
    ['UTC', '21:00-07:00 fri', '2027-01-01T06:00', 'off until 2027-01-01T21:00'],
    ['UTC', '21:00-07:00 fri', '2027-01-02T07:00', 'off until 2027-01-08T21:00'],
    ['UTC', '21:00-07:00 sun', '2027-01-04T03:00', 'on until 2027-01-04T07:00'],
    ['UTC', '00:00-24:00 sat sun', '2027-01-02T10:00', 'on until 2027-01-04T00:00'],
    ['UTC', '12:00-12:00 fri', '2027-01-02T10:00', 'on until 2027-01-02T12:00'],
    ['UTC', '00:00-24:00', '2027-01-02T10:00', 'on until never'],
    ['UTC', '21:00-07:00 wed', '1970-01-01T00:00:30', 'on until 1970-01-01T07:00'],
    ['Asia/Kathmandu', '21:00-07:00', '2027-01-01T12:00', 'off until 2027-01-01T15:15'],
    ['America/St_Johns', '21:00-23:00 fri', '2027-01-02T01:00', 'on until 2027-01-02T02:30'],
    ['Europe/Berlin', '21:00-07:00', '2027-03-27T20:00', 'on until 2027-03-28T05:00'],
    ['Europe/Berlin', '21:00-07:00', '2027-10-30T19:00', 'on until 2027-10-31T06:00'],
    ['Europe/Berlin', '02:30-07:00', '2027-03-27T20:00', 'off until 2027-03-28T01:00'],
    ['Europe/Berlin', '02:10-02:50 sun', '2027-03-22T12:00', 'off until 2027-04-04T00:10'],
    ['Europe/Berlin', '21:00-02:30', '2027-10-31T00:45', 'off until 2027-10-31T01:00'],
  ]
  for (const [zone, times, utc, expected] of rows)
    test(`${times} in ${zone} at ${utc}`, () => assert.equal(stateAt(zone, times, utc), expected))

  test('an unknown time zone is refused by its name', () => {
    assert.throws(() => new TimeZone('Berlin'), {
      code: 'config/invalid',
      message: /"Berlin" is not a time zone/,
    })
  })
})
