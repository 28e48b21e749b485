import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { unsigned, version } from '../../resolver/owner-zones/testing-owner-zones.ts'
import { admissionOf, edgesInDns } from './edges-of-site.ts'

const nowS = Math.floor(Date.now() / 1000)

test('secrets are only for edges whose addresses the owner signed', () => {
  const isAdmitted = admissionOf(version(1, { atS: nowS }), 'site', 'site.inxt')!
  const rows = [
    ['192.0.2.9'],
    ['2001:db8::9', '192.0.2.9'],
    ['192.0.2.1'],
    ['192.0.2.8'],
    ['2001:db8::9'],
    [],
  ]
  assert.deepEqual(
    rows.map(addresses => isAdmitted({ addresses })),
    [true, true, false, false, false, false],
  )
  assert.equal(admissionOf(unsigned(1), 'site', 'site.inxt'), undefined, 'the choice is left to the edges')
  const expired = version(1, { atS: nowS - 30 * 86_400 })
  assert.throws(
    () => admissionOf(expired, 'site', 'site.inxt'),
    /zone of site is not served: signatures expired/,
  )
})

test('the only address in a DNS answer is followed by farther edges, but by none that is left out', async () => {
  const reputation = { score: 1, excluded: false, evidence: [] }
  const candidates = ['nearest', 'not admitted by the owner', 'farther', 'not alive'].map((reason, i) => ({
    ...{ address: `192.0.2.${i + 1}`, peer: `${i}`, isChosen: i === 0, reason },
    ...{ reputation, rttMs: i, isMeasured: false, load: 0 },
  }))
  const why = {
    name: 'site.inxt',
    client: '127.0.0.0/24',
    source: 'map',
    addresses: ['192.0.2.1'],
    candidates,
  }
  await using server = createServer((_, response) => {
    response.writeHead(200, { 'content-type': 'application/json', connection: 'close' })
    response.end(JSON.stringify(why))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const httpPort = (server.address() as AddressInfo).port
  const edge = {
    address: '127.0.0.1',
    dnsPort: 53,
    httpPort,
    httpsPort: 0,
    overlayPort: 1,
    number: 1,
    pid: 1,
  }
  assert.deepEqual(await edgesInDns([edge], 'site.inxt'), ['192.0.2.1', '192.0.2.3'])
})
