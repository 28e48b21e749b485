// The format of the private files of a site: the code of its functions, the files that functions guard, and on an open
// network also the files that rules protect, and rule files that name an origin (edge/sites/encrypted-rules.ts).
//
//   _private/index   the paths, keys and sizes of these files as JSON, encrypted with the key of the version
//   _private/xx/…    one file each, encrypted with a key of its own; its name is a hash of that key
//
// The cipher is AES-256-CTR, so a range needs only its own bytes. It needs no tag, because the hash of each block is
// verified, and no IV, because no key encrypts two contents. docs/design/publishing.md has the reasons.

import { type Cipheriv, createCipheriv, hash } from 'node:crypto'
import * as v from 'valibot'
import { fromUtf8 } from '../base/bytes.ts'
import { type Infer, parseJson } from '../base/schema.ts'

export const privateFolder = '_private'
export const privateIndexFile = `${privateFolder}/index`
/** Enough for about 100,000 files. */
export const privateIndexBytesMax = 16 * 1024 * 1024
/** Purpose under which a version's key is sealed for an edge (overlay/io/sealed-box.ts). */
export const codeKeyPurpose = 'code key'
export const codeKeyBytes = 32

const entries = v.array(
  v.object({
    path: v.string(),
    key: v.pipe(v.string(), v.regex(/^[\w-]{43}$/)),
    sizeBytes: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
  }),
)
const index = v.object({
  version: v.literal(1),
  code: entries,
  guarded: entries,
  protected: v.optional(entries),
})

export type PrivateIndex = Infer<typeof index>
export type PrivateEntry = PrivateIndex['code'][number]

/** Derives a public id that identifies a version's key without revealing it. */
export const keyIdOf = (key: Uint8Array): string => hash('sha256', key).slice(0, 32)

export const privatePathOfId = (id: string): string => `${privateFolder}/${id.slice(0, 2)}/${id.slice(2)}`
export const privatePathOf = (key: Uint8Array): string => privatePathOfId(keyIdOf(key))

/** Returns a cipher whose `update` both encrypts and decrypts a file from `offset` on. */
export function cipherAt(key: Uint8Array, offset = 0): Cipheriv {
  const counter = Buffer.alloc(16)
  counter.writeBigUInt64BE(BigInt(Math.floor(offset / 16)), 8)
  const cipher = createCipheriv('aes-256-ctr', key, counter)
  cipher.update(Buffer.alloc(offset % 16))
  return cipher
}

/** Fault config/invalid. */
export function openIndex(encrypted: Uint8Array, key: Uint8Array): PrivateIndex {
  return parseJson(index, fromUtf8(cipherAt(key).update(encrypted)) ?? '', 'config/invalid', privateIndexFile)
}
