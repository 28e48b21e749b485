// A bucket of a site, for its owner.

import type { JsonRoute } from '../../../base/api/response.ts'
import type { ResponseOf } from '../../../base/api/route.ts'
import { concatBytes, utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { callEdge, type EdgeCall } from '../../../base/io/edge-client.ts'
import { parse } from '../../../base/schema.ts'
import { askInTurn } from '../../../client/edges/ask-in-turn.ts'
import { bucketName } from '../../../edge/sites/link-options.ts'
import { type ObjectMetadata, objectsApi, putBytesMax } from '../api/objects.ts'
import type { ValueAccess } from './site-values.ts'

export type ListedObjects = ResponseOf<typeof objectsApi.list>

const timeoutMs = 45_000
/** An upload may be as slow as 100 kB/s. */
const bytesPerMsMin = 100

/** All methods throw the Faults of the edges. */
export class SiteBucket {
  readonly #access: ValueAccess
  readonly #bucket: { readonly bucket: string; readonly isPreview: boolean }

  constructor(access: ValueAccess, bucket: string, isPreview = false) {
    this.#access = access
    this.#bucket = { bucket: parse(bucketName, bucket, 'input/invalid', 'the name of a bucket'), isPreview }
  }

  list(range: { prefix: string; after: string; countMax: number }): Promise<ListedObjects> {
    return this.#ask(objectsApi.list, { body: { ...this.#bucket, ...range } })
  }

  /** Fault content/mismatch if the object is replaced meanwhile. */
  async *get(key: string): AsyncGenerator<Uint8Array> {
    let version: string | undefined
    for (let offset = 0, sizeBytes = 1; offset < sizeBytes;) {
      const answer = await this.#ask(objectsApi.read, { body: { ...this.#bucket, key, offset } })
      const bytes = Buffer.from(answer.bytes, 'base64')
      version ??= answer.version
      sizeBytes = answer.sizeBytes
      if (answer.version !== version || (bytes.length === 0 && sizeBytes > 0))
        throw new Fault('content/mismatch', 'the object changed while it was read', {
          hint: 'Read it again.',
        })
      offset += bytes.length
      yield bytes
    }
  }

  async put(key: string, bytes: Uint8Array, metadata: ObjectMetadata = {}): Promise<void> {
    if (bytes.length > putBytesMax)
      throw new Fault(
        'bytes/too-large',
        `an upload can have at most ${putBytesMax} bytes, not ${bytes.length}`,
      )
    const contentType = metadata.httpFields?.contentType
    const head = utf8(JSON.stringify({ ...this.#bucket, key, contentType, ...metadata }))
    await this.#ask(objectsApi.put, {
      query: { headBytes: head.length, sizeBytes: bytes.length },
      body: concatBytes([head, bytes]),
      timeoutMs: timeoutMs + Math.ceil(bytes.length / bytesPerMsMin),
    })
  }

  async delete(key: string): Promise<void> {
    await this.#ask(objectsApi.delete, { body: { ...this.#bucket, key } })
  }

  async #ask<R extends JsonRoute>(route: R, more: Omit<EdgeCall<R>, 'params'>): Promise<ResponseOf<R>> {
    const { name, edges, authorize } = this.#access
    const call = { params: { name }, authorization: await authorize(), timeoutMs, ...more }
    return askInTurn(edges, edge => callEdge(edge, route, ...([call] as never)))
  }
}
