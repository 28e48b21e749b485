// `caches.default`: the responses that functions store (src/workerd/api/cache.c++), among the values of their site, so
// that all edges use them. Large ones, and those that other edges cannot take, stay in the memory of this edge.
//
// A response arrives as the text of an HTTP/1.1 message. Its Cache-Control says how long it may be used.

import { LRUCache } from 'lru-cache'
import { isFault, withoutFault } from '../../base/fault.ts'
import { collect } from '../../edge/semantics/body.ts'
import { type Field, fieldValue } from '../../edge/semantics/message.ts'
import { smallValueBytesMax } from '../key-value/large-values.ts'
import type { KeyValues } from '../key-value/site-keys.ts'
import { type Binding, textResponse } from './binding-messages.ts'

interface CachedResponse {
  readonly status: number
  readonly fields: readonly Field[]
  readonly body: Uint8Array
  readonly expiresAt: number
}

export type ResponseCache = LRUCache<string, CachedResponse>

const responseBytesMax = 4 * 1024 * 1024
const sharedKeyBytesMax = 512
const sharedFieldsBytesMax = 8192
/** A response and a field take this much memory in addition to their texts. */
const overheadBytes = 500
const fieldOverheadBytes = 100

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
  return async ({ method, url, body }) => {
    const key = `${site} ${url}`
    const isShared = Buffer.byteLength(url) <= sharedKeyBytesMax
    if (method === 'GET') {
      const own = cache.get(key)
      const found =
        own !== undefined && own.expiresAt > now() ? own : isShared && (await readShared(shared, url))
      if (!found) return textResponse(504, '', [['CF-Cache-Status', 'MISS']])
      return { ...found, fields: [...found.fields, ['CF-Cache-Status', 'HIT']] }
    }
    if (method === 'PURGE') {
      const isOther = isShared && (await readShared(shared, url)) !== undefined
      if (isOther) await shared.delete(url)
      return textResponse(cache.delete(key) || isOther ? 200 : 404)
    }
    if (method !== 'PUT') return textResponse(405)
    try {
      const response = parseResponse(await collect(body, responseBytesMax), now())
      if (response === undefined) return { status: 204, fields: [] }
      if (isShared && (await writeShared(shared, url, response))) cache.delete(key)
      else cache.set(key, response)
      return { status: 204, fields: [] }
    } catch (error) {
      if (isFault(error, 'bytes/too-large')) return textResponse(413)
      throw error
    }
  }
}

/** If no edge answers, the result is a miss. */
async function readShared(
  shared: KeyValues,
  url: string,
): Promise<Omit<CachedResponse, 'expiresAt'> | undefined> {
  const found = await shared.get(url).catch(withoutFault)
  if (found?.metadata === undefined) return undefined
  const { status, fields } = JSON.parse(found.metadata) as Pick<CachedResponse, 'status' | 'fields'>
  return { status, fields, body: found.value }
}

/** Returns whether the edges have stored it. */
async function writeShared(
  shared: KeyValues,
  url: string,
  { status, fields, body, expiresAt }: CachedResponse,
): Promise<boolean> {
  const metadata = JSON.stringify({ status, fields })
  if (body.length > smallValueBytesMax || metadata.length > sharedFieldsBytesMax) return false
  try {
    await shared.put(url, body, { metadata, expiresAt })
    return true
  } catch (error) {
    if (isFault(error)) return false
    throw error
  }
}

/** Returns undefined if the response may not be stored. */
function parseResponse(message: Uint8Array, now: number): CachedResponse | undefined {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.length)
  const end = bytes.indexOf('\r\n\r\n')
  const [first = '', ...lines] = bytes.subarray(0, end).toString('latin1').split('\r\n')
  const status = Number(first.split(' ')[1])
  const fields = lines.map((line): Field => {
    const colon = line.indexOf(':')
    return [line.slice(0, colon), line.slice(colon + 1).trim()]
  })
  const control = fieldValue(fields, 'cache-control') ?? ''
  const maxAge = /(?:^|[\s,])s-maxage=(\d+)/.exec(control) ?? /(?:^|[\s,])max-age=(\d+)/.exec(control)
  const isPrivate = /no-store|private|no-cache/.test(control)
  if (end < 0 || !(status >= 200) || maxAge === null || isPrivate) return undefined
  const kept = fields.filter(
    ([name]) => !/^(content-length|transfer-encoding|connection|set-cookie)$/i.test(name),
  )
  const isChunked = /chunked/i.test(fieldValue(fields, 'transfer-encoding') ?? '')
  const body = isChunked ? unchunked(bytes.subarray(end + 4)) : bytes.subarray(end + 4)
  return { status, fields: kept, body: Uint8Array.from(body), expiresAt: now + 1000 * Number(maxAge[1]) }
}

/** RFC 9112 §7.1. */
function unchunked(bytes: Buffer): Uint8Array {
  const parts: Uint8Array[] = []
  for (let at = 0; at < bytes.length; ) {
    const end = bytes.indexOf('\r\n', at)
    const size = Number.parseInt(bytes.subarray(at, end).toString('latin1'), 16)
    if (end < 0 || !(size > 0)) break
    parts.push(bytes.subarray(end + 2, end + 2 + size))
    at = end + 4 + size
  }
  return Buffer.concat(parts)
}
