// A time before which an authority wants no order for a host. Its text is also how one edge tells another.

import { protocolPhrases } from '../../base/api/protocol-phrases.ts'
import { Fault } from '../../base/fault.ts'

export interface Pause {
  /** Directory URL. */
  readonly authority: string
  /** Unix time in ms. */
  readonly endsAt: number
  readonly reason: string
}

const pausePattern = new RegExp(`(\\S+) ${protocolPhrases.authorityPause} (\\S+Z): (.*)`)

export function pauseFault({ authority, endsAt, reason }: Pause): Fault {
  const end = new Date(endsAt).toISOString()
  return new Fault('certificate/refused', `${authority} ${protocolPhrases.authorityPause} ${end}: ${reason}`)
}

/** Finds the text of `pauseFault` in an error message. */
export function parsePause(message: string): Pause | undefined {
  const [, authority, end, reason] = pausePattern.exec(message) ?? []
  const endsAt = Date.parse(end ?? '')
  return Number.isNaN(endsAt) ? undefined : { authority: authority!, endsAt, reason: reason! }
}
