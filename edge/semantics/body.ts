// Byte streams with a maximum size, an exact size, or a first chunk that has already arrived.
//
// A response with status 200 promises a complete file: `exactly` fails if the size is wrong, so that the server cuts
// the connection. `withFirstChunk` waits for the first chunk, because until then an error page is possible.

import { concatBytes, fromUtf8 } from '../../base/bytes.ts'
import { assert, Fault } from '../../base/fault.ts'
import type { BodyPart, FileRun } from '../../base/file-part.ts'
import { jsonValue } from '../../base/json-value.ts'
import type { Body, Field } from './message.ts'

type Bytes = AsyncIterable<Uint8Array>
type Parts = AsyncIterable<BodyPart>

/** Servers give this one object to every request without a body. */
export const noBody: Bytes = {
  [Symbol.asyncIterator]: () => ({ next: async () => ({ done: true, value: undefined }) }),
}

const noFields: readonly Field[] = []
export const noTrailers = (): readonly Field[] => noFields

/** Throws Fault 'bytes/too-large' after `bytesMax` bytes. */
export async function* atMost(source: Bytes, bytesMax: number): AsyncGenerator<Uint8Array> {
  let total = 0
  for await (const chunk of source) {
    total += chunk.length
    if (total > bytesMax) throw tooLarge(bytesMax)
    yield chunk
  }
}

/** Throws Fault 'content/mismatch' at the end of a stream that is too short, and before the first extra byte. */
export async function* exactly<Part extends BodyPart>(
  source: AsyncIterable<Part>,
  sizeBytes: number,
): AsyncGenerator<Part> {
  let total = 0
  for await (const chunk of source) {
    const length = total + chunk.length
    if (length > sizeBytes) {
      total = length
      break
    }
    if (chunk.length > 0) yield chunk
    total += chunk instanceof Uint8Array ? chunk.length : (chunk as FileRun).sentBytes
  }
  if (total !== sizeBytes) {
    const relation = total > sizeBytes ? 'more' : 'fewer'
    throw new Fault('content/mismatch', `The content has ${relation} bytes than the ${sizeBytes} announced.`)
  }
}

/**
 * Resolves to the same stream when its first chunk has arrived, or to that chunk if it has all `sizeBytes`. Throws
 * earlier errors of the source.
 */
export async function withFirstChunk(source: Parts, sizeBytes?: number): Promise<Body> {
  const iterator = source[Symbol.asyncIterator]()
  let first: IteratorResult<BodyPart> | undefined = await iterator.next()
  if (first.value instanceof Uint8Array && first.value.length === sizeBytes) {
    if ((await iterator.next()).done) return first.value
    await iterator.return?.()
    throw new Fault('content/mismatch', `The content has more bytes than the ${sizeBytes} announced.`)
  }
  // Not a generator: `return` of a generator that was never started would not close the source.
  const rest: AsyncIterator<BodyPart> = {
    next: () => {
      const result = first
      first = undefined
      return result === undefined ? iterator.next() : Promise.resolve(result)
    },
    return: async () => {
      first = undefined
      await iterator.return?.()
      return { done: true, value: undefined }
    },
  }
  return { [Symbol.asyncIterator]: () => rest }
}

/** The whole stream as one array; throws Fault 'bytes/too-large' above `bytesMax`. */
export async function collect(source: Parts, bytesMax: number): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  for await (const chunk of atMost(chunksOf(source), bytesMax)) parts.push(chunk)
  return concatBytes(parts)
}

/** The whole stream as JSON; throws Fault 'bytes/malformed' if it is invalid. */
export async function collectJson(source: Bytes, bytesMax: number): Promise<unknown> {
  const text = fromUtf8(await collect(source, bytesMax))
  return jsonValue(text ?? '', 'bytes/malformed', 'the body of the request')
}

export function tooLarge(bytesMax: number): Fault {
  return new Fault('bytes/too-large', `The body of the request has more than ${bytesMax} bytes.`, {
    hint: 'Send it in smaller parts.',
  })
}

/** The body of a response to a request that does not accept files. */
export async function* chunksOf(body: Body | undefined): AsyncGenerator<Uint8Array> {
  if (body === undefined) return
  for await (const part of body instanceof Uint8Array ? [body] : body) {
    assert(part instanceof Uint8Array, 'only requests that accept files get them')
    yield part
  }
}

/** Closes a body that nobody will read, so that the origin can stop. */
export function discard(body: Body | undefined): void {
  if (body === undefined || body instanceof Uint8Array) return
  const iterator = body[Symbol.asyncIterator]()
  iterator.return?.().catch(() => {})
}

/** Copies a small slice, which would retain its large buffer. */
export function trimmed(chunk: Uint8Array): Uint8Array {
  return chunk.length * 4 < chunk.buffer.byteLength * 3 ? new Uint8Array(chunk) : chunk
}
