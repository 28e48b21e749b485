// Learns below which first path segments an origin forbids all storing, such as /api.
//
// Most of these URLs are requested once. So the knowledge about a single URL never helps, and each request would be
// prepared for sharing. One response that may be stored ends this for its segment.

import { detachedString } from '../semantics/detached-string.ts'
import { firstSegment } from '../semantics/request-target.ts'

export const privateResponsesMin = 32
const segmentsMax = 256
const charactersMax = 64

export class PrivatePaths {
  readonly #counts = new Map<string, number | 'mixed'>()

  has(target: string): boolean {
    return this.#counts.get(firstSegment(target)) === privateResponsesMin
  }

  noteForbidden(target: string): void {
    const segment = firstSegment(target)
    const count = this.#counts.get(segment) ?? 0
    if (count !== 'mixed' && count < privateResponsesMin) this.#set(segment, count + 1)
  }

  noteStorable(target: string): void {
    this.#set(firstSegment(target), 'mixed')
  }

  #set(segment: string, count: number | 'mixed'): void {
    if (segment.length > charactersMax) return
    // A full table learns no further segment, whose requests are then coalesced as usual.
    if (this.#counts.size >= segmentsMax && !this.#counts.has(segment)) return
    this.#counts.set(detachedString(segment), count)
  }
}
