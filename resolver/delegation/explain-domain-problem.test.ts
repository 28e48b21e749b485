import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseName } from '../wire/name.ts'
import type { ClaimStatus } from './claim-monitor.ts'
import type { Claim, ClaimResult, Delegation } from './evaluate-claims.ts'
import { type DomainContext, delegationFault, problemOf } from './explain-domain-problem.ts'

const claim: Claim = { name: 'shop.test', owner: '0xme', site: '0x1', token: 'a'.repeat(32) }
const delegation = (host: string, ...addresses: string[]): Delegation => {
  return { kind: 'delegated', hosts: [{ name: parseName(host), addresses }], ttlS: 60, ds: [] }
}
const good = delegation('ns1.shop.test', '192.0.2.1')
const served: ClaimResult = { kind: 'served', claim, delegation: good }
const unclear: ClaimResult = { kind: 'unclear', why: 'no answer' }
const contested: ClaimResult = {
  kind: 'contested',
  claims: [claim, { ...claim, owner: '0xthey' }],
  delegation: good,
}
const context: DomainContext = { lacksSite: false, security: 'secure', live: new Set(['192.0.2.1']) }

type Row = readonly [
  what: string,
  result: ClaimResult,
  kept: Delegation | undefined,
  Partial<DomainContext>,
  RegExp | undefined,
]
const rows: readonly Row[] = [
  ['no problem', served, good, {}, undefined],
  ['an unsigned zone', served, good, { security: 'unsigned' }, undefined],
  ['hosts outside the domain are not checked', served, delegation('ns1.a.net'), {}, undefined],
  ['silence', unclear, good, {}, /no answer; the previous state is served/],
  [
    'a contradiction',
    { kind: 'undelegated' },
    good,
    {},
    /no name servers at its parent; the previous state is served/,
  ],
  [
    'delegated elsewhere',
    { kind: 'elsewhere', delegation: delegation('ns.b.net') },
    good,
    {},
    /not delegated to a claimant \(ns\.b\.net\.\)/,
  ],
  ['contested', contested, undefined, {}, /0xme and 0xthey: keep those of one/],
  ['no room', served, undefined, {}, /domains\.countMax/],
  ['no such site', served, good, { lacksSite: true }, /not registered/],
  ['bogus', served, good, { security: 'bogus' }, /remove the DS record/],
  ['an island', served, good, { security: 'island' }, undefined],
  ['no glue', served, delegation('ns1.shop.test'), {}, /^has no glue for ns1\.shop\.test at/],
  [
    'a dead edge',
    served,
    delegation('ns1.shop.test', '192.0.2.9'),
    {},
    /^has the glue 192\.0\.2\.9 for ns1\.shop\.test at its registrar/,
  ],
]
for (const [what, result, kept, surroundings, expected] of rows) {
  test(what, () => {
    const status: ClaimStatus = {
      domain: 'shop.test',
      result,
      resultKind: result.kind,
      checkedAt: 0,
      confirmed: kept && { claim, delegation: kept, clearAt: 0 },
    }
    const problem = problemOf(status, { ...context, ...surroundings })
    if (expected === undefined) assert.equal(problem, undefined)
    else assert.match(problem!, expected)
  })
}

test('only a fault in the parent zone is a wrong delegation', () => {
  const faultOf = (result: ClaimResult | undefined, kept?: Delegation, security = context.security) => {
    const confirmed = kept && { claim, delegation: kept, clearAt: 0 }
    const status = { domain: 'shop.test', confirmed, result, resultKind: result?.kind, checkedAt: 0 }
    return delegationFault(status, { ...context, security })
  }
  for (const none of [faultOf(served, good), faultOf(unclear, good), faultOf(served, good, 'island')])
    assert.equal(none, undefined)
  assert.match(faultOf({ kind: 'undelegated' }, good)!, /no name servers/)
  assert.match(faultOf(undefined)!, /no longer delegated/)
  assert.match(faultOf(served, good, 'bogus')!, /DS record/)
  assert.match(faultOf(served, delegation('ns1.shop.test', '192.0.2.9'))!, /no edge serves there/)
})
