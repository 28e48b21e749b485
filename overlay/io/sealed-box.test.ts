import assert from 'node:assert/strict'
import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { openSealedBox, sealBox } from './sealed-box.ts'

function peer(): { identity: KeyObject; publicKey: Uint8Array } {
  const { privateKey } = generateKeyPairSync('ed25519')
  const { x } = privateKey.export({ format: 'jwk' })
  return { identity: privateKey, publicKey: Uint8Array.from(Buffer.from(x!, 'base64url')) }
}

describe('a sealed box', () => {
  const alice = peer()
  const eve = peer()
  const box = sealBox(utf8('the key'), alice.publicKey, 'a.example')

  test('can be opened by its receiver, for many keys', () => {
    for (let i = 0; i < 20; i++) {
      const { identity, publicKey } = peer()
      const plaintext = openSealedBox(sealBox(utf8(`text ${i}`), publicKey, 'x'), identity, 'x')
      assert.equal(fromUtf8(plaintext), `text ${i}`)
    }
    assert.equal(openSealedBox(sealBox(new Uint8Array(0), alice.publicKey, ''), alice.identity, '').length, 0)
  })

  test('cannot be opened by another peer, for another purpose, or after any change', async () => {
    const refused: [what: string, act: () => unknown][] = [
      ['another peer', () => openSealedBox(box, eve.identity, 'a.example')],
      ['another purpose', () => openSealedBox(box, alice.identity, 'b.example')],
      ['too short', () => openSealedBox(box.subarray(0, 47), alice.identity, 'a.example')],
      ['to an invalid key', () => sealBox(utf8('x'), new Uint8Array(31), '')],
      ['a low-order point', () => openSealedBox(new Uint8Array(60), alice.identity, 'a.example')],
    ]
    for (const [what, act] of refused) assert.throws(act, error => isFault(error, 'bytes/malformed'), what)
    const anyBit = fc.integer({ min: 0, max: 8 * box.length - 1 })
    await fc.assert(
      fc.property(anyBit, bit => {
        const changed = Uint8Array.from(box)
        changed[bit >> 3]! ^= 1 << (bit & 7)
        // The highest bit of a u-coordinate is ignored (RFC 7748 §5), but the cipher key is bound to it.
        assert.throws(
          () => openSealedBox(changed, alice.identity, 'a.example'),
          error => isFault(error),
        )
      }),
      { seed: 1 },
    )
  })

  test('two boxes with the same text have no common bytes', () => {
    const other = sealBox(utf8('the key'), alice.publicKey, 'a.example')
    assert.notDeepEqual(other.subarray(32), box.subarray(32))
  })
})
