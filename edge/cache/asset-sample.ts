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
  readonly sizeBytes: number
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
  const done = (checksum: number, passedBytes: number): void =>
    onSample({ fields, sizeBytes: sizeBytes ?? passedBytes, checksum, bytesMax })
  if (body !== undefined && !(body instanceof Uint8Array))
    return { ...response, body: watched(body, bytesMax, sizeBytes === undefined, done) }
  done(crc32(body?.subarray(0, bytesMax) ?? ''), body?.length ?? 0)
  return response
}

/** Not a generator: `return` of a generator that was never started would not close the source. */
function watched(
  source: AsyncIterable<BodyPart>,
  bytesMax: number,
  needsEnd: boolean,
  done: (checksum: number, passedBytes: number) => void,
): Body {
  const parts = source[Symbol.asyncIterator]()
  let [checksum, passedBytes, isWatching] = [0, 0, true]
  const reader: AsyncIterator<BodyPart> = {
    async next() {
      const result = await parts.next()
      const part: BodyPart | undefined = result.done ? undefined : result.value
      if (part !== undefined && passedBytes < bytesMax) {
        if (part instanceof Uint8Array) checksum = crc32(part.subarray(0, bytesMax - passedBytes), checksum)
        else isWatching = false
      }
      passedBytes += part?.length ?? 0
      if (isWatching && (result.done || (!needsEnd && passedBytes >= bytesMax))) {
        isWatching = false
        done(checksum, passedBytes)
      }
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
  if (copy.status !== 200 || sizeBytes !== copyBytes) return false
  if (comparedFields.some(name => fieldValue(fields, name) !== fieldValue(copy.fields, name))) return false
  const end = Math.min(bytesMax, copyBytes)
  let own = 0
  for await (const chunk of chunksOf(copy.body.read({ start: 0, end }))) own = crc32(chunk, own)
  return own === checksum
}
