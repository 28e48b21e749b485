import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TeamKey } from '../../registry-contract/names/roster.ts'
import { ExpiringCredentials } from './expiring-credentials.ts'

const day = (count: number): number => count * 86_400_000
const key = (more: Partial<TeamKey> = {}) =>
  ({ name: 'ci', madeAt: 0, untilAt: day(365), isRevoked: false, ...more }) as TeamKey

test('a key is reported near its expiry, unless it is revoked, replaced or made for one job', () => {
  const rows: [keys: TeamKey[], day: number, cause?: string][] = [
    [[key()], 350],
    [[key()], 352, 'the key ci expires at 1971-01-01 00:00 UTC'],
    [[key()], 365, 'the key ci expired at 1971-01-01 00:00 UTC'],
    [[key()], 366],
    [[key({ isRevoked: true })], 364],
    [[key(), key({ untilAt: undefined })], 365],
    [[key({ untilAt: day(9) })], 5],
    [[key({ untilAt: day(9) })], 7, 'the key ci expires at 1970-01-10 00:00 UTC'],
    [[key({ untilAt: day(1) })], 0.9],
  ]
  for (const [keys, at, cause] of rows)
    assert.equal(new ExpiringCredentials().findings(keys, day(at))[0]?.cause, cause)
})

test('a password is reported while any program still uses it', () => {
  const expiring = new ExpiringCredentials()
  const use = (until: number, at: number): string[] => {
    expiring.note({ kind: 'redis', site: 'shop', untilAt: day(until) }, day(at))
    return expiring.findings([], day(at)).map(({ subject }) => subject)
  }
  assert.deepEqual(
    [use(90, 70), use(90, 80), use(170, 80.5), use(170, 81)],
    [[], ['redis:shop'], ['redis:shop'], []],
  )
})

test("the key that `inxt purge` signs for itself is not reported, and does not hide a program's key", () => {
  const expiring = new ExpiringCredentials()
  const use = (untilAt: number): string[] => {
    expiring.note({ kind: 'purge', site: 'shop', untilAt }, 0)
    return expiring.findings([], 0).map(({ cause }) => cause)
  }
  const warning = 'a purge key of shop expires at 1970-01-03 00:00 UTC'
  assert.deepEqual([use(600_000), use(day(2)), use(600_000)], [[], [warning], [warning]])
})
