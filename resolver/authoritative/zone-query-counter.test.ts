import assert from 'node:assert/strict'
import { test } from 'node:test'
import { signingKey } from '../dnssec/dnskey.ts'
import { signOnline } from '../dnssec/online-signed-zone.ts'
import { createOnlineSigner, defaultOnlineOptions } from '../dnssec/online-signer.ts'
import { queryFor } from '../io/dns-client.ts'
import { rcodes, types, typeText } from '../wire/codes.ts'
import { decodeMessage, encodeMessage, rcodeOf } from '../wire/message.ts'
import { nameText } from '../wire/name.ts'
import type { TalliedName } from './name-tally.ts'
import { countedZones, smallZone, testClient } from './testing-counted-zones.ts'
import type { ZoneReport } from './zone-query-counter.ts'

const answersOf = ({ answers }: ZoneReport) =>
  answers.map(({ type, code, queries }) => `${type} ${code} ${queries}`)
const lines = (names: readonly TalliedName[]) =>
  names.map(({ name, type, queries }) => `${nameText(name)} ${type === 0 ? '-' : typeText(type)} ${queries}`)

test('counts types, response codes and names, and takes only telling answers for missing records', () => {
  const { ask, counter } = countedZones([smallZone('a.test')])
  ask('www.a.test', 'A', 2)
  ask('WWW.A.test', 'AAAA')
  ask('www.a.test', 'HTTPS')
  ask('_domainkey.a.test')
  ask('a.test', 'MX', 3)
  ask('VPN.a.test')
  ask('vpn.a.test')
  for (const type of ['TYPE4000', 'TYPE4001']) ask('www.a.test', type)
  ask('elsewhere.test')
  const [report, ...others] = counter.take()
  assert.deepEqual(others, [])
  assert.deepEqual(answersOf(report!), [
    'A NOERROR 3',
    'AAAA NOERROR 1',
    'HTTPS NOERROR 1',
    'MX NOERROR 3',
    'A NXDOMAIN 2',
    'OTHER NOERROR 2',
  ])
  assert.deepEqual(lines(report!.names), ['www.a.test. - 6', '_domainkey.a.test. - 1'])
  assert.deepEqual(lines(report!.missingNames), ['a.test. MX 3', 'vpn.a.test. A 2'])
  assert.equal(report!.missing, 5)
  assert.deepEqual([...counter.take()], [])
})

test('a missing name of a zone with compact denial counts as NXDOMAIN', () => {
  const zone = smallZone('a.test')
  const keys = [signingKey(zone.apex, true, 13, new Uint8Array(32).fill(3))]
  const signer = createOnlineSigner({ ...defaultOnlineOptions, keys })
  const signed = signOnline(zone, {
    denial: 'compact',
    signer,
    keySigner: signer,
    keySets: [],
    nowS: () => 1e9,
  })
  const { ask, counter } = countedZones([signed])
  assert.equal(rcodeOf(decodeMessage(ask('vpn.a.test', 'AAAA')!)), rcodes.NOERROR)
  const [report] = counter.take()
  assert.deepEqual(answersOf(report!), ['AAAA NXDOMAIN 1'])
  assert.deepEqual(lines(report!.missingNames), ['vpn.a.test. AAAA 1'])
})

test('checks of edges and commands, and queries above the rate limit, are counted apart', () => {
  const limit = { answersPerS: 2, prefixAnswersPerS: 0, slip: 2, buckets: 16, seed: 1, now: () => 0 }
  const { ask, respond, counter } = countedZones([smallZone('a.test')], { limit })
  respond(encodeMessage(queryFor({ name: 'guess.a.test', type: types.A })), testClient, 'tcp')
  ask('www.a.test', 'A', 6)
  const [report] = counter.take()
  assert.deepEqual(answersOf(report!), ['A NOERROR 2', 'A RATE-LIMITED 4'])
  assert.deepEqual([report!.checks, report!.missingNames], [1, []])
})

for (const repeats of [1, 2])
  test(`a flood of ${repeats === 1 ? 'unique' : 'repeated'} names hides no real name, in any zone`, () => {
    const { ask, counter } = countedZones([smallZone('a.test'), smallZone('quiet.test')])
    for (let i = 1; i <= 20_000; i++) {
      ask(`x${i}.a.test`, 'A', repeats)
      if (i % (repeats === 1 ? 2000 : 100) === 0) ask('vpn.a.test')
    }
    ask('once.quiet.test')
    const [flooded, quiet] = counter.take()
    assert.equal(flooded!.missing, repeats === 1 ? 20_010 : 40_200)
    assert.ok(flooded!.missingNames.length <= (repeats === 1 ? 70 : 2000), `${flooded!.missingNames.length}`)
    const [first] = flooded!.missingNames.toSorted((a, b) => b.queries - a.queries)
    assert.equal(nameText(first!.name), 'vpn.a.test.')
    assert.ok(first!.queries >= (repeats === 1 ? 3 : 100), `${first!.queries}`)
    assert.deepEqual(lines(quiet!.missingNames), ['once.quiet.test. A 1'])
  })

test('under load, the sample estimates names that are asked in cycles', () => {
  const { ask, counter } = countedZones([smallZone('a.test')])
  for (let i = 0; i < 24_000; i++) ask(`n${i % 8}.a.test`)
  const [report] = counter.take()
  assert.equal(report!.missingNames.length, 8)
  for (const { queries } of report!.missingNames) assert.ok(Math.abs(queries - 3000) < 450, `${queries}`)
})

test('a flood of many zones leaves each zone a few names', () => {
  const domains = Array.from({ length: 600 }, (_, i) => `z${i}.test`)
  const { ask, counter } = countedZones(domains.map(smallZone))
  for (const domain of domains) for (let i = 0; i < 64; i++) ask(`x${i}.${domain}`)
  const sizes = Array.from(counter.take(), ({ missingNames }) => missingNames.length)
  assert.equal(Math.min(...sizes), 4)
  assert.ok(sizes.reduce((sum, size) => sum + size) <= 20_000 + 4 * domains.length)
})

test('a DKIM key lacks no address, but a forgotten key is reported', () => {
  const { ask, counter } = countedZones([smallZone('a.test')])
  for (const name of ['s._domainkey.a.test', 'lost._domainkey.a.test', 'a.test']) ask(name)
  const [report] = counter.take()
  assert.deepEqual(lines(report!.missingNames).sort(), ['a.test. A 1', 'lost._domainkey.a.test. A 1'])
})
