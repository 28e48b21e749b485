// Splits a request for a bucket into its JSON and the content after it.

import { concatBytes } from '../../../../base/bytes.ts'
import { Fault } from '../../../../base/fault.ts'
import { exactly } from '../../../../edge/semantics/body.ts'
import type { Content } from './bucket.ts'

/** A request may delete a thousand long keys. */
const headBytesMax = 2 * 1024 * 1024

/** Splits a body into a text of `headBytes` and a content of `size` bytes. Fault bytes/malformed. */
export async function withHead<Result>(
  body: AsyncIterable<Uint8Array>,
  headBytes: number,
  size: number,
  use: (head: string, content: Content) => Promise<Result>,
): Promise<Result> {
  if (!(headBytes >= 0 && headBytes <= headBytesMax && size >= 0))
    throw new Fault('bytes/malformed', 'the sizes of the request are wrong')
  const chunks = exactly(body, headBytes + size)
  try {
    const first: Uint8Array[] = []
    for (let bytes = 0; bytes < headBytes; bytes += first.at(-1)!.length)
      first.push((await chunks.next()).value)
    const start = Buffer.from(concatBytes(first))
    const content = { size, chunks: joined(start.subarray(headBytes), chunks) }
    return await use(start.toString('utf8', 0, headBytes), content)
  } finally {
    await chunks.return(undefined)
  }
}

export async function* joined(
  first: Uint8Array,
  rest: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  if (first.length > 0) yield first
  yield* rest
}
