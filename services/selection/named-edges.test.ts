import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noFaults } from '../../overlay/health/verdicts.ts'
import { Withdrawals } from '../../overlay/health/withdrawals.ts'
import { parseEdgePolicy } from '../../resolver/selection/edge-policy.ts'
import type { LiveEdge } from '../live-edges.ts'
import { scoreWith, standingsOf } from '../reputation/edge-scores.ts'
import { NamedEdges } from './named-edges.ts'
import { policyFilter } from './policy-filter.ts'
import { rankFromHere } from './rank-edges.ts'

const edgesOf = (peers: string) =>
  [...peers].map(peer => ({ peer, address: peer, ipv6: peer === 'a' ? '::1' : '' }) as LiveEdge)
const three = edgesOf('abc')
const countries = new Map(Object.entries({ a: 'DE', b: 'US', c: 'US' }))
const letters = (some: readonly LiveEdge[]): string => some.map(({ peer }) => peer).join('')

/** Lists of edges, one letter per edge (except `policy`). */
type Situation = Partial<
  Record<
    | 'broken'
    | 'erring'
    | 'lying'
    | 'stale'
    | 'slow'
    | 'unpaid'
    | 'denied'
    | 'signed'
    | 'policy'
    | 'preferred'
    | 'silent'
    | 'waiting'
    | 'returning',
    string
  >
>

function open(situation: Situation, all = three): NamedEdges {
  const { silent, waiting, returning } = situation
  const edges = all.map(edge => (silent?.includes(edge.peer) ? { ...edge, isSilent: true } : edge))
  const { broken, erring, lying, stale, slow, unpaid, denied, policy, preferred } = situation
  const sites = (text: string | undefined, peer: string): string[] => (text?.includes(peer) ? ['shop'] : [])
  const withdrawals = new Withdrawals()
  const healthy = { hasWrongClock: false, hasFullDisk: false, deniedRoots: [] }
  for (const { peer } of edges)
    withdrawals.set(peer, {
      ...healthy,
      deniedSites: sites(denied, peer),
      incompleteSites: sites(unpaid, peer),
      returnShare: waiting?.includes(peer) ? 0 : returning?.includes(peer) ? 0.25 : undefined,
    })
  const verdicts = new Map(
    edges.map(({ peer }) => [
      peer,
      {
        ...noFaults,
        failing: erring?.includes(peer) ? (['HTTP'] as const) : [],
        sites: sites(stale, peer),
        isSlow: slow?.includes(peer) === true,
      },
    ]),
  )
  const live = edges.filter(({ peer }) => ![broken, erring, lying].some(some => some?.includes(peer)))
  const scoreOf = (peer: string): number => scoreWith(0.95, verdicts.get(peer)!)
  const standings = standingsOf([...letters(live)], verdicts, scoreOf, new Set(), new Set(lying))
  const rules = policy === undefined ? undefined : parseEdgePolicy(policy)
  return new NamedEdges({
    liveEdges: () => live,
    members: () => edges,
    registered: () => edges,
    preferred: () => edges.filter(({ peer }) => preferred?.includes(peer)),
    withdrawals,
    standings: () => standings,
    policyOf: label => (label === 'shop' ? rules : undefined),
    admission: policyFilter(() => countries),
  })
}

test('a site gets the working edges that its owner admits, and never loses the last one to a verdict', () => {
  const rows: [Situation, string][] = [
    [{}, 'abc'],
    [{ stale: 'a', unpaid: 'b' }, 'c'],
    [{ stale: 'abc' }, 'abc'],
    [{ stale: 'a', unpaid: 'bc' }, 'a'],
    [{ unpaid: 'abc' }, 'abc'],
    [{ denied: 'abc' }, ''],
    [{ stale: 'a', policy: 'prefer DE' }, 'bc'],
    [{ stale: 'a', policy: 'allow DE' }, 'a'],
    [{ broken: 'a', policy: 'allow DE' }, 'a'],
    [{ policy: 'allow FR' }, ''],
    [{ broken: 'a', signed: 'ab' }, 'b'],
    [{ broken: 'a', signed: 'a' }, 'a'],
  ]
  for (const [situation, expected] of rows) {
    const named = open(situation)
    const only = situation.signed === undefined ? undefined : new Set(situation.signed)
    assert.equal(letters(named.of('shop', only)), expected, JSON.stringify(situation))
    assert.equal(named.of('shop', only), named.of('shop', only), 'the list is made once')
    assert.equal(letters(named.of('other')), situation.broken ? 'bc' : 'abc')
  }
})

test('an edge without gossip names the others, unless the owner admits none of them', () => {
  const cutOff = { broken: 'bc', preferred: 'bc' }
  assert.equal(letters(open(cutOff).of('shop')), 'bc')
  assert.equal(letters(open({ ...cutOff, policy: 'allow DE' }).of('shop')), 'a')
  assert.equal(letters(open(cutOff).of('shop', new Set('a'))), 'a')
})

test('a slow edge is in a fifth of the answers, unless no better one can replace it', () => {
  const rows: [Situation, hasIpv6: boolean, share: number][] = [
    [{ slow: 'a' }, false, 0.2],
    [{ slow: 'a' }, true, 1],
    [{ slow: 'ab' }, false, 1],
    [{ slow: 'abc' }, false, 1],
    [{ slow: 'a', policy: 'allow DE' }, false, 1],
  ]
  for (const [situation, hasIpv6, share] of rows) {
    const named = open(situation)
    const answers = Array.from({ length: 1000 }, () => letters(named.forAnswer('shop', undefined, hasIpv6)))
    assert.equal(Math.round(answers.filter(text => text.includes('a')).length / 20) / 50, share)
  }
})

test('verdicts leave two addresses, but one edge may always leave, and some are never named', () => {
  const rows: [all: string, Situation, answers: string[]][] = [
    ['abcdefgh', { lying: 'cg', broken: 'e', slow: 'abdf' }, ['abdfh']],
    ['abcdef', { slow: 'abc' }, ['abcdef', 'def']],
    ['ab', { slow: 'a' }, ['ab']],
    ['ab', { broken: 'a' }, ['b']],
    ['ab', { stale: 'a' }, ['b']],
    ['abcd', { erring: 'a', stale: 'b', broken: 'c' }, ['dc']],
    ['abc', { erring: 'a', stale: 'b' }, ['cb']],
    ['abc', { erring: 'ab' }, ['ca']],
    ['abcd', { lying: 'a', erring: 'bc' }, ['db']],
    ['abc', { lying: 'ab' }, ['c']],
    ['abc', { lying: 'a', stale: 'b' }, ['c']],
    ['abc', { denied: 'a', unpaid: 'b' }, ['c']],
    ['abc', { stale: 'bc', policy: 'allow DE' }, ['a']],
    ['abc', { stale: 'bc', policy: 'prefer DE' }, ['a']],
    ['abc', { stale: 'bc', signed: 'a' }, ['a']],
  ]
  for (const [all, situation, expected] of rows) {
    const named = open(situation, edgesOf(all))
    const only = situation.signed === undefined ? undefined : new Set(situation.signed)
    const answers = Array.from({ length: 100 }, () => letters(named.forAnswer('shop', only, false)))
    assert.deepEqual([...new Set(answers)], expected, JSON.stringify(situation))
  }
})

test('a client without a location gets the edges of one region, and at least two', () => {
  const count = (...rtts: number[]): number =>
    rankFromHere([three], peer => rtts['abc'.indexOf(peer)]).pick(0, 4).length
  assert.deepEqual([count(0, 9, 100), count(0, 100, 100), count(0, 9, 30), count(0)], [2, 2, 3, 3])
})

test('a silent or waiting edge leaves the answers, unless most edges or the only usable one would', () => {
  const rows: [Situation, edges: string, expected: string, hasIpv6?: boolean][] = [
    [{ silent: 'a' }, 'abc', 'bc'],
    [{ waiting: 'a' }, 'abc', 'bc'],
    [{ waiting: 'a' }, 'ab', 'b'],
    [{ silent: 'a' }, 'ab', 'b'],
    [{ waiting: 'a' }, 'a', 'a'],
    [{ waiting: 'ab' }, 'ab', 'ab'],
    [{ waiting: 'a', silent: 'b' }, 'ab', 'a'],
    [{ waiting: 'a', silent: 'b' }, 'abc', 'ac'],
    [{ waiting: 'a', silent: 'b' }, 'abcd', 'cd'],
    [{ silent: 'bc' }, 'abc', 'abc'],
    [{ waiting: 'a', stale: 'b' }, 'ab', 'a'],
    [{ waiting: 'a', broken: 'bc' }, 'abc', 'ab'],
    [{ waiting: 'a', broken: 'c' }, 'abc', 'ab'],
    [{ returning: 'a', broken: 'cd' }, 'abcd', 'ab'],
    [{ silent: 'a', broken: 'c' }, 'abc', 'b'],
    [{ waiting: 'a', lying: 'c' }, 'abc', 'b'],
    [{ waiting: 'b', policy: 'allow US' }, 'abc', 'c'],
    [{ silent: 'a', policy: 'allow DE' }, 'abc', 'a'],
    [{ waiting: 'a' }, 'abc', 'abc', true],
  ]
  for (const [situation, edges, expected, hasIpv6 = false] of rows) {
    const named = open(situation, edgesOf(edges))
    const answers = Array.from({ length: 20 }, () => letters(named.forAnswer('shop', undefined, hasIpv6)))
    assert.deepEqual([...new Set(answers)], [expected], JSON.stringify([situation, edges]))
  }
})

test('a returning edge is in its share of the answers', () => {
  const named = open({ returning: 'a' })
  const answers = Array.from({ length: 400 }, () => letters(named.forAnswer('shop', undefined, false)))
  assert.deepEqual(new Set(answers), new Set(['abc', 'bc']))
  assert.ok(Math.abs(answers.filter(answer => answer === 'abc').length - 100) <= 5)
})
