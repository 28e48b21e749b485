// Compresses the responses of origins: a cached body once for each coding, and any other body while it passes.
//
// The cache keeps the body as the origin sent it, so one request to the origin serves all codings and ranges.

import { pipeline } from 'node:stream'
import { endLoan } from '../../base/buffer-pool.ts'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import type { SharedCache } from '../../base/io/threads/byte-cache.ts'
import type { SharedCounts } from '../../base/io/threads/joint-counts.ts'
import type { Meter } from '../../base/meter.ts'
import { chunksOf, collect, discard } from '../semantics/body.ts'
import type { Answer, Body, IngressRequest, IngressResponse } from '../semantics/message.ts'
import {
  codingFor,
  compressBytes,
  createCompressor,
  mayCompress,
  type QuickCoding,
  withCoding,
} from '../sites/compress-response.ts'
import type { OriginState } from './origin-state.ts'

/** A larger body is a download, and is sent as it is. */
const sizeBytesMax = 8 * 1024 * 1024
/** Concurrent compressors, of up to 2 MB each. Further responses are sent uncompressed. */
const runningMax = 128

export class OriginCompression {
  readonly #meter: Meter
  readonly #compressed: SharedCache
  readonly #keptBytesMax: number
  readonly #flights = createSingleFlight<Uint8Array>()
  readonly #counts: SharedCounts
  readonly #runningKey: number

  /** Each `use` has its own limit of compressors. */
  constructor({ compressed, counts }: OriginState, meter: Meter, use = 'compressions') {
    this.#meter = meter
    this.#compressed = compressed
    this.#counts = counts
    this.#runningKey = counts.keyOf(use)
    this.#keptBytesMax = compressed.memory.ring.byteLength / 4
  }

  /** The body must not contain files. */
  apply(request: IngressRequest, response: IngressResponse): Answer {
    const { body, bodyId, sizeBytes } = response
    if ((sizeBytes ?? 0) > sizeBytesMax || !mayCompress(response)) return response
    const coding = codingFor(request)
    if (coding === undefined || body === undefined || request.method === 'HEAD')
      return withCoding(response, coding, undefined)
    const key = bodyId === undefined ? undefined : `${bodyId} ${coding}`
    const known = key === undefined ? undefined : this.#compressed.lend(key)
    if (known !== undefined) {
      if (body instanceof Uint8Array) endLoan(body)
      else discard(body)
      return withCoding(response, coding, known)
    }
    if (this.#counts.get(this.#runningKey) >= runningMax) return withCoding(response, undefined, undefined)
    // A body that is still arriving may take long, or never end.
    const isAtHand =
      body instanceof Uint8Array || (key !== undefined && response.source?.()?.from === 'memory')
    if (!isAtHand) return withCoding(response, coding, this.#stream(body, coding, key))
    const work = (): Promise<Uint8Array> => this.#whole(body, coding, key)
    const compressed = key === undefined ? work() : this.#flights.join(key, work)
    return compressed.then(bytes => withCoding(response, coding, bytes))
  }

  async #whole(body: Body, coding: QuickCoding, key: string | undefined): Promise<Uint8Array> {
    this.#begin()
    try {
      const plain = body instanceof Uint8Array ? body : await collect(body, sizeBytesMax)
      const bytes = await compressBytes(plain, coding)
      if (key !== undefined) this.#compressed.set(key, bytes)
      return bytes
    } finally {
      this.#counts.add(this.#runningKey, -1)
    }
  }

  async *#stream(body: Body, coding: QuickCoding, key: string | undefined): AsyncGenerator<Uint8Array> {
    this.#begin()
    const parts: Uint8Array[] = []
    let sizeBytes = 0
    try {
      // An error of the source ends the loop too.
      for await (const part of pipeline(chunksOf(body), createCompressor(coding), () => {})) {
        sizeBytes += part.length
        if (key !== undefined && sizeBytes <= this.#keptBytesMax) parts.push(part)
        yield part
      }
      if (key !== undefined && sizeBytes <= this.#keptBytesMax) this.#compressed.set(key, parts)
    } finally {
      this.#counts.add(this.#runningKey, -1)
    }
  }

  #begin(): void {
    this.#counts.add(this.#runningKey, 1)
    this.#meter.count('origin.compressed')
  }
}
