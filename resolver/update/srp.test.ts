import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rcodes } from '../wire/codes.ts'
import { nameOctets, parseName } from '../wire/name.ts'
import { readSrpUpdate } from './srp.ts'
import { createSrpClient } from './testing-srp-client.ts'

const zone = 'lab.mysite.inxt'
const device = createSrpClient()
const lamp = `
lamp A 192.0.2.5
lamp KEY ${device.key}
_hap._tcp PTR Kitchen\\032lamp._hap._tcp
_light._sub._hap._tcp PTR Kitchen\\032lamp._hap._tcp
Kitchen\\032lamp._hap._tcp SRV 0 0 5540 lamp
Kitchen\\032lamp._hap._tcp TXT "id=7"
`
const clears = ['lamp', 'Kitchen\\032lamp._hap._tcp']
const packet = device.update({ zone, records: lamp, clears })

test('reads the services of a device that signed them', () => {
  const update = readSrpUpdate(packet, 1_800_000_000)
  assert.ok(typeof update === 'object', `${update}`)
  assert.deepEqual(
    { ...update, key: '' },
    {
      zone: parseName(zone),
      host: parseName(`lamp.${zone}`),
      key: '',
      addresses: ['192.0.2.5'],
      services: [
        {
          name: 'Kitchen lamp',
          type: '_hap._tcp',
          subtypes: ['_light'],
          port: 5540,
          text: [Uint8Array.from(Buffer.from('id=7'))],
        },
      ],
      removed: [],
      leaseS: 7200,
      keyLeaseS: 14 * 86_400,
    },
  )
})

test('a device removes a service, and leaves', () => {
  const gone = device.update({ zone, records: `lamp A 192.0.2.5\nlamp KEY ${device.key}\n`, clears })
  const update = readSrpUpdate(gone, 0)
  assert.deepEqual(typeof update === 'object' && update.removed, [
    { name: 'kitchen lamp', type: '_hap._tcp' },
  ])
  const left = readSrpUpdate(
    device.update({ zone, records: `lamp KEY ${device.key}\n`, clears, leaseS: 0 }),
    0,
  )
  assert.deepEqual(typeof left === 'object' && [left.leaseS, left.addresses], [0, []])
})

test('refuses other updates and other signatures', () => {
  const other = createSrpClient()
  const rows: [what: string, packet: Uint8Array, rcode: number][] = [
    ['the key of another device', other.update({ zone, records: lamp, clears }), rcodes.REFUSED],
    ['a host that is not cleared first', device.update({ zone, records: lamp, clears: [] }), rcodes.REFUSED],
    [
      'a service of another host',
      device.update({ zone, records: lamp.replace('5540 lamp', '5540 tv'), clears }),
      rcodes.REFUSED,
    ],
    [
      'a name in another zone',
      device.update({ zone, records: `${lamp}x.example. A 192.0.2.1\n`, clears }),
      rcodes.REFUSED,
    ],
    ['half a message', packet.subarray(0, 90), rcodes.FORMERR],
  ]
  for (const [what, update, rcode] of rows) assert.equal(readSrpUpdate(update, 0), rcode, what)
  // Head and data of the SIG record, whose head is not signed.
  const signatureBytes = 11 + 18 + nameOctets(parseName(zone)).length + 64
  for (let at = 12; at < packet.length - signatureBytes; at += 7) {
    const changed = packet.map((byte, i) => (i === at ? byte ^ 1 : byte))
    assert.equal(typeof readSrpUpdate(changed, 0), 'number', `octet ${at}`)
  }
})
