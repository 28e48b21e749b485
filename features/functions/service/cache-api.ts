// The Cache API: the responses that functions store (src/workerd/api/cache.c++), among the values of their site, so
// that all edges use them. A large one stays in the memory of this edge, and only its digest is shared, so that any
// edge can still delete or replace it.

import { hash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { isFault, withoutFault } from '../../../base/fault.ts'
import { TokenBucket } from '../../../base/limits/token-bucket.ts'
import { collect } from '../../../edge/semantics/body.ts'
import { type Field, fieldValue } from '../../../edge/semantics/message.ts'
import { smokeTestAgent } from '../../../edge/sites/smoke-test-paths.ts'
import { keyBytesMax } from '../../stores/api/values.ts'
import { smallValueBytesMax } from '../../stores/service/large-values.ts'
import type { KeyValue, KeyValues } from '../../stores/service/site-keys.ts'
import { type Binding, textResponse } from './binding-messages.ts'
import { answerFromCache, type CachedResponse, toCached } from './cache-rules.ts'

interface LocalResponse extends CachedResponse {
  /** Shared value that keeps the response valid; undefined if the edges could not store it. */
  readonly digest: Buffer | undefined
}

export type ResponseCache = LRUCache<string, LocalResponse>

const responseBytesMax = 4 * 1024 * 1024
const sharedFieldsBytesMax = 8192
/** A response and a field take this much memory in addition to their texts. */
const overheadBytes = 500
const fieldOverheadBytes = 100
/** Anybody can send the User-Agent of a smoke test, so only a few calls of a program bypass the cache. */
const bypassLimit = { perS: 0.1, burst: 200 }

export function createResponseCache(bytesMax: number): ResponseCache {
  return new LRUCache({
    maxSize: bytesMax,
    sizeCalculation: ({ fields, body }, key) =>
      fields.reduce((sum, [name, value]) => sum + name.length + value.length + fieldOverheadBytes, 0) +
      key.length +
      body.length +
      overheadBytes,
  })
}

/** `site` separates the sites, which may use the same URLs; `shared` belongs to the site. */
export function cacheBinding(
  cache: ResponseCache,
  shared: KeyValues,
  site: string,
  now: () => number,
): Binding {
  const bypasses = new TokenBucket(bypassLimit.perS, now(), bypassLimit.burst)
  const localKey = (key: string): string => `${site} ${key}`
  const read = (key: string, cacheMs?: number): Promise<KeyValue | undefined> =>
    shared.get(key, cacheMs).catch(withoutFault)

  async function find(key: string): Promise<CachedResponse | undefined> {
    // A lookup accepts an old answer, so that it asks only the nearest replica.
    const found = await read(key, 0)
    const own = cache.get(localKey(key))
    if (own === undefined || own.expiresAt <= now()) return responseIn(found)
    const isCurrent = own.digest === undefined || (found !== undefined && own.digest.equals(found.value))
    return isCurrent ? own : responseIn(found)
  }

  async function store(key: string, response: CachedResponse): Promise<void> {
    const { body, ...head } = response
    const metadata = JSON.stringify(head)
    const isLarge = body.length > smallValueBytesMax || metadata.length > sharedFieldsBytesMax
    const digest = isLarge
      ? Buffer.from(await crypto.subtle.digest('SHA-256', body as Uint8Array<ArrayBuffer>))
      : undefined
    const options = { metadata: isLarge ? undefined : metadata, expiresAt: head.expiresAt }
    const isShared = await shared.put(key, digest ?? body, options).then(() => true, withoutFault)
    if (isShared && !isLarge) cache.delete(localKey(key))
    else cache.set(localKey(key), { ...response, digest: isShared ? digest : undefined })
  }

  async function remove(key: string): Promise<boolean> {
    const isLocal = cache.delete(localKey(key))
    if ((await read(key)) === undefined) return isLocal
    await shared.delete(key)
    return true
  }

  return async ({ method, url, fields, body }) => {
    const name = fieldValue(fields, 'cf-cache-namespace')
    const isShort = Buffer.byteLength(url) <= keyBytesMax
    const key = name === undefined && isShort ? url : hash('sha256', JSON.stringify([name, url]))
    // A stored response must not hide a broken function, and a version that is only tried must not store one.
    const isSmokeTest = fieldValue(fields, 'user-agent') === smokeTestAgent && bypasses.take(now())
    if (method === 'GET') {
      const found = isSmokeTest ? undefined : await find(key)
      return found
        ? answerFromCache(fields, found, now())
        : textResponse(504, '', [['CF-Cache-Status', 'MISS']])
    }
    if (method === 'PURGE') return textResponse((await remove(key)) ? 200 : 404)
    if (method !== 'PUT') return textResponse(405)
    try {
      const response = parseResponse(await collect(body, responseBytesMax))
      const cached = response && toCached(fields, response, now())
      if (cached !== undefined && !isSmokeTest)
        await (cached.expiresAt > now() ? store(key, cached) : remove(key))
      return { status: 204, fields: [] }
    } catch (error) {
      if (!isFault(error, 'bytes/too-large')) throw error
      await remove(key)
      return textResponse(413)
    }
  }
}

/** Discards an entry without `createdAt`, which a replica may still hand over: it may be personal. */
function responseIn(found: KeyValue | undefined): CachedResponse | undefined {
  if (found?.metadata === undefined) return undefined
  const head = JSON.parse(found.metadata) as Omit<CachedResponse, 'body'>
  return head.createdAt === undefined ? undefined : { ...head, body: found.value }
}

/** Reads an HTTP/1.1 message. The runtime sends its body as it is, even after `Transfer-Encoding: chunked`. */
function parseResponse(message: Uint8Array): Pick<CachedResponse, 'status' | 'fields' | 'body'> | undefined {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.length)
  const end = bytes.indexOf('\r\n\r\n')
  const [first = '', ...lines] = bytes.subarray(0, end).toString('latin1').split('\r\n')
  const status = Number(first.split(' ')[1])
  if (end < 0 || !(status >= 200)) return undefined
  const fields = lines.map((line): Field => {
    const colon = line.indexOf(':')
    // trim() would also remove the byte 0xa0, in which a character of UTF-8 may end.
    return [line.slice(0, colon), line.slice(colon + 1).replace(/^ /, '')]
  })
  return { status, fields, body: new Uint8Array(bytes.subarray(end + 4)) }
}
