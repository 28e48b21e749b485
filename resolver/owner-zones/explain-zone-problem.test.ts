import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Refusal } from '../dnssec/validate-publication.ts'
import { zoneProblem } from './explain-zone-problem.ts'
import type { ZoneStatus } from './zone-entry.ts'

const well: ZoneStatus = {
  zone: 'site.inxt.',
  label: 'site',
  serial: 7,
  records: 4,
  endsAt: Date.UTC(2026, 0, 2),
  freshness: 'fresh',
  refused: undefined,
}
const refused = (refusal: Refusal): Partial<ZoneStatus> => ({ refused: { root: 'bafy', refusal, why: 'so' } })

const rows: [what: string, status: Partial<ZoneStatus>, problem: RegExp | undefined][] = [
  ['no problem', {}, undefined],
  ['an unsigned zone', { endsAt: undefined }, undefined],
  ['not loaded yet', { serial: undefined, zone: undefined }, undefined],
  ['old', { freshness: 'warning' }, /expire at 2026-01-02T00:00.*zone keep` for site/],
  ['very old', { freshness: 'alarm' }, /very soon/],
  ['too old', { freshness: 'expired' }, /expired at 2026-01-02.*resolvers reject it/],
  ['a wrong clock', { freshness: 'early' }, /compare the clocks/],
  ['missing', refused('missing'), /\(missing: so\), serial 7 stays in use: publish it again/],
  ['no previous version', { ...refused('missing'), serial: undefined }, /no zone is served/],
  ['broken', refused('broken'), /inxt domain zone check/],
  ['already expired', refused('expired'), /zone keep/],
  ['begins in the future', refused('early'), /clocks/],
  ['older', refused('older'), /later serial/],
  ['a zone of another owner', refused('foreign'), /claim the domain for site/],
  ['too slow', refused('too slow'), /fewer records/],
  ['too large', refused('too large'), /zones\.bytesMax/],
  ['a refusal takes precedence over the age', { ...refused('older'), freshness: 'alarm' }, /refused \(older/],
]
for (const [what, status, problem] of rows) {
  test(what, () => {
    const found = zoneProblem({ ...well, ...status })
    if (problem === undefined) assert.equal(found, undefined)
    else assert.match(found!, problem)
  })
}
