// A time before which an authority wants no order for a host. Its text is also how one edge tells another.

import { Fault } from '../../base/fault.ts'

export interface Pause {
  /** This is the URL of the directory. */
  readonly authority: string
  /** The time is in ms since the epoch. */
  readonly endsAt: number
  readonly reason: string
}

export function pauseFault({ authority, endsAt, reason }: Pause): Fault {
  const end = new Date(endsAt).toISOString()
  return new Fault('certificate/refused', `${authority} asked for a pause until ${end}: ${reason}`)
}

/** Finds the text of `pauseFault` in an error message. */
export function parsePause(message: string): Pause | undefined {
  const [, authority, end, reason] = /(\S+) asked for a pause until (\S+Z): (.*)/.exec(message) ?? []
  const endsAt = Date.parse(end ?? '')
  return Number.isNaN(endsAt) ? undefined : { authority: authority!, endsAt, reason: reason! }
}
