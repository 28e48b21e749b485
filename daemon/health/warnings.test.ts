import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testTarget } from '../../base/api/testing-targets.ts'
import { silentLog } from '../../base/io/log.ts'
import { FailingSites, isForVisitors } from './failing-sites.ts'
import { Problems } from './problems.ts'
import { endFinding, isFilling } from './warnings.ts'

const gibibyte = 1024 ** 3

test('a disk counts as filling long before it is full, and does not alternate', () => {
  for (const [size, limit] of [
    [1, 0.2],
    [4, 0.5],
    [40, 4],
    [2000, 10],
  ] as const) {
    const at = (share: number, wasFilling: boolean) =>
      isFilling({ bytes: size * gibibyte, freeBytes: share * limit * gibibyte }, wasFilling)
    assert.deepEqual(
      [at(0.99, false), at(1.01, false), at(1.01, true), at(1.3, true)],
      [true, false, true, false],
    )
  }
})

test('a thousand certificates near their end are one problem, which names an expired one first', () => {
  const problems = new Problems(silentLog)
  const ends = Array.from({ length: 1000 }, (_, i) => ({
    name: `s${i}`,
    endsAt: i === 7 ? 0 : 120_000,
    isNear: i > 0,
  }))
  problems.setAll(
    'certificate',
    ends.flatMap(end => endFinding('the certificate', end, 60_000) ?? []),
  )
  const [{ what, subjects, isFailing } = assert.fail()] = problems.list()
  assert.match(
    what,
    /^the certificate of s7 expired at 1970-01-01 00:00 UTC, .* s1 expires .*, and 996 more: /,
  )
  assert.deepEqual([subjects!.length, isFailing], [50, true])
  problems.setAll('certificate', [])
  assert.deepEqual(problems.list(), [])
})

test('an expired wildcard is a warning, because its hosts may have their own certificates', () => {
  const finding = endFinding('the certificate', { name: '*.example', endsAt: 0, isNear: true }, 1)!
  assert.deepEqual([/ expired /.test(finding.cause), finding.isFailing], [true, false])
})

/** Takes the requests and errors of each half minute. Returns an x for each verdict that the site is failing. */
function verdicts(...steps: (readonly [number, number])[]): string {
  const sites = new FailingSites()
  const marks = steps.map(([requests, errors], i) => {
    sites.add('shop', requests, errors, i * 30_000)
    return sites.list(i * 30_000).length > 0 ? 'x' : '.'
  })
  return marks.join('')
}
const times = (count: number, requests: number, errors: number) =>
  Array.from({ length: count }, () => [requests, errors] as const)

test('a site fails if its errors last, until it gives good answers', () => {
  assert.equal(verdicts(...times(4, 100, 100), ...times(2, 100, 0)), '..xx..')
  assert.equal(verdicts(...times(6, 1, 1), ...times(8, 1, 0)), '....xxxxxx....')
})

test('a burst or a small share of errors is not a failure', () => {
  assert.equal(verdicts([100, 100], ...times(5, 0, 0)), '......')
  assert.equal(verdicts(...times(6, 1000, 100)), '......')
})

test('a failing site counts as such only while its errors are recent', () => {
  assert.match(verdicts(...times(3, 9, 9), ...times(40, 0, 0)), /^\.\.x{7}\.+$/)
  assert.match(verdicts(...times(3, 9, 9), ...times(20, 0, 0), [1, 1]), /^\.\.x{7}\.+x$/)
})

test('the errors of a site end when its origin recovers, also if that failed only at this edge', () => {
  const healthy = testTarget('shop', { state: 'healthy', reason: '' })
  const causes = [
    { target: testTarget('shop'), failingOnlyHere: [] },
    { target: healthy, failingOnlyHere: [healthy] },
    { target: healthy, failingOnlyHere: [] },
  ]
  const listed = causes.map(({ target, failingOnlyHere }) => {
    const sites = new FailingSites()
    for (const now of [0, 60_000]) sites.add('shop', 9, 9, now)
    sites.followTargets([target], failingOnlyHere)
    assert.deepEqual(sites.list(60_000), ['shop'])
    sites.followTargets([healthy], [])
    return sites.list(65_000)
  })
  assert.deepEqual(listed, [[], [], ['shop']])
})

test('previews and earlier versions do not count for a site', () => {
  const hosts = [
    'shop.cdn.example',
    'shop.example:8080',
    'a--shop.ipfs.cdn.example',
    'a--shop.IPFS.cdn.example.:80',
  ]
  assert.deepEqual(
    hosts.map(host => isForVisitors(host, 'cdn.example')),
    [true, true, false, false],
  )
})

test('causes that contain commas are separated by semicolons', () => {
  const problems = new Problems(silentLog)
  const findings = ['blog', 'shop'].map(subject => ({ subject, cause: `in ${subject}, web ended` }))
  problems.setAll('application', findings)
  assert.match(problems.list()[0]!.what, /^in blog, web ended; in shop, web ended: /)
})
