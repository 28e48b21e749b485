// Estimates the heap that a change takes in a log. The text is enough, so an edge can refuse it before parsing it.
//
// memory-of-change.test.ts compares the estimate with the real heap for several kinds of records.

import type { SignedChange } from './signed-change.ts'

const bytesPerChange = 500
const bytesPerObject = 250
/** No records take more than this multiple of their text. Objects in unknown fields are counted, but not kept. */
const expansionMax = 12
/** Writes and records are JSON objects. The target of an alias has further entries in the indexes. */
const objects = /\{\s*"|"CNAME"|"ALIAS"/g

const known = new WeakMap<SignedChange, number>()

function estimate(body: string): number {
  let count = 0
  while (objects.test(body)) count++
  const bytesPerCharacter = Buffer.byteLength(body) === body.length ? 1 : 2
  // A log has the text, and the strings that were parsed from it.
  const bytes = 2 * bytesPerCharacter * body.length + bytesPerObject * count
  return bytesPerChange + Math.min(bytes, expansionMax * body.length)
}

export function memoryOfChange(signed: SignedChange): number {
  return known.getOrInsertComputed(signed, () => estimate(signed.body))
}

export function memoryOfChanges(changes: Iterable<SignedChange>): number {
  let bytes = 0
  for (const signed of changes) bytes += memoryOfChange(signed)
  return bytes
}
