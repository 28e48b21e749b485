import assert from 'node:assert/strict'
import { test } from 'node:test'
import { earlyCertificates, judgeCertificates } from './early-certificates.ts'

function wanted(...lines: string[]) {
  const sets = lines.map(line => {
    const [name, type, data] = line.split(' ') as [string, string, string]
    return { name, type, entries: [{ ttlS: 60, data }] }
  })
  return earlyCertificates('example.com', sets, 'cdn.example.org')
}

for (const [lines, hosts] of [
  [['@ NS ns.example.'], ['example.com', 'www.example.com']],
  [['@ A 192.0.2.1', 'www CNAME example.com.'], []],
  [
    ['@ SITE a', 'www CNAME example.com.'],
    ['example.com', 'www.example.com'],
  ],
  [['@ A 192.0.2.1', '* TXT "x"'], ['www.example.com']],
  [
    ['@ A 192.0.2.1', 'www CNAME b.example.com.', 'b ALIAS a.example.com.', 'a SITE a'],
    ['a.example.com', 'b.example.com', 'www.example.com'],
  ],
  [['@ A 192.0.2.1', '* A 192.0.2.1', '*.blog SITE a'], ['*.blog.example.com']],
] as const)
  test(`a zone with ${lines.join(', ')} needs ${hosts.length} certificates`, () => {
    assert.deepEqual(
      wanted(...lines).map(({ host }) => host),
      hosts,
    )
  })

test('a host shares its record with the wildcard below it, and with no other host', () => {
  const [blog, below, apex] = wanted('blog SITE a', '*.blog SITE a').map(({ record }) => record)
  assert.match(
    blog!,
    /^_acme-challenge\.blog\.example\.com\. IN CNAME _acme-challenge\.acme-\w{32}\.ns\.cdn\.example\.org\.$/,
  )
  assert.equal(below, blog)
  assert.notEqual(apex!.split(' ').at(-1), blog!.split(' ').at(-1))
})

test('the hosts beside a wildcard need only its record', () => {
  const records = wanted('a SITE a', 'b SITE b', '* SITE a').map(({ record }) => record.split(' ')[0])
  assert.deepEqual(new Set(records), new Set(['_acme-challenge.example.com.']))
})

test('a missing certificate is a problem, unless no authority can issue it before the move', () => {
  const edges = [{ addresses: ['192.0.2.1'], httpsPort: 443 }]
  const judge = (missingAt: string[], suffix: string, isDelegated: boolean) => {
    const checked = wanted().map(one => ({ ...one, missingAt }))
    const { problems, notes } = judgeCertificates(checked, edges, { suffix, isDelegated })
    return [problems.length, notes.length]
  }
  assert.deepEqual(judge([], 'cdn.example.org', false), [0, 0])
  assert.deepEqual(judge(['192.0.2.1'], 'cdn.example.org', false), [2, 0])
  assert.deepEqual(judge(['192.0.2.1'], 'cdn.example.org', true), [2, 0])
  assert.deepEqual(judge(['192.0.2.1'], 'inxt', true), [2, 0])
  assert.deepEqual(judge(['192.0.2.1'], 'inxt', false), [0, 2])
})

test('an edge without HTTPS is named', () => {
  const checked = wanted().map(one => ({ ...one, missingAt: [] }))
  const edges = [{ addresses: ['192.0.2.1'], httpsPort: 0 }]
  const { notes } = judgeCertificates(checked, edges, { suffix: 'inxt', isDelegated: true })
  assert.match(notes.join(), /^HTTPS is off at 192\.0\.2\.1/)
})

test('a local authority excuses only its own edge', () => {
  const checked = wanted().map(one => ({ ...one, missingAt: ['192.0.2.1', '192.0.2.2'] }))
  const circumstances = { suffix: 'cdn.example.org', isDelegated: false, local: ['192.0.2.1'] }
  const { problems, notes } = judgeCertificates(checked, [], circumstances)
  assert.match(problems[0]!, /no certificate at 192\.0\.2\.2 yet/)
  assert.match(notes.join(), /^the local authority of 192\.0\.2\.1 .* only with http:/)
})
