// A large file of an origin that is cached in slices, as one request sees it.
//
// Each slice is an entry of the store like any response, so it is coalesced, revalidated and evicted by itself. It has
// the status 200, and keeps the Content-Range with which it arrived. Slices are joined only if they have the same
// strong validator and total size. If the file changes during a response, that response is cut.

import { Fault } from '../../base/fault.ts'
import type { BodyPart } from '../../base/file-part.ts'
import { chunksOf, discard, exactly } from '../semantics/body.ts'
import {
  type Body,
  emptyResponse,
  type Field,
  fieldValue,
  type IngressRequest,
  type IngressResponse,
  isNamed,
} from '../semantics/message.ts'
import { type ByteRange, formatRange } from '../semantics/parse-range.ts'
import { useOf } from './fresh-or-stale.ts'
import { contentRangeOf } from './partial-responses.ts'
import type { FetchFromOrigin, Outcome, RequestCoalescer } from './request-coalescing.ts'
import type { CacheOutcome } from './response-from-cache.ts'
import { type Store, sliceKey } from './response-store.ts'
import type { Head, Readable, Stored } from './stored-response.ts'

export interface SliceCache {
  readonly store: Store
  readonly coalescer: RequestCoalescer
  readonly sliceBytes: number
  readonly now: () => number
  readonly onBug: (error: unknown) => void
}

/** Largest unneeded share of a slice that a range request waits for. */
const skippedShareMax = 1 / 16

export class SlicedFile {
  readonly #cache: SliceCache
  readonly #key: string
  readonly #request: IngressRequest
  readonly #fetchOrigin: FetchFromOrigin

  constructor(cache: SliceCache, key: string, request: IngressRequest, fetchOrigin: FetchFromOrigin) {
    this.#cache = cache
    this.#key = key
    this.#request = request
    this.#fetchOrigin = fetchOrigin
  }

  /** Whether the first slice of a resource is stored. */
  static isKnown(store: Store, key: string, { fields }: IngressRequest): boolean {
    return store.hasSlices() && store.find(sliceKey(key, 0), fields) !== undefined
  }

  /** Returns the whole file, if it is known to have slices and the first requested byte is at hand. */
  async open(): Promise<{ whole: Readable; how: CacheOutcome } | undefined> {
    const start = this.#firstByte()
    if (start === undefined) return undefined
    const index = this.#indexOf(start)
    const stored = this.#stored(index)
    if (stored !== undefined && this.#isUsable(index, stored))
      return { whole: this.#wholeOf(stored), how: { hit: true } }
    const known = stored ?? this.#stored(index - 1) ?? this.#stored(0)
    if (known === undefined || start >= totalOf(known) || !this.#isNearStart(start)) return undefined
    const outcome = await this.#fetch(index, stored)
    if (outcome.kind === 'passed') return void discard(outcome.response.body)
    if (versionOf(outcome.stored.fields) === undefined) return undefined
    const { status, collapsed = false } = outcome
    const how = { fwd: 'partial', fwdStatus: status === 200 ? 206 : status, stored: true, collapsed } as const
    return { whole: this.#wholeOf(outcome.stored), how }
  }

  /**
   * Takes the origin's response to the client's own range, which is cacheable. Returns undefined if the file is not
   * one for slices. Otherwise the response is used up to the end of its first slice at most, and continued by slices.
   */
  continue(response: IngressResponse): IngressResponse | undefined {
    const { coalescer, sliceBytes, onBug } = this.#cache
    const range = response.status === 206 ? contentRangeOf(response.fields) : undefined
    const version = versionOf(response.fields)
    if (range === undefined || version === undefined || range.totalBytes <= sliceBytes) return undefined
    const { start, end } = range
    const index = this.#indexOf(start)
    const boundary = (index + 1) * sliceBytes
    const { acceptsFiles } = this.#request
    const withBody = (body: Body): IngressResponse => ({ ...response, body, sizeBytes: end - start })
    if (end > boundary && this.#isNearStart(start)) {
      discard(response.body)
      return withBody(this.#read(range, version, acceptsFiles))
    }
    const key = sliceKey(this.#key, index)
    void coalescer.complete(key, this.#request, sliceBytes, this.#fetchSlice(index)).catch(onBug)
    if (end <= boundary) return response
    const rest = this.#read({ start: boundary, end }, version, acceptsFiles)
    return withBody(joined(part(response.body, { start: 0, end: boundary - start }), rest))
  }

  /** Stores or renews the first slice in the background. */
  refreshFirst(): Promise<void> {
    const key = sliceKey(this.#key, 0)
    return this.#cache.coalescer.refresh(key, this.#request, this.#fetchSlice(0), this.#stored(0))
  }

  /** Returns undefined for several ranges, and for a suffix of a file whose size is unknown. */
  #firstByte(): number | undefined {
    const range = fieldValue(this.#request.fields, 'range') ?? 'bytes=0-'
    const [, first, last] = /^bytes=(\d{0,15})-(\d{0,15})$/.exec(range) ?? []
    if (first) return Number(first)
    const known = last ? this.#stored(0) : undefined
    return known && Math.max(0, totalOf(known) - Number(last))
  }

  #indexOf(offset: number): number {
    return Math.floor(offset / this.#cache.sliceBytes)
  }

  #isNearStart(offset: number): boolean {
    const { sliceBytes } = this.#cache
    return offset % sliceBytes <= skippedShareMax * sliceBytes
  }

  #stored(index: number): Stored | undefined {
    const stored = this.#cache.store.find(sliceKey(this.#key, index), this.#request.fields)
    return stored && versionOf(stored.fields) !== undefined ? stored : undefined
  }

  /** Whether the slice needs no validation first. */
  #isUsable(index: number, stored: Stored): boolean {
    const { coalescer, now, onBug } = this.#cache
    const use = useOf(stored.freshness, this.#request.fields, now())
    if (use === 'stale')
      void coalescer
        .refresh(sliceKey(this.#key, index), this.#request, this.#fetchSlice(index), stored)
        .catch(onBug)
    return use !== 'validate'
  }

  #wholeOf(slice: Readable): Readable {
    const sizeBytes = totalOf(slice)
    const version = versionOf(slice.fields)!
    const body: Readable['body'] = {
      read: (range = { start: 0, end: sizeBytes }, acceptsFiles) => this.#read(range, version, acceptsFiles),
      singleChunk: () => undefined,
      wholeBytes: sizeBytes,
    }
    const fields = slice.fields.filter(([name]) => !isNamed(name, 'content-range'))
    return { ...slice, fields, body, sizeBytes }
  }

  async *#read({ start, end }: ByteRange, version: string, acceptsFiles = false): AsyncGenerator<BodyPart> {
    const { sliceBytes, store } = this.#cache
    for (let index = this.#indexOf(start); index * sliceBytes < end; index++) {
      const offset = index * sliceBytes
      const range = { start: Math.max(0, start - offset), end: Math.min(sliceBytes, end - offset) }
      const stored = this.#stored(index)
      if (stored !== undefined && this.#isUsable(index, stored) && versionOf(stored.fields) === version) {
        yield* stored.body.read(range, acceptsFiles)
        continue
      }
      const outcome = await this.#fetch(index, stored)
      const { status, fields } = outcome.kind === 'stored' ? outcome.stored : outcome.response
      if (status !== 200 || versionOf(fields) !== version) {
        if (outcome.kind === 'passed') discard(outcome.response.body)
        if (status === 200) store.invalidate(this.#key)
        throw new Fault('net/unreachable', 'The origin failed, or its file changed during the response.')
      }
      yield* outcome.kind === 'stored'
        ? outcome.stored.body.read(range, acceptsFiles)
        : part(outcome.response.body, range)
    }
  }

  #fetch(index: number, seen: Stored | undefined): Promise<Outcome> {
    return this.#cache.coalescer.fetch(
      sliceKey(this.#key, index),
      this.#request,
      this.#fetchSlice(index),
      seen,
    )
  }

  #fetchSlice(index: number): FetchFromOrigin {
    const { sliceBytes, store } = this.#cache
    const wanted = { start: index * sliceBytes, end: (index + 1) * sliceBytes }
    return async (changes, isShared, cancellation) => {
      const fields: Field[] = [...changes.fields!, ['Range', formatRange([wanted])]]
      const response = await this.#fetchOrigin({ ...changes, fields }, isShared, cancellation)
      const { status, body } = response
      if (status === 304 || status >= 500) return response
      const range = status === 206 ? contentRangeOf(response.fields) : undefined
      const sizeBytes = Math.min(wanted.end, range?.totalBytes ?? 0) - wanted.start
      if (range?.start === wanted.start && range.end - range.start === sizeBytes) {
        if (response.sizeBytes === sizeBytes) return { ...response, status: 200 }
        return { ...response, status: 200, sizeBytes, body: exactly(chunksOf(body), sizeBytes) }
      }
      // The file has changed, because it had this range.
      if (status < 300 || status === 416) store.invalidate(this.#key)
      // Any other response would be stored as if it were the slice.
      discard(body)
      return emptyResponse(409, [['Cache-Control', 'no-store']])
    }
  }
}

const totalOf = ({ fields }: Head): number => contentRangeOf(fields)!.totalBytes

/** Returns undefined without a validator that allows joining parts (RFC 9111 §3.4). */
function versionOf(fields: readonly Field[]): string | undefined {
  const tag = fieldValue(fields, 'etag')
  const changed = fieldValue(fields, 'last-modified')
  const totalBytes = contentRangeOf(fields)?.totalBytes
  if (totalBytes === undefined || (changed === undefined && !tag?.startsWith('"'))) return undefined
  return `${tag} ${changed} ${fieldValue(fields, 'content-encoding')} ${totalBytes}`
}

/** Reads a range of a body, and closes it. */
async function* part(body: Body | undefined, { start, end }: ByteRange): AsyncGenerator<Uint8Array> {
  let at = 0
  for await (const chunk of chunksOf(body)) {
    yield chunk.subarray(Math.max(0, start - at), end - at)
    at += chunk.length
    if (at >= end) return
  }
  throw new Fault('net/unreachable', 'The origin sent fewer bytes than it announced.')
}

async function* joined(...bodies: AsyncIterable<BodyPart>[]): AsyncGenerator<BodyPart> {
  for (const body of bodies) yield* body
}
