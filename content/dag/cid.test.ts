import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { CID } from 'multiformats/cid'
import * as digest from 'multiformats/hashes/digest'
import { fromHex, toHex, utf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import {
  cidOf,
  dagPbCodec,
  decodeCid,
  decodeContenthash,
  encodeContenthash,
  formatCid,
  inlineBytes,
  parseCid,
  rawCodec,
  verifies,
} from './cid.ts'

const hello = 'bafkreifzjut3te2nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e'

describe('identifiers', () => {
  test('known encodings become version 1 in base32', () => {
    const rows: [text: string, canonical: string][] = [
      [hello, hello],
      [
        'QmT78zSuBmuS4z925WZfrqQ1qHaJ56DQaTfyMUF7F8ff5o',
        'bafybeicg2rebjoofv4kbyovkw7af3rpiitvnl6i7ckcywaq6xjcxnc2mby',
      ],
      [CID.parse(hello).toV1().toString(), hello],
    ]
    for (const [text, canonical] of rows) assert.equal(formatCid(parseCid(text)), canonical, text)
  })

  test('raw "hello world" has its well-known CID', () => {
    const cid = cidOf(rawCodec, utf8('hello world'))
    assert.equal(formatCid(cid), hello)
    assert.equal(verifies(cid, utf8('hello world')), true)
    assert.equal(verifies(cid, utf8('hello worle')), false)
    assert.equal(verifies(cid, utf8('')), false)
  })

  test('an identity CID carries its bytes', () => {
    const cid = parseCid(CID.createV1(rawCodec, digest.create(0, utf8('tiny'))).toString())
    assert.deepEqual(inlineBytes(cid), utf8('tiny'))
    assert.equal(verifies(cid, utf8('tiny')), true)
    assert.equal(verifies(cid, utf8('tint')), false)
    assert.equal(inlineBytes(parseCid(hello)), undefined)
  })

  test('the usual spelling is read as the library reads it, and no similar text is', () => {
    const cids = Array.from({ length: 50 }, (_, i) => cidOf(i % 2 ? rawCodec : dagPbCodec, utf8(`${i}`)))
    for (const cid of cids) {
      const text = cid.toString()
      const parsed = parseCid(text)
      assert.deepEqual(parsed, CID.parse(text))
      assert.ok(parsed.equals(cid))
      assert.equal(formatCid(parsed), text)
    }
    // Other bits behind the last byte, another length of the hash, and a character that base32 lacks.
    for (const text of [`${hello.slice(0, -1)}f`, `bafkreiz${hello.slice(8)}`, `${hello.slice(0, -1)}1`]) {
      const expected = ((): string | undefined => {
        try {
          return CID.parse(text).toString()
        } catch {
          return undefined
        }
      })()
      if (expected === undefined) assert.throws(() => parseCid(text), isFault)
      else assert.equal(formatCid(parseCid(text)), expected)
    }
  })

  test('CIDs that an edge cannot verify are rejected', () => {
    const hash32 = new Uint8Array(32)
    const rows: [name: string, make: () => unknown, code: string][] = [
      ['empty', () => parseCid(''), 'bytes/malformed'],
      ['a word', () => parseCid('hello'), 'bytes/malformed'],
      ['too long', () => parseCid(`b${'a'.repeat(300)}`), 'bytes/malformed'],
      ['cut', () => parseCid(hello.slice(0, -3)), 'bytes/malformed'],
      ['cut v0', () => parseCid('QmT78zSuBmuS4z925WZfrqQ1qHaJ56DQaTfyMUF7F8ff5'), 'bytes/malformed'],
      [
        'dag-cbor',
        () => decodeCid(CID.createV1(0x71, digest.create(0x12, hash32)).bytes),
        'content/unsupported',
      ],
      [
        'sha1',
        () => decodeCid(CID.createV1(0x55, digest.create(0x11, new Uint8Array(20))).bytes),
        'content/unsupported',
      ],
      [
        'short sha2-256',
        () => decodeCid(CID.createV1(0x55, digest.create(0x12, new Uint8Array(20))).bytes),
        'content/unsupported',
      ],
      [
        'identity of 129',
        () => decodeCid(CID.createV1(0x55, digest.create(0, new Uint8Array(129))).bytes),
        'bytes/malformed',
      ],
      ['bytes behind', () => decodeCid(Uint8Array.from([...parseCid(hello).bytes, 0])), 'bytes/malformed'],
      ['no bytes', () => decodeCid(new Uint8Array(0)), 'bytes/malformed'],
    ]
    for (const [name, make, code] of rows) {
      assert.throws(make, (error: unknown) => isFault(error) && error.code === code, name)
    }
  })
})

describe('contenthash (EIP-1577)', () => {
  /** The example of the EIP, its root as version 1. */
  const example = 'e3010170122029f2d17be6139079dc48696d1f582a8530eb9805b561eda517e22a892c7e3f1f'

  test('the example of the EIP', () => {
    const cid = decodeContenthash(fromHex(example)!)
    assert.equal(cid.code, dagPbCodec)
    assert.equal(formatCid(cid), formatCid(parseCid('QmRAQB6YaCyidP37UdDnjFY5vQuiBrcqdyoW1CuDgwxkD4')))
    assert.equal(toHex(encodeContenthash(cid)), example)
  })

  test('a root of version 0 is written as version 1', () => {
    const old = CID.parse('QmRAQB6YaCyidP37UdDnjFY5vQuiBrcqdyoW1CuDgwxkD4')
    assert.equal(toHex(encodeContenthash(old)), example)
  })

  test('other values are rejected', () => {
    const rows: [hex: string, code: string][] = [
      ['', 'bytes/malformed'],
      ['e3', 'bytes/malformed'],
      ['e301', 'bytes/malformed'],
      [`e501${example.slice(4)}`, 'content/unsupported'],
      [`${example}00`, 'bytes/malformed'],
      [example.slice(0, -2), 'bytes/malformed'],
      [
        'e40101fa011b20d1de9994b4d039f6548d191eb26786769f580809256b4685ef316805265ea162',
        'content/unsupported',
      ],
    ]
    for (const [hex, code] of rows) {
      assert.throws(
        () => decodeContenthash(fromHex(hex)!),
        (e: unknown) => isFault(e) && e.code === code,
        hex,
      )
    }
  })
})
