// What the index of a site's objects contains. It is an internal store (features/stores/service/internal-stores.ts).
//
//   o/<bucket>/<key>   an object
//   u/<id>             a multipart upload
//   p/<root>           the size of a part that one of these names; it changes in the same step as they do

import { utf8 } from '../../../../base/bytes.ts'
import { Fault } from '../../../../base/fault.ts'
import type { InternalKeys } from '../internal-stores.ts'

/** A UnixFS file encrypted with its own key (content/private-files.ts). */
export interface Part {
  readonly root: string
  readonly key: string
  readonly size: number
}

/** Object metadata, with the field names of workerd's protocol. */
export interface Metadata {
  readonly httpFields?: Readonly<Record<string, string | number | undefined>> | undefined
  readonly customFields?: readonly { readonly k: string; readonly v: string }[] | undefined
}

export interface StoredObject extends Metadata {
  readonly version: string
  readonly size: number
  readonly etag: string
  /** Unix time in ms. */
  readonly uploaded: number
  /** Maps the positions in `digestNames` to hexadecimal digests. */
  readonly checksums: Readonly<Record<number, string>>
  readonly parts: readonly Part[]
}

export interface Upload extends Metadata {
  readonly bucket: string
  readonly key: string
  readonly startedAt: number
  readonly parts: readonly (Part & { readonly number: number; readonly md5: string; readonly etag: string })[]
}

export const digestNames = ['md5', 'sha1', 'sha256', 'sha384', 'sha512'] as const
export const uploadPrefix = 'u/'
export const partPrefix = 'p/'
export const objectPrefix = 'o/'
export const objectKey = (bucket: string, key: string): string => `${objectPrefix}${bucket}/${key}`

/** A Fault with one of Cloudflare's error codes, which programs look for in messages. */
export class BucketFault extends Fault {
  readonly number: number

  constructor(number: number, what: string) {
    super('input/invalid', what)
    this.number = number
  }
}

type WithParts = { readonly parts: readonly Part[] }

export interface Entry<Value extends WithParts> {
  readonly key: string
  readonly bytes: Uint8Array | undefined
  readonly value: Value | undefined
}

export function entryOf<Value extends WithParts>(key: string, bytes: Uint8Array | undefined): Entry<Value> {
  return { key, bytes, value: bytes && JSON.parse(Buffer.from(bytes).toString()) }
}

export async function readEntry<Value extends WithParts>(
  keys: InternalKeys,
  key: string,
): Promise<Entry<Value>> {
  return entryOf(key, (await keys.get(key))?.value)
}

/** Replaces or deletes entries in one step. Returns false if one has changed since it was read. */
export function replaceEntries(
  keys: InternalKeys,
  replacements: readonly (readonly [Entry<WithParts>, WithParts | undefined])[],
): Promise<boolean> {
  const sizesIn = (values: readonly (WithParts | undefined)[]): Map<string, number> =>
    new Map(values.flatMap(value => value?.parts ?? []).map(({ root, size }) => [root, size]))
  const before = sizesIn(replacements.map(([{ value }]) => value))
  const after = sizesIn(replacements.map(([, value]) => value))
  return keys.change({
    expected: replacements.map(([{ key, bytes }]) => ({ key, value: bytes })),
    changes: [
      ...replacements.map(([{ key }, value]) => ({ key, value: value && utf8(JSON.stringify(value)) })),
      ...[...before.keys()].filter(root => !after.has(root)).map(root => ({ key: partPrefix + root })),
      ...[...after]
        .filter(([root]) => !before.has(root))
        .map(([root, size]) => ({ key: partPrefix + root, value: utf8(`${size}`) })),
    ],
  })
}
