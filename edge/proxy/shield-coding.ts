// Compresses text between a shield and another edge. Like a transfer coding (RFC 9112 §7), it lasts for one hop, so
// caches, tags and ranges keep the origin's bytes.

import { pipeline } from 'node:stream'
import { createBrotliDecompress } from 'node:zlib'
import { discard, exactly } from '../semantics/body.ts'
import {
  type Field,
  fieldLines,
  fieldValue,
  type IngressRequest,
  type IngressResponse,
  isNamed,
  withChanges,
} from '../semantics/message.ts'
import type { OriginCompression } from './origin-compression.ts'
import type { OriginAnswer } from './origin-messages.ts'

export const acceptsPacked: Field = ['TE', 'br']
/** Marks a compressed body, with its original length or `unknown`. Origins cannot send this hop-by-hop field. */
const packedField = 'te'
/** A smaller body saves at most two packets. */
const sizeBytesMin = 4096

export async function packed(
  request: IngressRequest,
  response: IngressResponse,
  compression: OriginCompression,
): Promise<IngressResponse> {
  const { sizeBytes, body } = response
  const isWanted = request.method !== 'HEAD' && fieldLines(request.fields, 'te').includes(acceptsPacked[1])
  if (!isWanted || (sizeBytes ?? sizeBytesMin) < sizeBytesMin) return response
  const coded = await compression.apply(
    withChanges(request, { fields: [['Accept-Encoding', 'br']] }),
    response,
  )
  if (coded.body === undefined || coded.body === body) return response
  const fields: Field[] = [...response.fields, [packedField, `${sizeBytes ?? 'unknown'}`]]
  return { ...response, fields, body: coded.body, sizeBytes: coded.sizeBytes }
}

export function unpacked(answer: OriginAnswer): OriginAnswer {
  const length = fieldValue(answer.fields, packedField)
  if (length === undefined) return answer
  const isSized = /^\d{1,15}$/.test(length)
  const fields = answer.fields.filter(
    ([name]) => !isNamed(name, packedField) && !isNamed(name, 'content-length'),
  )
  if (isSized) fields.push(['Content-Length', length])
  const plain = pipeline(answer.body, createBrotliDecompress(), () => {})
  const parts = isSized ? exactly<Uint8Array>(plain, Number(length)) : plain[Symbol.asyncIterator]()
  const reader: AsyncIterator<Uint8Array> = {
    next: () => parts.next(),
    // A generator that was never started would not close its source.
    async return() {
      plain.destroy()
      discard(answer.body)
      return { done: true, value: undefined }
    },
  }
  return { ...answer, fields, whole: undefined, body: { [Symbol.asyncIterator]: () => reader } }
}
