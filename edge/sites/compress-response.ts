// Compresses responses of functions and origins while a visitor waits, in the thread pool.

import type { Transform } from 'node:stream'
import { promisify } from 'node:util'
import { brotliCompress, constants, createBrotliCompress, createGzip, gzip } from 'node:zlib'
import {
  type Body,
  type Field,
  fieldValue,
  hasField,
  type IngressRequest,
  type IngressResponse,
  isNamed,
} from '../semantics/message.ts'
import { acceptedCodings, isCompressible } from './accept-encoding.ts'
import { codedTag, varyByCoding } from './coded-tags.ts'

export type QuickCoding = 'br' | 'gzip'

/** Compresses about 100 MB/s; the output is a quarter larger than at the best level. */
const level = 4
/** A window of 256 KiB bounds the memory of a stream. */
const params = { [constants.BROTLI_PARAM_QUALITY]: level, [constants.BROTLI_PARAM_LGWIN]: 18 }

export function mayCompress({
  status,
  fields,
  sizeBytes = Number.POSITIVE_INFINITY,
}: IngressResponse): boolean {
  if (status < 200 || status === 204 || status === 206 || status === 304) return false
  const type = fieldValue(fields, 'content-type') ?? ''
  if (!isCompressible(type, sizeBytes) || /^(text\/event-stream|application\/grpc)/i.test(type)) return false
  if (hasField(fields, 'content-encoding') || hasField(fields, 'content-digest')) return false
  return !/no-transform/i.test(fieldValue(fields, 'cache-control') ?? '')
}

export function codingFor({ fields }: IngressRequest): QuickCoding | undefined {
  const coding = acceptedCodings(fieldValue(fields, 'accept-encoding')).find(one => one !== 'zstd')
  return coding === 'identity' ? undefined : coding
}

export function compressBytes(bytes: Uint8Array, coding: QuickCoding): Promise<Uint8Array> {
  return coding === 'br' ? promisify(brotliCompress)(bytes, { params }) : promisify(gzip)(bytes, { level })
}

/** Creates a compressor that flushes every chunk, so that streamed pages render progressively. */
export function createCompressor(coding: QuickCoding): Transform {
  if (coding === 'gzip') return createGzip({ level, flush: constants.Z_SYNC_FLUSH })
  return createBrotliCompress({ params, flush: constants.BROTLI_OPERATION_FLUSH })
}

/** Without a coding, only Vary is added. Without a body, the response is one to HEAD, whose size is unknown. */
export function withCoding(
  response: IngressResponse,
  coding: QuickCoding | undefined,
  body: Body | undefined,
): IngressResponse {
  const vary = varyByCoding(response.fields)
  if (coding === undefined) return { ...response, fields: [...response.fields, ...vary] }
  const fields: Field[] = []
  for (const field of response.fields) {
    const [name, value] = field
    if (isNamed(name, 'etag')) fields.push([name, codedTag(value, coding)])
    else if (!isNamed(name, 'accept-ranges') && !isNamed(name, 'content-md5')) fields.push(field)
  }
  fields.push(...vary, ['Content-Encoding', coding])
  return { ...response, fields, body, sizeBytes: body instanceof Uint8Array ? body.length : undefined }
}
