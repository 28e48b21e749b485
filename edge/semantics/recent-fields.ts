// Remembers a result for the last header fields of the previous message.
//
// Most responses end with the same objects, such as Date and Via. Comparing their identity costs far less than
// validating or encoding them again.

import type { Field } from './message.ts'

/** The edge appends up to seven fields to those of an origin. */
const placesMax = 20

export class RecentFields<Result> {
  readonly #fields = new Array<Field | undefined>(placesMax).fill(undefined)
  readonly #results = new Array<Result | undefined>(placesMax).fill(undefined)

  /** Returns what was set for the same object, at the same distance from the end of its list. */
  get(fields: readonly Field[], at: number): Result | undefined {
    const place = fields.length - 1 - at
    return place < placesMax && this.#fields[place] === fields[at] ? this.#results[place] : undefined
  }

  set(fields: readonly Field[], at: number, result: Result): Result {
    const place = fields.length - 1 - at
    if (place < placesMax) {
      this.#fields[place] = fields[at]
      this.#results[place] = result
    }
    return result
  }
}
