// Counts the requests that the functions of each site send, for all threads. Two sites may share a counter, which at
// worst skips a comparison of responses (compare-responses.ts).

import { crc32 } from 'node:zlib'

export type SentRequests = Int32Array<SharedArrayBuffer>

const counters = 16_384

export const createSentRequests = (): SentRequests => new Int32Array(new SharedArrayBuffer(4 * counters))

export function countSent(all: SentRequests, label: string): void {
  Atomics.add(all, crc32(label) % counters, 1)
}

export function sentBy(all: SentRequests, label: string): number {
  return Atomics.load(all, crc32(label) % counters)
}
