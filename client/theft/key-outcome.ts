// How far the replacement of a key has come.

import { isFault } from '../../base/fault.ts'

export interface KeyOutcome {
  readonly kind: 'invitation' | 'tls' | 'zone'
  /** Id of the invitation, host or domain. */
  readonly subject: string
  /** `waiting`: caches must expire before the next step. `blocked`: `text` says what a person must do first. */
  readonly state: 'done' | 'waiting' | 'blocked'
  readonly text: string
  /** Time of the next step while `waiting`, in ms since the epoch. */
  readonly nextAt?: number
}

/** Turns a Fault into an outcome, so that one failure does not keep other keys from being replaced. */
export function blockedBy(kind: KeyOutcome['kind'], subject: string): (error: unknown) => KeyOutcome {
  return error => {
    if (!isFault(error)) throw error
    return { kind, subject, state: 'blocked', text: `${error.message.replace(/\.$/, '')}. ${error.hint}` }
  }
}
