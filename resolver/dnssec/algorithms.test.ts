import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { describe, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { types } from '../wire/codes.ts'
import { parseName } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import { readZone } from '../zone/parse-zone-file.ts'
import {
  algorithms,
  algorithmText,
  canSign,
  dnssecSignature,
  openSslSignature,
  privateKeyBytes,
} from './algorithms.ts'
import { dataOf } from './canonical-form.ts'
import { dnskeyBytes, readDnskey, signingKey, verifyWithKey } from './dnskey.ts'
import { parsePrivateFile, privateFile, sealedFile } from './key-file.ts'
import { validateZone } from './validate-zone.ts'

const apex = parseName('example.com')
const nowS = Date.UTC(2026, 0) / 1000
const text = readFileSync(new URL('../transcripts/dnssec-algorithms.zone', import.meta.url), 'latin1')
const { records } = readZone(text, apex)

describe('algorithms', () => {
  test('a zone that BIND signed with each of them is valid, and one changed signature is found', () => {
    assert.deepEqual(validateZone(records, apex, nowS).findings, [])
    for (const algorithm of Object.values(algorithms)) {
      const changed = records.map(record => {
        const octets = dataOctets(record.data)
        if (record.type !== types.RRSIG || octets[2] !== algorithm) return record
        const data = Uint8Array.from(octets)
        data[data.length - 9]! ^= 1
        return { ...record, data: dataOf(types.RRSIG, data) }
      })
      const { findings } = validateZone(changed, apex, nowS)
      assert.equal(findings.filter(finding => /signature is wrong/.test(finding)).length, 6, `${algorithm}`)
    }
  })

  test('an unsupported algorithm is named', () => {
    const other = records.map(record => {
      const octets = Uint8Array.from(dataOctets(record.data))
      if (record.type === types.RRSIG) octets[2] = 23
      return { ...record, data: dataOf(record.type, octets) }
    })
    const { findings } = validateZone(other, apex, nowS)
    assert.match(findings[0]!, /algorithm 23, which is not supported/)
  })

  test('a public key with a long exponent, a short modulus or a wrong length is rejected', () => {
    const rsa = (exponent: number, modulus: number): Uint8Array =>
      Uint8Array.of(1, 1, 3, 8, exponent, ...new Uint8Array(exponent + modulus).fill(0x81))
    assert.ok(readDnskey(apex, rsa(3, 128)))
    for (const rdata of [
      rsa(6, 128),
      rsa(3, 63),
      rsa(3, 513),
      rsa(0, 128),
      Uint8Array.of(1, 1, 3, 8),
      [1, 1, 3, 8, 0],
    ])
      assert.equal(readDnskey(apex, Uint8Array.from(rdata)), undefined)
    for (const [algorithm, bytes] of [
      [13, 63],
      [14, 97],
      [15, 33],
      [16, 56],
      [12, 64],
    ] as const)
      assert.equal(readDnskey(apex, Uint8Array.of(1, 1, 3, algorithm, ...new Uint8Array(bytes))), undefined)
  })

  test('RSASHA1 keys only validate', () => {
    const secret = privateKeyBytes(generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey)
    assert.throws(
      () => signingKey(apex, true, algorithms.RSASHA1, secret),
      error => isFault(error, 'config/invalid') && /RFC 9905/.test(error.message),
    )
    assert.equal(Object.values(algorithms).filter(canSign).map(algorithmText).includes('RSASHA1'), false)
  })

  test('an RSA key survives its file, with and without encryption', () => {
    const secret = privateKeyBytes(generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey)
    const { bytes } = signingKey(apex, true, algorithms.RSASHA256, secret)
    const read = parsePrivateFile(privateFile(algorithms.RSASHA256, secret), 'f')
    assert(read.secret instanceof Uint8Array)
    const key = signingKey(apex, true, algorithms.RSASHA256, read.secret)
    assert.deepEqual(dnskeyBytes(key).subarray(4), bytes)
    const random = { salt: new Uint8Array(32), nonce: new Uint8Array(12) }
    const sealed = parsePrivateFile(sealedFile(algorithms.RSASHA256, secret, 'correct horse', random, 4), 'f')
    assert(typeof sealed.secret === 'function')
    assert.deepEqual(Buffer.from(sealed.secret('correct horse')), Buffer.from(secret))
  })
})

test('data that a short RSA key has signed does not pass as the signature of a longer key', () => {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 1024 })
  const own = signingKey(apex, true, algorithms.RSASHA256, privateKeyBytes(privateKey))
  const other = { ...own, bytes: Uint8Array.of(3, 1, 0, 1, ...new Uint8Array(384).fill(0xff)) }
  const forged = Buffer.from('forged records')
  const padding = new Uint8Array(384 - 128 - own.bytes.length)
  const data = Buffer.concat([padding, other.bytes, forged])
  const signature = own.sign(data)
  assert.ok(verifyWithKey(own, data, signature))
  assert.ok(!verifyWithKey(other, forged, Buffer.concat([signature, own.bytes, padding])))
})

test('an ECDSA signature keeps its length when a number is short or has its top bit', () => {
  for (const [algorithm, bytes] of [
    [13, 32],
    [14, 48],
  ] as const) {
    const numbers = [0, 1, 2].flatMap(zeros =>
      [0x7f, 0x80].map(rest => Buffer.alloc(bytes, rest).fill(0, 0, zeros)),
    )
    for (const signature of numbers.flatMap(first => numbers.map(second => Buffer.concat([first, second]))))
      assert.deepEqual(dnssecSignature(algorithm, openSslSignature(algorithm, signature)), signature)
  }
})
