import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import {
  decodeRegistration,
  domainPrefix,
  encodeRegistration,
  encodeText,
  parseRegistrationKey,
  type Registration,
  registrationKey,
  textStrings,
} from './dns-sd-registration.ts'

const printer: Registration = {
  name: 'Büro Drucker. 2 🖨',
  hosts: ['192.0.2.7', '2001:db8::7'],
  port: 631,
  weight: 1,
  subtypes: ['_color'],
  text: encodeText([Buffer.from('rp=print'), Uint8Array.of(0xff, 0)]),
  check: 'http:/status',
  allow: ['192.0.2.0/24', '2001:db8::/32'],
  state: 'passing',
  edge: '',
  isTied: false,
  admission: { untilAt: 2_000_000_000_000, signature: `0x${'1b'.repeat(65)}` },
}

test('a registration survives its encoding, and its key is found by domain and type', () => {
  const key = registrationKey('lab.mysite', '_ipp._tcp', printer)
  assert.deepEqual(decodeRegistration(encodeRegistration(printer), key), printer)
  assert.ok(key.startsWith(domainPrefix('lab.mysite')) && key.startsWith(domainPrefix('mysite')))
  assert.deepEqual(parseRegistrationKey(key), { domain: 'lab.mysite', type: '_ipp._tcp', id: key.slice(-16) })
  assert.deepEqual(textStrings(printer), [Uint8Array.from(Buffer.from('rp=print')), Uint8Array.of(0xff, 0)])
  assert.deepEqual(textStrings({ text: '' }), [new Uint8Array(0)])
})

test('the letters of a name may change their case, its machine may not change under the same key', () => {
  const key = registrationKey('lab.mysite', '_ipp._tcp', printer)
  assert.equal(registrationKey('lab.mysite', '_ipp._tcp', { ...printer, name: 'büro drucker. 2 🖨' }), key)
  const moved = encodeRegistration({ ...printer, port: 632 })
  assert.throws(() => decodeRegistration(moved, key), { code: 'bytes/malformed' })
})

const invalid: [what: string, changes: Partial<Registration>][] = [
  ['no name', { name: '' }],
  ['a name of 64 bytes', { name: 'ü'.repeat(32) }],
  ['a line break in the name', { name: 'a\nb' }],
  ['half a character', { name: '\ud83d' }],
  ['a host name in place of an address', { hosts: ['printer.example'] }],
  ['no address', { hosts: [] }],
  ['port 0', { port: 0 }],
  ['a port with a fraction', { port: 80.5 }],
  ['a negative weight', { weight: -1 }],
  ['a subtype with a space', { subtypes: ['_a b'] }],
  ['tags that end early', { text: Buffer.from([5, 65]).toString('base64url') }],
  ['an unknown check', { check: 'script:reboot' }],
  ['a network with 33 bits', { allow: ['192.0.2.0/33'] }],
  ['a network without an address', { allow: ['example.com/24'] }],
  ['a line break in a path', { check: 'http:/a\r\nx: y' }],
  ['a number as a subtype', { subtypes: [1 as never] }],
  ['a list as a check', { check: ['none'] as never }],
  ['a list as the edge', { edge: [] as never }],
  ['a signature of another length', { admission: { untilAt: 1, signature: '0x00' } }],
]

for (const [what, changes] of invalid) {
  test(`refuses ${what}, also from others`, () => {
    const value = { ...printer, ...changes }
    assert.throws(
      () => encodeRegistration(value),
      (error: unknown) => isFault(error, 'input/invalid'),
    )
    const bytes = Buffer.from(`\x02${JSON.stringify(value)}`)
    const key = registrationKey('lab.mysite', '_ipp._tcp', value)
    assert.throws(() => decodeRegistration(bytes, key), { code: 'bytes/malformed' })
  })
}

test('refuses values of other shapes', () => {
  const key = registrationKey('lab.mysite', '_ipp._tcp', printer)
  const encoded = encodeRegistration(printer)
  const texts = ['', 'null', '[]', '{}', '{"name":1}', `${Buffer.from(encoded.subarray(1))} `]
  for (const text of texts)
    assert.throws(
      () => decodeRegistration(Buffer.from(`\x02${text}`), key),
      { code: 'bytes/malformed' },
      text,
    )
  assert.throws(() => decodeRegistration(Uint8Array.of(1), key), { code: 'bytes/malformed' })
  assert.throws(() => encodeRegistration({ ...printer, text: Buffer.alloc(1800).toString('base64url') }), {
    code: 'input/invalid',
  })
})

test('refuses domains and types that are not valid', () => {
  for (const domain of ['', 'a b.mysite', 'lab..mysite', '-a.mysite', 'a.b.c.d.e.mysite', 'lab.mysite/x'])
    assert.throws(() => registrationKey(domain, '_ipp._tcp', printer), { code: 'input/invalid' }, domain)
  for (const type of ['ipp', '_ipp', '_ipp._sctp', '_i p._tcp', `_${'a'.repeat(40)}._tcp`])
    assert.throws(() => registrationKey('mysite', type, printer), { code: 'input/invalid' }, type)
  const labels = `${'a'.repeat(63)}.`.repeat(4)
  assert.throws(() => registrationKey(`${labels}mysite`, '_ipp._tcp', printer), { code: 'input/invalid' })
})
