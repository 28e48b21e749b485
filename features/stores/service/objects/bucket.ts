// One bucket of a site. The bytes of an object are stored first, and one step in the index then makes it visible.

import { createHash } from 'node:crypto'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../../../base/fault.ts'
import { inSlice } from '../../../../base/io/yield.ts'
import type { ByteRange } from '../../../../edge/semantics/parse-range.ts'
import type { InternalKeys } from '../internal-stores.ts'
import { type Conditions, holds } from './conditions.ts'
import {
  BucketFault,
  digestNames,
  entryOf,
  type Metadata,
  objectKey,
  objectPrefix,
  type Part,
  readEntry,
  replaceEntries,
  type StoredObject,
  type Upload,
  uploadPrefix,
} from './object-records.ts'

/** The objects of one site, or of its previews. Faults: net/unreachable, store/full, content/*. */
export interface ObjectSpace {
  readonly keys: InternalKeys
  /** Resolves when the part would survive the loss of an edge. The index must name it within `namingMsMax`. */
  write(content: Content): Promise<Part>
  read(part: Part, range: ByteRange, signal: AbortSignal): AsyncIterable<Uint8Array>
  /** Call after each change of the index. */
  changed(): void
  /** Returns an unguessable id. */
  newId(): string
  date(): number
  /** Returns monotonic time. */
  now(): number
}

export interface Content {
  readonly size: number
  readonly chunks: AsyncIterable<Uint8Array>
}

type Digests = { readonly [Name in (typeof digestNames)[number]]?: string | undefined }

export interface Listing {
  readonly objects: readonly (StoredObject & { readonly name: string })[]
  readonly delimitedPrefixes: readonly string[]
  /** Key after which an incomplete listing continues. */
  readonly next: string | undefined
}

export const namingMsMax = 60_000
const keyBytesMax = 1024
const metadataBytesMax = 8192
const partBytesMin = 5 * 1024 * 1024
/** The record of an upload is written again with each part. */
const partsMax = 2000
const deletedAtOnce = 50
const pageKeys = 200
/** Sorts after all other characters. */
const lastCharacter = '\u{10ffff}'

const listedBucketsMax = 100

/** Reads one key of each bucket. Faults of the space. */
export async function bucketNames({ keys }: Pick<ObjectSpace, 'keys'>): Promise<string[]> {
  const names: string[] = []
  for (let after = objectPrefix; names.length < listedBucketsMax;) {
    const [first] = (await keys.entries({ prefix: objectPrefix, after, countMax: 1 })).entries
    if (first === undefined) break
    names.push(first.key.split('/')[1]!)
    // "0" follows the slash.
    after = `${objectPrefix}${names.at(-1)}0`
  }
  return names
}

/** The methods throw BucketFaults, and the Faults of the space. */
export class Bucket {
  readonly #space: ObjectSpace
  readonly #name: string
  readonly #serialise = createKeyedMutex()

  constructor(space: ObjectSpace, name: string) {
    this.#space = space
    this.#name = name
  }

  async head(key: string): Promise<StoredObject | undefined> {
    return (await this.#entry(key)).value
  }

  async *read(
    { parts }: StoredObject,
    { start, end }: ByteRange,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    let offset = 0
    for (const part of parts) {
      const range = { start: Math.max(0, start - offset), end: Math.min(part.size, end - offset) }
      if (range.start < range.end) yield* this.#space.read(part, range, signal)
      offset += part.size
    }
  }

  /** Returns undefined if the conditions do not hold. The digests are hexadecimal. */
  async put(
    key: string,
    content: Content,
    options: Metadata & Digests & { readonly onlyIf?: Conditions | undefined },
  ): Promise<StoredObject | undefined> {
    const { onlyIf } = options
    const metadata = checkedMetadata(key, options)
    if (onlyIf !== undefined && !holds(onlyIf, await this.head(key))) return undefined
    const { part, checksums } = await this.#write(content, options)
    const { result } = await this.#change(key, async () => {
      const entry = await this.#entry(key)
      if (!holds(onlyIf, entry.value)) return { result: undefined }
      const result = this.#objectOf([part], checksums[0]!, { ...metadata, checksums })
      return (await replaceEntries(this.#space.keys, [[entry, result]])) && { result }
    })
    return result
  }

  async delete(keys: readonly string[]): Promise<void> {
    const all = [...new Set(keys.map(checkedKey))]
    for (let i = 0; i < all.length; i += deletedAtOnce)
      await this.#change(all[i]!, async () => {
        const entries = await Promise.all(all.slice(i, i + deletedAtOnce).map(key => this.#entry(key)))
        return replaceEntries(
          this.#space.keys,
          entries.map(entry => [entry, undefined]),
        )
      })
  }

  async list(range: {
    prefix: string
    after: string
    delimiter: string
    countMax: number
  }): Promise<Listing> {
    const { delimiter, countMax } = range
    if (countMax < 1 || countMax > 1000) throw new BucketFault(10022, 'A listing must have 1 to 1000 keys.')
    const base = objectKey(this.#name, '')
    const prefix = base + checkedKey(range.prefix)
    const objects: Listing['objects'][number][] = []
    const delimitedPrefixes: string[] = []
    // Leaves room for the last character of a cursor.
    let last = range.after.slice(0, keyBytesMax + lastCharacter.length)
    for (let after: string | undefined = base + last; after !== undefined;) {
      const page = await this.#space.keys.entries({
        prefix,
        after,
        countMax: Math.min(pageKeys, countMax + 1),
      })
      await inSlice()
      for (const { key, value } of page.entries) {
        const name = key.slice(base.length)
        const at = delimiter === '' ? -1 : name.indexOf(delimiter, range.prefix.length)
        const folder = at < 0 ? undefined : name.slice(0, at + delimiter.length)
        if (folder !== undefined && folder === delimitedPrefixes.at(-1)) continue
        if (objects.length + delimitedPrefixes.length === countMax)
          return { objects, delimitedPrefixes, next: last }
        if (folder === undefined) objects.push({ ...entryOf<StoredObject>(key, value).value!, name })
        else delimitedPrefixes.push(folder)
        last = folder === undefined ? name : folder + lastCharacter
      }
      const skipped = base + last
      after =
        page.next && (Buffer.compare(Buffer.from(skipped), Buffer.from(page.next)) > 0 ? skipped : page.next)
    }
    return { objects, delimitedPrefixes, next: undefined }
  }

  /** Returns the id of the upload. */
  async beginUpload(key: string, options: Metadata): Promise<string> {
    const id = this.#space.newId()
    const upload = {
      ...checkedMetadata(key, options),
      bucket: this.#name,
      key,
      startedAt: this.#space.date(),
    }
    const entry = entryOf(uploadPrefix + id, undefined)
    await this.#change(id, () => replaceEntries(this.#space.keys, [[entry, { ...upload, parts: [] }]]))
    return id
  }

  /** Returns the tag of the part. */
  async uploadPart(key: string, id: string, number: number, content: Content): Promise<string> {
    await this.#upload(key, id)
    const { part, checksums } = await this.#write(content, {})
    const added = { ...part, number, md5: checksums[0]!, etag: this.#space.newId() }
    await this.#change(id, async () => {
      const { entry, upload } = await this.#upload(key, id)
      const parts = [...upload.parts.filter(one => one.number !== number), added]
      if (parts.length > partsMax)
        throw new BucketFault(10048, `An upload can have at most ${partsMax} parts.`)
      return replaceEntries(this.#space.keys, [[entry, { ...upload, parts }]])
    })
    return added.etag
  }

  completeUpload(
    key: string,
    id: string,
    chosen: readonly { part: number; etag: string }[],
  ): Promise<StoredObject> {
    return this.#change(id, async () => {
      const [{ entry, upload }, replaced] = await Promise.all([this.#upload(key, id), this.#entry(key)])
      const parts = checkedParts(upload, chosen)
      const etag = createHash('md5').update(parts.map(({ md5 }) => md5).join(''), 'hex')
      const metadata = { ...checkedMetadata(key, upload), checksums: {} }
      const object = this.#objectOf(parts, `${etag.digest('hex')}-${parts.length}`, metadata)
      const isDone = await replaceEntries(this.#space.keys, [
        [entry, undefined],
        [replaced, object],
      ])
      return isDone && object
    })
  }

  /** Does nothing if the upload has already ended. */
  async abortUpload(key: string, id: string): Promise<void> {
    await this.#change(id, async () => {
      const found = await this.#findUpload(key, id)
      return found === undefined || replaceEntries(this.#space.keys, [[found.entry, undefined]])
    })
  }

  #entry(key: string) {
    return readEntry<StoredObject>(this.#space.keys, objectKey(this.#name, checkedKey(key)))
  }

  async #findUpload(key: string, id: string) {
    const entry = await readEntry<Upload>(this.#space.keys, uploadPrefix + id.slice(0, 100))
    const upload = entry.value
    return upload?.bucket === this.#name && upload.key === key ? { entry, upload } : undefined
  }

  async #upload(key: string, id: string) {
    const found = await this.#findUpload(key, id)
    if (found === undefined) throw new BucketFault(10024, 'The multipart upload does not exist.')
    return found
  }

  #objectOf(
    all: readonly Part[],
    etag: string,
    more: Metadata & Pick<StoredObject, 'checksums'>,
  ): StoredObject {
    const parts = all.map(({ root, key, size }) => ({ root, key, size }))
    const size = parts.reduce((sum, part) => sum + part.size, 0)
    return { ...more, version: this.#space.newId(), size, etag, uploaded: this.#space.date(), parts }
  }

  /** A wrong digest ends the stream with an error, so that no other edge gets the part. */
  async #write({ size, chunks }: Content, expected: Digests) {
    const checksums: Record<number, string> = {}
    const names = digestNames.filter(name => name === 'md5' || expected[name] !== undefined)
    async function* hashed(): AsyncGenerator<Uint8Array> {
      const hashes = names.map(name => createHash(name))
      for await (const chunk of chunks) {
        await inSlice()
        for (const hash of hashes) hash.update(chunk)
        yield chunk
      }
      for (const [i, name] of names.entries()) {
        const digest = hashes[i]!.digest('hex')
        if (digest !== (expected[name]?.toLowerCase() ?? digest))
          throw new BucketFault(
            10037,
            `The content has the ${name} checksum ${digest}, not ${expected[name]}.`,
          )
        checksums[digestNames.indexOf(name)] = digest
      }
    }
    return { part: await this.#space.write({ size, chunks: hashed() }), checksums }
  }

  /** Repeats `attempt` while it returns false, because another edge was faster. */
  #change<Result>(id: string, attempt: () => Promise<Result | false>): Promise<Result> {
    const endsAt = this.#space.now() + namingMsMax
    return this.#serialise(id, async () => {
      while (this.#space.now() < endsAt) {
        const result = await attempt().finally(this.#space.changed)
        if (result !== false) return result
      }
      throw new Fault('net/limited', 'too many requests change this object at once')
    })
  }
}

function checkedKey(key: string): string {
  if (Buffer.byteLength(key) <= keyBytesMax) return key
  throw new BucketFault(10020, `The name of an object can have at most ${keyBytesMax} bytes.`)
}

function checkedMetadata(key: string, { httpFields = {}, customFields = [] }: Metadata): Metadata {
  checkedKey(key)
  const texts = [customFields.flatMap(({ k, v }) => [k, v]), Object.values(httpFields)]
  if (texts.every(list => Buffer.byteLength(list.join('')) <= metadataBytesMax))
    return { httpFields, customFields }
  throw new BucketFault(10012, `The metadata of an object can have at most ${metadataBytesMax} bytes.`)
}

function checkedParts(upload: Upload, chosen: readonly { part: number; etag: string }[]): Upload['parts'] {
  const byNumber = new Map(upload.parts.map(part => [part.number, part]))
  const parts = chosen
    .toSorted((a, b) => a.part - b.part)
    .map(({ part: number, etag }) => {
      const part = byNumber.get(number)
      byNumber.delete(number)
      if (part?.etag !== etag)
        throw new BucketFault(10025, `The upload has no part ${number} with this etag.`)
      return part
    })
  const others = parts.slice(0, -1)
  if (others.some(({ size }) => size < partBytesMin))
    throw new BucketFault(10011, `Each part but the last must have at least ${partBytesMin} bytes.`)
  if (others.some(({ size }) => size !== parts[0]!.size || size < parts.at(-1)!.size))
    throw new BucketFault(10048, 'All parts must have the same size, and only the last one may be smaller.')
  return parts
}
