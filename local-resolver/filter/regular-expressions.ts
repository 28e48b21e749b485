// Regular expressions of block lists, matched by RE2's algorithm. JavaScript's own matcher backtracks, so one line of a
// list could stop the resolver for hours.

import { RE2JS, RE2JSException, RE2Set } from 're2js'
import type { Matcher } from './blocked-names.ts'

/** A name costs up to its length times the size of all programs. A usual expression has about 30 instructions. */
const instructionsMax = 20_000

export function createMatcher(): Matcher {
  const set = new RE2Set(RE2Set.UNANCHORED, RE2JS.CASE_INSENSITIVE)
  let instructions = 0
  return {
    add(expression) {
      try {
        const size = RE2JS.compile(expression).programSize()
        if (instructions + size > instructionsMax) return false
        set.add(expression)
        instructions += size
        return true
      } catch (error) {
        if (error instanceof RE2JSException) return false
        throw error
      }
    },
    match: text => set.match(text),
  }
}
