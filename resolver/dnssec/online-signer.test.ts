import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import { types } from '../wire/codes.ts'
import { childOf, compareNames, type Name, nameText, parseName, rootName } from '../wire/name.ts'
import { bitmapTypes } from '../wire/nsec-bitmap.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { Rrset } from '../zone/rrset.ts'
import { dataOf, nameBytes } from './canonical-form.ts'
import { signingKey } from './dnskey.ts'
import { createOnlineSigner, defaultOnlineOptions, nameAfter, negativeTtlS } from './online-signer.ts'
import { readSignature, verifySignature } from './rrsig.ts'

const zone = parseName('example.com')
const key = signingKey(zone, true, 13, new Uint8Array(32).fill(3))
const nowS = 1_800_000_000
const address = (name: string, last: number, ttlS = 30): Rrset => ({
  name: parseName(name),
  type: types.A,
  ttlS,
  data: [dataOf(types.A, Uint8Array.of(192, 0, 2, last))],
  signatures: [],
})
const signer = (cacheMax = 100) => createOnlineSigner({ ...defaultOnlineOptions, keys: [key], cacheMax })

describe('online signing', () => {
  test('a set is signed again with a third of the lifetime left', () => {
    const online = signer()
    const first = online.sign(address('a.example.com', 1), nowS)
    assert.equal(verifySignature(first, first.signatures[0]!, key, nowS), 'valid')
    assert.equal(online.sign(address('a.example.com', 1), nowS + 4 * 86_400), first)
    const later = online.sign(address('a.example.com', 1), nowS + 5 * 86_400)
    assert.notEqual(later, first)
    // A cached set stays valid until its TTL ends, even if it was cached at the last moment.
    assert.equal(verifySignature(first, first.signatures[0]!, key, nowS + 5 * 86_400 + 30), 'valid')
    assert.deepEqual(online.counts, { signed: 2, kept: 1 })
  })

  test('other data, TTL or case need another signature, and so does a clock that went back', () => {
    const online = signer()
    for (const set of [
      address('a.example.com', 1),
      address('a.example.com', 2),
      address('A.example.com', 1),
      address('a.example.com', 1, 60),
    ]) {
      const signed = online.sign(set, nowS)
      assert.equal(verifySignature(signed, signed.signatures[0]!, key, nowS), 'valid')
      assert.equal(readSignature(signed.signatures[0]!).originalTtlS, set.ttlS)
    }
    assert.equal(online.counts.signed, 4)
    const back = online.sign(address('a.example.com', 1), nowS - 10 * 86_400)
    assert.equal(verifySignature(back, back.signatures[0]!, key, nowS - 10 * 86_400), 'valid')
  })

  test('a signature from a clock that was a day ahead is replaced', () => {
    const online = signer()
    online.sign(address('a.example.com', 1), nowS + 86_400)
    const set = online.sign(address('a.example.com', 1), nowS)
    assert.equal(verifySignature(set, set.signatures[0]!, key, nowS), 'valid')
  })

  test('the cache is bounded and keeps signatures in use', () => {
    const online = signer(10)
    for (let i = 0; i < 50; i++) {
      online.sign(address('hot.example.com', 1), nowS)
      online.sign(address(`n${i}.example.com`, 1), nowS)
    }
    assert.deepEqual(online.counts, { signed: 51, kept: 10 })
  })

  test('RFC 9824: records for compact denial', () => {
    const online = signer()
    const rows: [name: string, present: readonly number[] | 'none', bitmap: number[]][] = [
      ['nonexistent.example.com', 'none', [types.RRSIG, types.NSEC, types.NXNAME]],
      ['a.example.com', [types.A, types.TXT], [types.A, types.TXT, types.RRSIG, types.NSEC]],
      ['ent.example.com', [], [types.RRSIG, types.NSEC]],
      ['sub.example.com', [types.NS], [types.NS, types.RRSIG, types.NSEC]],
    ]
    for (const [name, present, bitmap] of rows) {
      const nsec = online.deny({ name: parseName(name), present, ttlS: 300 }, nowS)
      assert.equal(verifySignature(nsec, nsec.signatures[0]!, key, nowS), 'valid')
      const octets = dataOctets(nsec.data[0]!)
      const next = nameBytes(parseName(`\\000.${name}`))
      assert.deepEqual(octets.subarray(0, next.length), new Uint8Array(next))
      assert.deepEqual(bitmapTypes(octets.subarray(next.length)), bitmap)
      assert.equal(nsec.ttlS, 300)
    }
  })

  test('the SOA and its signature have the TTL of the denial', () => {
    const numbers = new Uint8Array(20)
    numbers[18] = 1 // 256 seconds
    const rdata = Buffer.concat([nameBytes(zone), nameBytes(zone), numbers])
    const soa: Rrset = {
      ...address('example.com', 1, 3600),
      type: types.SOA,
      data: [dataOf(types.SOA, rdata)],
    }
    assert.equal(negativeTtlS(soa), 256)
    const signed = signer().sign({ ...soa, ttlS: negativeTtlS(soa) }, nowS)
    assert.equal(signed.ttlS, 256)
    assert.equal(readSignature(signed.signatures[0]!).originalTtlS, 256)
    assert.equal(verifySignature(signed, signed.signatures[0]!, key, nowS), 'valid')
  })

  test('nameAfter returns the direct successor, also for the longest names', async () => {
    const labels = fc.array(
      fc.string({
        unit: fc.integer({ min: 0, max: 255 }).map(n => String.fromCharCode(n)),
        minLength: 1,
        maxLength: 63,
      }),
      { minLength: 1, maxLength: 5 },
    )
    await fc.assert(
      fc.property(labels, labels => {
        let name = rootName
        for (const label of labels) if (name.length + label.length < 254) name = childOf(label, name)
        const after = nameAfter(name)
        assert(after.length <= 254)
        assert(compareNames(name, after) < 0 || after.length < name.length, nameText(name))
      }),
      { seed: 1 },
    )
    const longest = (last: string): Name =>
      parseName(['a'.repeat(63), 'b'.repeat(63), 'c'.repeat(63), last].reverse().join('.'))
    assert.equal(nameText(nameAfter(longest('d'.repeat(61)))).split('.')[0], `${'d'.repeat(60)}e`)
    assert.equal(nameText(nameAfter(longest('d'.repeat(60)))).split('.')[0], `${'d'.repeat(60)}\\000`)
    assert(compareNames(longest(`${'d'.repeat(60)}Z`), nameAfter(longest(`${'d'.repeat(60)}Z`))) < 0)
  })
})
