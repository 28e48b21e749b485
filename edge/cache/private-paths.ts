// Learns below which first path segments an origin forbids all storing, such as /api.
//
// Most of these URLs are requested once. So the knowledge about a single URL never helps, and each request would be
// prepared for sharing. One response that may be stored ends this for its segment, in all threads.

import type { Notes } from '../../base/io/threads/notes.ts'
import { detachedString } from '../semantics/detached-string.ts'
import { firstSegment } from '../semantics/request-target.ts'

export const privateResponsesMin = 32
const segmentsMax = 256
const charactersMax = 64

export class PrivatePaths {
  readonly #counts = new Map<string, number | 'mixed'>()
  readonly #hints: Notes

  constructor(hints: Notes) {
    this.#hints = hints
  }

  has(target: string): boolean {
    const segment = firstSegment(target)
    if (this.#counts.get(segment) !== privateResponsesMin) return false
    if (this.#hints.get(`/${segment}`) === 0) return true
    this.#set(segment, 'mixed')
    return false
  }

  noteForbidden(target: string): void {
    const segment = firstSegment(target)
    const count = this.#counts.get(segment) ?? 0
    if (count !== 'mixed' && count < privateResponsesMin) this.#set(segment, count + 1)
  }

  noteStorable(target: string): void {
    const segment = firstSegment(target)
    this.#set(segment, 'mixed')
    if (segment.length <= charactersMax && this.#hints.get(`/${segment}`) === 0)
      this.#hints.set(`/${segment}`, 1)
  }

  #set(segment: string, count: number | 'mixed'): void {
    if (segment.length > charactersMax) return
    // A full table learns no further segment, whose requests are then coalesced as usual.
    if (this.#counts.size >= segmentsMax && !this.#counts.has(segment)) return
    this.#counts.set(detachedString(segment), count)
  }
}
