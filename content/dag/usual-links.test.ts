import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as dagPb from '@ipld/dag-pb'
import { concatBytes, utf8 } from '../../base/bytes.ts'
import { cidOf, dagPbCodec, parseCid, rawCodec } from './cid.ts'
import { decodeNode, type Link } from './decode-node.ts'
import { encodeDagPb } from './encode-node.ts'
import { usualLinks } from './usual-links.ts'

const directory = new Uint8Array([8, 1])
const cids = [cidOf(rawCodec, utf8('a')), cidOf(dagPbCodec, utf8('b'))]
const names = ['', 'a', 'b.html', '日本語.txt', '\ufeffa', 'n'.repeat(70)]
const sizes = [0, 127, 128, 2 ** 31, 2 ** 32 + 5, 2 ** 49 - 1]
const links = names.map((name, i) => ({ name, cid: cids[i % 2]!, totalBytes: sizes[i]! }))

const described = (links: readonly Link[]) => links.map(link => [link.name, `${link.cid}`, link.totalBytes])
const byLibrary = (bytes: Uint8Array) =>
  dagPb.decode(bytes).Links.map(({ Name = '', Hash, Tsize = 0 }) => [Name, `${Hash}`, Tsize])

test('usual links are those of the library, whichever byte is changed or wherever the node is cut', () => {
  const node = encodeDagPb(directory, links)
  assert.equal(usualLinks(node).links.length, links.length)
  for (const [at, byte] of node.entries()) {
    const values = [0, 0x12, 0x18, 0x7f, 0xff, byte - 1, byte + 1, byte ^ 0x80]
    for (const bytes of [node.subarray(0, at), ...values.map(value => node.with(at, value))]) {
      const usual = usualLinks(bytes)
      assert.deepEqual(described(usual.links), byLibrary(bytes.subarray(0, usual.end)), `byte ${at}`)
    }
  }
})

test('a node may mix usual links with others', () => {
  const others = [
    { ...links[1]!, name: 'n'.repeat(200) },
    { ...links[1]!, totalBytes: Number.MAX_SAFE_INTEGER },
    { ...links[1]!, cid: parseCid('bafkqabtimvwgy3yk') },
  ]
  for (const other of others) {
    for (const at of [0, 3, links.length]) {
      const bytes = encodeDagPb(directory, links.toSpliced(at, 0, other))
      assert.deepEqual(described(decodeNode(cids[1]!, bytes).links), byLibrary(bytes))
    }
  }
})

test('data between usual links is refused', () => {
  const node = encodeDagPb(directory, links)
  const bytes = concatBytes([node, node.subarray(0, usualLinks(node).end)])
  assert.throws(() => decodeNode(cids[1]!, bytes), { code: 'bytes/malformed' })
})
