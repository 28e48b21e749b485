// Rejected versions of owner zones: the reason, and the time of the next attempt.

import { backoffDelayMs } from '../../base/backoff.ts'
import type { Fault } from '../../base/fault.ts'
import type { Refusal, ValidatedZone } from '../dnssec/validate-publication.ts'
import { isLaterSerial } from '../zone/serial.ts'
import { freshnessOf } from './zone-freshness.ts'

const retryMs = 10_000
const retryMsMax = 600_000
const slowRetryMsMax = 86_400_000

/**
 * Returns the delay before the next attempt after `failures` of the same version; infinite if a retry cannot succeed.
 */
export function pauseMs(refusal: Refusal, failures: number): number {
  switch (refusal) {
    case 'broken':
    case 'older':
    case 'foreign':
      return Number.POSITIVE_INFINITY
    case 'missing':
      return backoffDelayMs(retryMs, failures, retryMsMax)
    case 'too slow':
      return backoffDelayMs(retryMsMax, failures, slowRetryMsMax)
    default:
      return retryMsMax
  }
}

/** Maps a fault while loading a zone to a reason. */
export function refusalOf({ code }: Fault): Refusal {
  if (code === 'bytes/too-large') return 'too large'
  return code === 'content/missing' || code === 'net/unreachable' || code === 'store/full'
    ? 'missing'
    : 'broken'
}

interface Version {
  readonly owner: string
  readonly sequence: number
}

/** Returns why a version must not replace the served one; undefined if it may. */
export function isBehind(
  { serial }: ValidatedZone,
  { owner, sequence }: Version,
  served: (Version & { readonly validated: ValidatedZone }) | undefined,
  nowS: number,
): string | undefined {
  if (served === undefined || served.owner !== owner) return undefined
  if (freshnessOf(served.validated.spans, nowS).freshness === 'expired') return undefined
  const last = served.validated.serial
  if (isLaterSerial(serial, last) || (serial === last && sequence > served.sequence)) return undefined
  return `serial ${serial} is not later than ${last}, which is served`
}
