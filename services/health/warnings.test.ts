import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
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

test('further sites with errors are named without their causes', () => {
  const problems = new Problems(silentLog)
  problems.setAll(
    'errors',
    [...'abcde'].map(subject => ({ subject, cause: `${subject} fails` })),
  )
  assert.equal(problems.list()[0]!.what, 'a fails, b fails, c fails, and 2 more (d e): visits fail')
})

test('the errors that a failing origin explains do not hide the cause and hint of another site', () => {
  const problems = new Problems(silentLog)
  const symptoms = [...'abc'].map(subject => ({ subject, cause: `${subject} fails`, isSymptom: true }))
  problems.setAll('errors', [...symptoms, { subject: 'wiki', cause: 'wiki refuses', hint: 'See its limit.' }])
  const [{ what, hint, subjects } = assert.fail()] = problems.list()
  assert.deepEqual([what, hint], ['wiki refuses: visits fail', 'See its limit.'])
  assert.deepEqual(subjects, [...'abc', 'wiki'])
  problems.setAll('errors', symptoms)
  assert.equal(problems.list()[0]!.what, 'a fails, b fails, c fails: visits fail')
})

test('causes that contain commas are separated by semicolons', () => {
  const problems = new Problems(silentLog)
  const findings = ['blog', 'shop'].map(subject => ({ subject, cause: `in ${subject}, web ended` }))
  problems.setAll('application', findings)
  assert.match(problems.list()[0]!.what, /^in blog, web ended; in shop, web ended: /)
})
