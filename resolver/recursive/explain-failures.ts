// Explains failures whose cause is this machine or its network: a user can do something about them, and a server of
// the Internet cannot.

import { rcodes } from '../wire/codes.ts'
import { reasons } from './extended-dns-error.ts'
import type { Resolution } from './recursor.ts'

export interface FailureTextOptions {
  readonly hasNetwork: () => boolean
  /** Receives a problem when it begins, and null when it is over. */
  readonly onChange: (problem: string | null) => void
}

export interface FailureTexts {
  /** Returns the resolution with a reason that helps. Its argument is an answer from elsewhere. */
  explain(resolution: Resolution): Resolution
  /** Returns the problem that stops look-ups at the moment. */
  read(): string | null
}

const noNetwork = 'this machine has no network connection'
/** Clients show a hundred characters or so. */
const noRoot =
  'no root server answers: run `inxt resolver login` for a log-in page, or use --forward /etc/resolv.conf'
const wrongClock = 'the clock of this machine seems to be wrong'
/** The root, or a domain of the first level: their signatures are renewed in time. */
const ofHighZone = /^[\w-]*\. the signature/

export function createFailureTexts({ hasNetwork, onChange }: FailureTextOptions): FailureTexts {
  let current: string | null = null
  const set = (problem: string | null): void => {
    if (problem !== current) onChange(problem)
    current = problem
  }
  const problemOf = ({ reason }: Resolution): string | undefined => {
    const { code, text } = reason ?? { code: 0, text: '' }
    // Many zones forget to renew a signature, and none makes it too early.
    if (code === reasons.signatureNotYetValid || (code === reasons.signatureExpired && ofHighZone.test(text)))
      return wrongClock
    if (code !== reasons.noReachableAuthority) return undefined
    if (!hasNetwork()) return noNetwork
    return text.startsWith('no server of the root ') ? noRoot : undefined
  }
  return {
    explain(resolution) {
      if (resolution.rcode !== rcodes.SERVFAIL) {
        if (!resolution.isCached && !resolution.isStale) set(null)
        return resolution
      }
      const problem = problemOf(resolution)
      if (problem === undefined) return resolution
      set(problem)
      const { code, text } = resolution.reason!
      return { ...resolution, reason: { code, text: `${problem} (${text})` } }
    },
    read: () => current,
  }
}
