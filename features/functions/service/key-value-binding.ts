// `env.KV`: the HTTP protocol by which workerd asks for keys (src/workerd/api/kv.c++ of its source).

import { fromUtf8, sizeText, utf8 } from '../../../base/bytes.ts'
import { createKeyedSemaphore, type KeyedSemaphore } from '../../../base/concurrency/keyed-semaphore.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { collect } from '../../../edge/semantics/body.ts'
import { fieldValue } from '../../../edge/semantics/message.ts'
import { exceptionText } from '../../stores/api/storage-failure.ts'
import { keyBytesMax, valueBytesMax } from '../../stores/api/values.ts'
import { smallValueBytesMax } from '../../stores/service/large-values.ts'
import type { KeyValues } from '../../stores/service/site-keys.ts'
import { type Binding, type BindingRequest, type BindingResponse, textResponse } from './binding-messages.ts'

const metadataBytesMax = 1024
/** A list returns at most `listMax` keys, and a bulk read takes at most `bulkMax`. */
const listMax = 1000
const bulkMax = 100
/** Cloudflare's minimums for the lifetime of a value, and for `cacheTtl`. */
const lifetimeSMin = 60
const cacheSMin = 30
const statusOfFault: Record<string, number> = {
  'input/invalid': 400,
  'bytes/too-large': 413,
  'store/full': 507,
}
/** Large values that one binding holds in the edge's memory, and those that may wait for that. */
const largeWrites = { takenMax: 4, waitingMax: 64 }
const metadataField = 'CF-KV-Metadata'

export function keyValueBinding(keys: KeyValues, now: () => number): Binding {
  const turns = createKeyedSemaphore(largeWrites)
  return async request => {
    const url = new URL(request.url, 'http://kv')
    const { method } = request
    const key = decodeURIComponent(url.pathname.slice(1))
    try {
      if (method === 'GET' && key === '') return await list(keys, url.searchParams)
      if (method === 'POST' && key === 'bulk/get') return await getMany(keys, request)
      if (utf8(key).length > keyBytesMax) return keyTooLong()
      if (method === 'GET') return await get(keys, key, cacheMsOf(url.searchParams.get('cache_ttl')))
      if (method === 'PUT')
        return await inTurnIfLarge(turns, request, body =>
          put(keys, key, { ...request, body }, url.searchParams, now()),
        )
      if (method !== 'DELETE') return textResponse(405)
      await keys.delete(key)
      return textResponse(200)
    } catch (error) {
      if (error instanceof SyntaxError) return refusal(400, 'a value is not valid JSON')
      if (!isFault(error)) throw error
      return refusal(statusOfFault[error.code] ?? 503, exceptionText(error))
    }
  }
}

/** The runtime shows the status line to the function as an exception, and nothing else. */
const refusal = (status: number, reason: string): BindingResponse => ({
  ...textResponse(status, reason),
  reason,
})

const keyTooLong = (): BindingResponse => refusal(414, `a key can have at most ${keyBytesMax} bytes`)

/** Metadata is stored as its header field arrives, with one character for each byte of UTF-8. */
const metadataText = (stored: string): string => Buffer.from(stored, 'latin1').toString()

/** Returns the milliseconds of an option in seconds, if it is given. Fault input/invalid. */
function optionMs(name: string, given: unknown, secondsMin: number): number | undefined {
  if (given === undefined || given === null) return undefined
  const seconds = Number(given)
  if (seconds >= secondsMin) return 1000 * seconds
  throw new Fault('input/invalid', `${name} must be at least ${secondsMin}, not ${seconds}`)
}

/** A function that passes `cacheTtl` accepts an old value. */
const cacheMsOf = (cacheTtl: unknown): number | undefined => optionMs('cacheTtl', cacheTtl, cacheSMin)

/** As at Cloudflare, `expirationTtl` overrides `expiration`. */
function expiryOf(query: URLSearchParams, now: number): number | undefined {
  const lifetimeMs = optionMs('expirationTtl', query.get('expiration_ttl'), lifetimeSMin)
  if (lifetimeMs !== undefined) return now + lifetimeMs
  const earliestS = Math.floor(now / 1000) + lifetimeSMin
  return optionMs(`expiration (${lifetimeSMin} s from now or later)`, query.get('expiration'), earliestS)
}

async function get(keys: KeyValues, key: string, cacheMs: number | undefined): Promise<BindingResponse> {
  const found = await keys.get(key, cacheMs)
  if (found === undefined) return textResponse(404)
  const fields = found.metadata === undefined ? [] : [[metadataField, found.metadata] as const]
  return { status: 200, fields: [...fields, ['Content-Length', `${found.value.length}`]], body: found.value }
}

/** A stream does not state its size, so the wait begins when enough of it has arrived. */
async function inTurnIfLarge(
  turns: KeyedSemaphore,
  { body, signal }: BindingRequest,
  write: (body: BindingRequest['body']) => Promise<BindingResponse>,
): Promise<BindingResponse> {
  let release: (() => void) | undefined
  async function* paced(): BindingRequest['body'] {
    let bytes = 0
    for await (const chunk of body) {
      bytes += chunk.length
      if (bytes > smallValueBytesMax) {
        release ??= await turns.take('', signal)
        if (release === undefined) throw new Fault('net/limited', 'too many large values are being written')
      }
      yield chunk
    }
  }
  return write(paced()).finally(() => release?.())
}

async function put(
  keys: KeyValues,
  key: string,
  request: BindingRequest,
  query: URLSearchParams,
  now: number,
): Promise<BindingResponse> {
  const expiresAt = expiryOf(query, now)
  const metadata = fieldValue(request.fields, metadataField.toLowerCase())
  if ((metadata?.length ?? 0) > metadataBytesMax)
    return refusal(413, `the metadata of a key can have at most ${metadataBytesMax} bytes`)
  const bytesMax = keys.valueBytesMax ?? valueBytesMax
  const value = await collect(request.body, bytesMax).catch(error => {
    throw isFault(error, 'bytes/too-large')
      ? new Fault(error.code, `a value can have at most ${sizeText(bytesMax)}`)
      : error
  })
  await keys.put(key, value, { metadata, expiresAt })
  return textResponse(200)
}

async function list(keys: KeyValues, query: URLSearchParams): Promise<BindingResponse> {
  const countMax = Number(query.get('key_count_limit') ?? listMax)
  if (!(countMax >= 1 && countMax <= listMax))
    return refusal(400, `limit must be from 1 to ${listMax}, not ${countMax}`)
  const cursor = Buffer.from(query.get('cursor') ?? '', 'base64url').toString()
  const prefix = query.get('prefix') ?? ''
  if (utf8(prefix).length > keyBytesMax) return keyTooLong()
  const found = await keys.list({ prefix, after: cursor, countMax })
  const names = found.keys.map(({ key, metadata, expiresAt }) => ({
    name: key,
    ...(expiresAt !== undefined && { expiration: Math.floor(expiresAt / 1000) }),
    ...(metadata !== undefined && { metadata: metadataText(metadata) }),
  }))
  const { next } = found
  if (next === undefined) return json({ keys: names, list_complete: true })
  return json({ keys: names, list_complete: false, cursor: Buffer.from(next).toString('base64url') })
}

/** Implements `get` with a list of keys. */
async function getMany(keys: KeyValues, { body }: BindingRequest): Promise<BindingResponse> {
  const question = JSON.parse(fromUtf8(await collect(body, bulkMax * 2 * keyBytesMax)) ?? '{}')
  const {
    keys: names = [],
    type,
    withMetadata,
    cacheTtl,
  } = question as Record<string, unknown> & { keys?: string[] }
  if (!Array.isArray(names) || names.length === 0 || names.length > bulkMax)
    return refusal(400, `a bulk read takes 1 to ${bulkMax} keys`)
  if (names.some(name => ['', '.', '..'].includes(name)))
    return refusal(400, 'a key cannot be "", "." or ".."')
  if (names.some(name => utf8(`${name}`).length > keyBytesMax)) return keyTooLong()
  if (type && type !== 'text' && type !== 'json') return refusal(400, 'a bulk read returns "text" or "json"')
  let bytes = 0
  const found = await Promise.all(
    names.map(async name => {
      const one = await keys.get(`${name}`, cacheMsOf(cacheTtl))
      if (one === undefined) return [name, null]
      bytes += one.value.length
      if (bytes > valueBytesMax)
        throw new Fault('bytes/too-large', `a bulk read returns at most ${sizeText(valueBytesMax)}`)
      const text = Buffer.from(one.value).toString()
      const value = type === 'json' ? JSON.parse(text) : text
      const metadata = one.metadata === undefined ? null : JSON.parse(metadataText(one.metadata))
      // As in miniflare, the JSON value `null` reads like a missing key.
      return [name, withMetadata && value !== null ? { value, metadata } : value]
    }),
  )
  return json(Object.fromEntries(found))
}

function json(value: unknown): BindingResponse {
  return { status: 200, fields: [['Content-Type', 'application/json']], body: utf8(JSON.stringify(value)) }
}
