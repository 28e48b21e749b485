// Compares the response that a user got with a stored one, without keeping the user's bytes.

import { crc32 } from 'node:zlib'
import type { BodyPart } from '../../base/file-part.ts'
import { chunksOf } from '../semantics/body.ts'
import { type Body, type Field, fieldValue, type IngressResponse } from '../semantics/message.ts'
import { contentRangeOf } from './partial-responses.ts'
import type { Stored } from './stored-response.ts'

export interface Sample {
  readonly fields: readonly Field[]
  /** Size of the whole resource. */
  readonly sizeBytes: number | undefined
  /** CRC-32 of the first `bytesMax` bytes. */
  readonly checksum: number
  readonly bytesMax: number
}

/** Longer bodies are told apart by their sizes and validators. */
const sampleBytesMax = 256 * 1024
const comparedFields = ['etag', 'last-modified', 'content-type', 'content-encoding', 'vary']

/** Returns the response with a body that calls `onSample` once enough of it has passed. A range must have all that. */
export function sampled(
  response: IngressResponse,
  sliceBytes: number,
  onSample: (sample: Sample) => void,
): IngressResponse {
  const { status, fields, body } = response
  const range = contentRangeOf(fields)
  const sizeBytes = range?.totalBytes ?? response.sizeBytes
  const bytesMax = Math.min(sampleBytesMax, sliceBytes, sizeBytes ?? sampleBytesMax)
  if (status === 206 && (range?.start !== 0 || range.end < bytesMax)) return response
  const done = (checksum: number): void => onSample({ fields, sizeBytes, checksum, bytesMax })
  if (body !== undefined && !(body instanceof Uint8Array))
    return { ...response, body: watched(body, bytesMax, done) }
  done(crc32(body?.subarray(0, bytesMax) ?? ''))
  return response
}

/** Not a generator: `return` of a generator that was never started would not close the source. */
function watched(source: AsyncIterable<BodyPart>, bytesMax: number, done: (checksum: number) => void): Body {
  const parts = source[Symbol.asyncIterator]()
  let checksum = 0
  let leftBytes = bytesMax
  const reader: AsyncIterator<BodyPart> = {
    async next() {
      const result = await parts.next()
      if (leftBytes <= 0) return result
      const chunk = result.value instanceof Uint8Array ? result.value : undefined
      if (chunk !== undefined) checksum = crc32(chunk.subarray(0, leftBytes), checksum)
      leftBytes -= chunk?.length ?? leftBytes
      if (leftBytes <= 0 && (result.done || chunk !== undefined)) done(checksum)
      return result
    },
    return: async () => (await parts.return?.()) ?? { done: true, value: undefined },
  }
  return { [Symbol.asyncIterator]: () => reader }
}

/** `copy` may be the first slice of a file. Faults of reading a stored body. */
export async function isSameAsset(
  { fields, sizeBytes, checksum, bytesMax }: Sample,
  copy: Stored,
): Promise<boolean> {
  const copyBytes = contentRangeOf(copy.fields)?.totalBytes ?? copy.body.sizeBytes
  if (copy.status !== 200 || (sizeBytes ?? copyBytes) !== copyBytes) return false
  if (comparedFields.some(name => fieldValue(fields, name) !== fieldValue(copy.fields, name))) return false
  const end = Math.min(bytesMax, copyBytes)
  let own = 0
  for await (const chunk of chunksOf(copy.body.read({ start: 0, end }))) own = crc32(chunk, own)
  return own === checksum
}
