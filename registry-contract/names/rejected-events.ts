// The last invalid events, for people: the reason why a name shows no content is listed here.
//
// Number and length of the lines are limited and unprintable characters replaced, because anybody can set any bytes
// as the content of their name.

import type { Refusal } from './apply-event.ts'

export interface RefusedEvent {
  readonly block: number
  /** This is a name such as `ContenthashChanged`, or `unknown`. */
  readonly event: string
  readonly refusal: Refusal
  /** The subject is a label if that is known, and otherwise a node, a peer key or a domain's hash. */
  readonly of: string
  readonly why: string
}

const countMax = 32
const lengthMax = 120

export interface RefusedList {
  add(event: RefusedEvent): void
  /** Returns the oldest event first. */
  list(): readonly RefusedEvent[]
  /** Removes events of blocks above `number`, which are not part of the chain any more. */
  rewindTo(number: number): void
}

function printable(text: string): string {
  return text.slice(0, lengthMax).replace(/[^\x20-\x7e]/g, '?')
}

export function createRefusedList(): RefusedList {
  let events: RefusedEvent[] = []
  return {
    add(event) {
      events.push({ ...event, of: printable(event.of), why: printable(event.why) })
      if (events.length > countMax) events.shift()
    },
    list: () => [...events],
    rewindTo(number) {
      events = events.filter(event => event.block <= number)
    },
  }
}
