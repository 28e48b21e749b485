import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import { parseName } from '../wire/name.ts'
import { ClaimMonitor, type ClaimMonitorOptions } from './claim-monitor.ts'
import { type Claim, type Delegation, evaluateClaims, securityOf, signingKeys } from './evaluate-claims.ts'
import type { LookupResult } from './iterative-lookup.ts'
import { confirmedText, parseConfirmed } from './save-confirmed-domains.ts'
import { changedDomains, claimsTo } from './sorted-claims.ts'

const minuteMs = 60_000
const options: Omit<ClaimMonitorOptions, 'random'> = {
  countMax: 3,
  lookupsMax: 4,
  perMinMax: 60,
  refreshMinMs: 5 * minuteMs,
  refreshMaxMs: 60 * minuteMs,
  retryMs: minuteMs,
  graceMs: 24 * 60 * minuteMs,
}

function claim(name: string, owner: string, site = 'site'): Claim {
  return {
    name,
    owner,
    site,
    token: `${Buffer.from(`${name} ${owner}`).toString('hex')}${'0'.repeat(32)}`.slice(0, 32),
  }
}

function delegatedTo(...claims: readonly Claim[]): Delegation {
  const hosts = claims.map(({ token }) => ({ name: parseName(`ns1.${token}.example.net`), addresses: [] }))
  return { kind: 'delegated', hosts, ttlS: 86_400, ds: [] }
}

const elsewhere: LookupResult = {
  ...delegatedTo(),
  hosts: [{ name: parseName('ns.other.net'), addresses: [] }],
}
const unanswered: LookupResult = { kind: 'unclear', why: 'no answer' }

function sorted(claims: readonly Claim[]): readonly Claim[] {
  return claims.toSorted((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : a.owner < b.owner ? -1 : 1))
}

function watching(claims: readonly Claim[], given: Partial<ClaimMonitorOptions> = {}): ClaimMonitor {
  const monitor = new ClaimMonitor({ ...options, random: seededRandom(1), ...given })
  monitor.setClaims(claims.length < 1000 ? sorted(claims) : claims, 0)
  return monitor
}

/** Runs every due look-up until `until` with the results of `find`. Returns the number of look-ups by domain. */
function run(
  monitor: ClaimMonitor,
  from: number,
  until: number,
  find: (domain: string) => LookupResult,
): Map<string, number> {
  const counts = new Map<string, number>()
  for (let now = from; now <= until; now = Math.max(now, monitor.wakeAt())) {
    for (const domain of monitor.takeDue(now)) {
      counts.set(domain, (counts.get(domain) ?? 0) + 1)
      monitor.finish(domain, find(domain), now)
    }
    if (monitor.wakeAt() > until) break
  }
  return counts
}

const mine = claim('example.com', 'me')
const theirs = claim('example.com', 'they')

describe('results', () => {
  const rows: [what: string, claims: readonly Claim[], finding: LookupResult, kind: string][] = [
    ['the token of a claim', [mine, theirs], delegatedTo(mine), 'served'],
    [
      'beside a host elsewhere',
      [mine],
      { ...delegatedTo(mine), hosts: [...delegatedTo(mine).hosts, ...(elsewhere as Delegation).hosts] },
      'served',
    ],
    ['tokens of two claimants', [mine, theirs], delegatedTo(mine, theirs), 'contested'],
    ['a token without a claim', [mine], delegatedTo(theirs), 'elsewhere'],
    ['hosts elsewhere', [mine], elsewhere, 'elsewhere'],
    ['no delegation', [mine], { kind: 'undelegated' }, 'undelegated'],
    ['silence', [mine], unanswered, 'unclear'],
  ]
  for (const [what, claims, finding, kind] of rows) {
    test(what, () => assert.equal(evaluateClaims(claims, finding).kind, kind))
  }

  test('a token must be a whole label', () => {
    const hosts = [{ name: parseName(`ns-${mine.token}.example.net`), addresses: [] }]
    assert.equal(evaluateClaims([mine], { ...delegatedTo(mine), hosts }).kind, 'elsewhere')
  })

  test('compares DS with DNSKEY (RFC 4509 section 2.3)', () => {
    const base64 =
      'AQOeiiR0GOMYkDshWoSKz9XzfwJr1AYtsmx3TGkJaNXVbfi/2pHm822aJ5iI9BMzNXxeYCmZDRD99WYwYqUSdjMmmAphXdvx' +
      'egXd/M5+X7OrzKBaMbCVdFLUUh6DhweJBjEVv5f2wwjM9XzcnOf+EPbtG9DMBmADjFDc2w/rljwvFw=='
    const key = Buffer.concat([Buffer.from([1, 0, 3, 5]), Buffer.from(base64, 'base64')])
    const digest = 'D4B7D520E7BB5F0F67674A0CCEB1E3E0614B93C4F9E99B8383F6A1E4469DA50A'
    const ds = Buffer.concat([Buffer.from([60485 >> 8, 60485 & 0xff, 5, 2]), Buffer.from(digest, 'hex')])
    const other = Buffer.from(ds).fill(0, 4)
    const domain = parseName('dskey.example.com')
    const security = [
      securityOf(domain, [ds], [key]),
      securityOf(domain, [other, ds], [key]),
      securityOf(domain, [other], [key]),
      securityOf(domain, [ds], []),
      securityOf(domain, [], [key]),
      securityOf(domain, [], []),
      securityOf(domain, undefined, [key]),
    ]
    assert.deepEqual(security, ['secure', 'secure', 'bogus', 'bogus', 'island', 'unsigned', 'unclear'])
    const signatureBy = (tag: number) => Uint8Array.of(...new Uint8Array(16), tag >> 8, tag & 0xff)
    assert.deepEqual(signingKeys([key], [signatureBy(60485)]), [key])
    assert.deepEqual(signingKeys([key], [signatureBy(1)]), [], 'a key that is only published')
  })
})

describe('lists of claims', () => {
  test('finds differences, and the claims to one domain', () => {
    const before = sorted([mine, theirs, claim('b.org', 'x'), claim('c.org', 'x')])
    const after = sorted([before[2]!, before[3]!, claim('a.org', 'x'), { ...before[1]!, site: 'other' }])
    assert.deepEqual([...changedDomains(before, after)].sort(), ['a.org', 'b.org', 'c.org'])
    assert.equal(changedDomains(after, after).size, 0)
    assert.deepEqual(
      claimsTo(after, 'example.com').map(({ owner }) => owner),
      ['me', 'they'],
    )
    assert.deepEqual(claimsTo(after, 'd.org'), [])
  })
})

describe('a confirmed domain', () => {
  const confirmed = (): ClaimMonitor => {
    const monitor = watching([mine])
    assert.deepEqual(monitor.takeDue(0), ['example.com'])
    const [change] = monitor.finish('example.com', delegatedTo(mine), 0)
    assert.equal(change!.after!.claim, mine)
    return monitor
  }
  const owner = (monitor: ClaimMonitor): string | undefined =>
    monitor.status('example.com')!.confirmed?.claim.owner

  test('needs one result, and is looked up again when the TTL ends', () => {
    const monitor = confirmed()
    assert.ok(monitor.wakeAt() > 53 * minuteMs && monitor.wakeAt() <= 60 * minuteMs, `${monitor.wakeAt()}`)
    assert.deepEqual(monitor.takeDue(53 * minuteMs), [])
    assert.deepEqual(monitor.takeDue(60 * minuteMs), ['example.com'])
    assert.deepEqual(monitor.finish('example.com', delegatedTo(mine), 60 * minuteMs), [])
  })

  test('stays during the grace period if the parent is unreachable', () => {
    const monitor = confirmed()
    const counts = run(monitor, 0, options.graceMs, () => unanswered)
    assert.equal(owner(monitor), 'me')
    assert.ok(counts.get('example.com')! > 1300) // every minute
    run(monitor, options.graceMs, options.graceMs + 5 * minuteMs, () => unanswered)
    assert.equal(owner(monitor), undefined)
  })

  test('ends after two contrary results in a row', () => {
    for (const contrary of [elsewhere, { kind: 'undelegated' } as const]) {
      const monitor = confirmed()
      monitor.takeDue(60 * minuteMs)
      assert.deepEqual(monitor.finish('example.com', contrary, 60 * minuteMs), [])
      assert.equal(owner(monitor), 'me')
      assert.deepEqual(monitor.takeDue(61 * minuteMs), ['example.com'])
      const [change] = monitor.finish('example.com', contrary, 61 * minuteMs)
      assert.deepEqual([change?.before?.claim, change?.after], [mine, undefined])
    }
  })

  test('stays after a single contrary result', () => {
    const monitor = confirmed()
    for (const [at, finding] of [
      [60, elsewhere],
      [61, delegatedTo(mine)],
      [121, elsewhere],
    ] as const) {
      monitor.takeDue(at * minuteMs)
      monitor.finish('example.com', finding, at * minuteMs)
    }
    assert.equal(owner(monitor), 'me')
  })

  test('passes to another claimant after a second look-up', () => {
    const monitor = confirmed()
    monitor.setClaims(sorted([mine, theirs]), minuteMs)
    const counts = run(monitor, 60 * minuteMs, 63 * minuteMs, () => delegatedTo(theirs))
    assert.equal(owner(monitor), 'they')
    assert.equal(counts.get('example.com'), 2)
  })

  test('ends if it is contested in a second look-up', () => {
    const monitor = confirmed()
    monitor.setClaims(sorted([mine, theirs]), minuteMs)
    run(monitor, 60 * minuteMs, 63 * minuteMs, () => delegatedTo(mine, theirs))
    assert.equal(owner(monitor), undefined)
    assert.equal(monitor.statuses()[0]?.result?.kind, 'contested')
    monitor.setClaims([mine], 64 * minuteMs)
    assert.deepEqual(monitor.statuses(), [])
    run(monitor, 64 * minuteMs, 65 * minuteMs, () => delegatedTo(mine, theirs))
    assert.equal(owner(monitor), 'me')
  })

  test('follows a changed site or a release at once, and ignores new claims', () => {
    const monitor = confirmed()
    const moved = { ...mine, site: 'other' }
    assert.deepEqual(
      monitor.setClaims(sorted([moved, theirs]), 1).map(({ after }) => after?.claim.site),
      ['other'],
    )
    assert.deepEqual(monitor.takeDue(1), [])
    assert.deepEqual(
      monitor.setClaims([theirs], 2).map(({ after }) => after),
      [undefined],
    )
    assert.deepEqual(monitor.setClaims([], 3), [])
    assert.equal(monitor.status('example.com'), undefined)
    assert.deepEqual(monitor.statuses(), [])
  })

  test('reports a change of its delegation', () => {
    const monitor = confirmed()
    monitor.takeDue(60 * minuteMs)
    const ds = [Uint8Array.of(1, 2, 13, 2, 9)]
    const changes = monitor.finish('example.com', { ...delegatedTo(mine), ds }, 60 * minuteMs)
    assert.deepEqual(
      changes.map(({ after }) => after?.delegation.ds),
      [ds],
    )
  })

  test('counts towards the limit', () => {
    const claims = ['a', 'b', 'c', 'd'].map(label => claim(`${label}.org`, label))
    const monitor = watching(claims)
    run(monitor, 0, 10 * minuteMs, domain => delegatedTo(claims.find(({ name }) => name === domain)!))
    const statuses = monitor.statuses()
    assert.equal(statuses.length, 4)
    assert.equal(statuses.filter(({ confirmed }) => confirmed !== undefined).length, 3)
  })

  test('is restored after a start if its claim still exists', () => {
    const gone = claim('gone.org', 'me')
    const monitor = watching([mine])
    const confirmed = [mine, gone].map(one => ({
      claim: one,
      delegation: { ...delegatedTo(one), ds: [Uint8Array.of(1, 2, 13, 2, 9)] },
      clearAt: -5,
    }))
    const remembered = parseConfirmed(JSON.parse(confirmedText(confirmed)))!
    assert.deepEqual(
      remembered.map(({ delegation }) => delegation),
      confirmed.map(({ delegation }) => delegation),
    )
    const changes = monitor.restore(remembered, 0)
    assert.deepEqual(
      changes.map(({ domain }) => domain),
      ['example.com'],
    )
    assert.deepEqual(
      run(monitor, 0, minuteMs, () => delegatedTo(mine)),
      new Map([['example.com', 1]]),
    )
  })
})

test('rejects malformed saved state', () => {
  const whole = {
    domain: 'a.org',
    owner: 'x',
    clearAt: 1,
    ttlS: 2,
    hosts: [{ name: 'ns.a.org.', addresses: ['192.0.2.1'] }],
  }
  const parse = (changes: object): unknown =>
    parseConfirmed({ version: 1, domains: [{ ...whole, ...changes }] })
  assert.ok(parse({}))
  const wrong = [
    { domain: 1 },
    { hosts: {} },
    { hosts: [1] },
    { hosts: [{ name: '..', addresses: [] }] },
    { ds: ['x'] },
  ]
  for (const changes of wrong) assert.equal(parse(changes), undefined)
  for (const json of [undefined, 1, [], { version: 2, domains: [] }])
    assert.equal(parseConfirmed(json), undefined)
})

describe('unverified claims', () => {
  const none: LookupResult = { kind: 'undelegated' }

  test('are looked up less and less often', () => {
    const monitor = watching([mine])
    const counts = [1, 2, 24].map(
      hours => run(monitor, 0, hours * 60 * minuteMs, () => none).get('example.com') ?? 0,
    )
    assert.ok(counts[0]! >= 6 && counts[0]! <= 8, `${counts}`)
    assert.ok(counts[2]! <= 25, `${counts}`)
  })

  test('stay within the limit per minute', () => {
    const monitor = watching(Array.from({ length: 500 }, (_, i) => claim(`a${i}.org`, `${i % 7}`)))
    let lookups = 0
    run(monitor, 0, 3 * minuteMs, () => {
      lookups++
      return none
    })
    assert.ok(lookups > 170 && lookups <= 185, `${lookups}`)
  })

  test('do not delay confirmed domains if their parents respond slowly', () => {
    const monitor = watching([mine, ...Array.from({ length: 50 }, (_, i) => claim(`a${i}.org`, `${i}`))])
    let flying = 0
    for (let now = 0; monitor.status('example.com')!.confirmed === undefined; now += 1000) {
      assert.ok(now < 10 * minuteMs)
      for (const domain of monitor.takeDue(now)) {
        if (domain === 'example.com') monitor.finish(domain, delegatedTo(mine), now)
        else if (++flying > 3) monitor.finish(domain, none, now)
      }
    }
    assert.ok(monitor.takeDue(70 * minuteMs).includes('example.com'))
  })

  /** Returns sorted claims, all of which precede `mine`. */
  const flood = (ownerOf: (i: number) => string): Claim[] =>
    Array.from({ length: 50_000 }, (_, i) => ({ ...mine, name: `a${1e6 + i}.org`, owner: ownerOf(i) }))
  /** Returns the number of look-ups until `mine` is looked up. */
  const turnOf = (monitor: ClaimMonitor, from: number): number => {
    for (let now = from, lookups = 1; lookups < 1000; now += 1000) {
      for (const domain of monitor.takeDue(now)) {
        monitor.finish(domain, none, now)
        if (domain === mine.name) return lookups
        lookups++
      }
    }
    return Number.POSITIVE_INFINITY
  }

  test('store only the kind of a negative result', () => {
    const monitor = watching([mine, theirs])
    const blank = monitor.status('example.com')!
    assert.notEqual(blank, monitor.status('example.com'))
    assert.deepEqual(monitor.takeDue(0), ['example.com'])
    monitor.finish('example.com', elsewhere, 0)
    const { result, resultKind: found, checkedAt } = monitor.status('example.com')!
    assert.deepEqual([result, found, checkedAt], [undefined, 'elsewhere', 0])
    monitor.setClaims([mine], 1)
    assert.equal(monitor.status('example.com')!.resultKind, undefined, 'is looked up again')
    assert.deepEqual([monitor.takeDue(2000), monitor.statuses()], [['example.com'], []])
  })

  test('50,000 claims of one owner count as one before the claim of another', () => {
    assert.ok(turnOf(watching([...flood(() => 'flood'), mine]), 0) <= 3)
  })

  test('50,000 owners: a domain that receives queries is next, and so is a later claim', () => {
    const claims = flood(i => `${i}`)
    const monitor = watching([mine])
    monitor.setClaims([...claims, mine], 0)
    run(monitor, 0, minuteMs, () => none)
    monitor.requested('www.example.com', minuteMs)
    assert.ok(turnOf(monitor, minuteMs) <= 3)
    monitor.setClaims([...claims, { ...mine }], 2 * minuteMs)
    assert.ok(turnOf(monitor, 2 * minuteMs) <= 3)
  })

  test('queries cause look-ups only after an interval', () => {
    const monitor = watching([mine])
    monitor.takeDue(0)
    monitor.finish('example.com', none, 0)
    monitor.requested('a.b.example.com', 9000)
    assert.deepEqual(monitor.takeDue(9000), [])
    monitor.requested('a.b.example.com', 10_000)
    assert.deepEqual(monitor.takeDue(10_000), ['example.com'])
    monitor.requested('example.com', 10_000)
    assert.deepEqual(monitor.takeDue(10_000), [])
    monitor.finish('example.com', none, 10_000)
    monitor.requested('com', 20_000)
    monitor.requested('', 20_000)
  })
})

describe('an added domain', () => {
  const added: Claim = { ...mine, isAdded: true }
  const delegated: Delegation = { ...delegatedTo(), owner: 'me' }
  const awaited: Delegation = { ...delegated, pending: { kind: 'elsewhere', hosts: ['ns.other.net'] } }
  const pendingOf = (monitor: ClaimMonitor) => monitor.status(added.name)!.confirmed!.delegation.pending
  function serving(): ClaimMonitor {
    const monitor = watching([added])
    assert.equal(monitor.confirmAdded(() => awaited, 0).length, 1)
    return monitor
  }

  test('is served without a look-up, and also after days without an answer', () => {
    const monitor = serving()
    run(monitor, 0, 3 * options.graceMs, () => unanswered)
    assert.deepEqual(pendingOf(monitor), awaited.pending)
  })

  test('is looked up every minute until it is delegated, and at once on request', () => {
    const monitor = serving()
    assert.ok(run(monitor, 0, 30 * minuteMs, () => awaited).get(added.name)! > 30)
    const now = monitor.status(added.name)!.checkedAt + 10_000
    assert.ok(monitor.requested(added.name, now))
    run(monitor, now, now, () => delegated)
    assert.equal(pendingOf(monitor), undefined)
  })

  test('needs two contrary answers to lose its delegation', () => {
    const monitor = serving()
    monitor.finish(added.name, delegated, 0)
    assert.deepEqual(monitor.finish(added.name, awaited, 1), [])
    assert.equal(monitor.finish(added.name, awaited, 2).length, 1)
  })

  test('keeps its state over a restart', () => {
    const saved = parseConfirmed(
      JSON.parse(confirmedText([{ claim: added, delegation: delegated, clearAt: 0 }])),
    )!
    const monitor = watching([added])
    assert.equal(monitor.restore(saved, 0).length, 1)
    assert.deepEqual(
      monitor.confirmAdded(() => awaited, 0),
      [],
    )
    assert.equal(pendingOf(monitor), undefined)
  })
})

test('a delegation that needs repair is looked up every minute, until it is corrected', () => {
  let isWrong = true
  const monitor = watching([mine], { needsRepair: () => isWrong })
  const countOf = (from: number) =>
    run(monitor, from * minuteMs, (from + 10) * minuteMs, () => delegatedTo(mine)).get(mine.name)
  assert.ok(countOf(0)! >= 10)
  isWrong = false
  assert.equal(countOf(10), 1)
})
