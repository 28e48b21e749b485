// When to renew a certificate: in the window that the authority proposes (ARI, RFC 9773), or after two thirds of its
// validity.
//
// Before an authority revokes a million certificates, it moves their windows, and clients that follow are done before
// anybody notices. The time within the window is random for each certificate, so that not all clients arrive in the
// same second. Without ARI it is random within a twentieth of the validity. A proposal can only move the time: an
// authority that proposes "now" for every certificate gets an order each fiftieth of a validity, which is less than the
// limits of authorities (five of a name in a week).

import { backoffDelayMs } from '../../base/backoff.ts'
import { isFault } from '../../base/fault.ts'
import type { Random } from '../../base/random.ts'
import { dayMs } from '../../base/time-units.ts'
import { retryAfterMs, type Session } from './acme-session.ts'

export interface RenewalWindow {
  /** Milliseconds since the Unix epoch. */
  readonly start: number
  readonly end: number
}

export interface Validity {
  readonly notBefore: number
  readonly notAfter: number
}

/** What the authority proposes for a certificate. */
export interface RenewalProposal {
  readonly window: RenewalWindow
  /** When to request the proposal again, from now; undefined if the authority does not say. */
  readonly checkAgainMs: number | undefined
}

/** Parses a response of renewalInfo. Undefined if the window is invalid or ends before it starts. */
export function parseWindow(json: Readonly<Record<string, unknown>>): RenewalWindow | undefined {
  const { start, end } = (json['suggestedWindow'] ?? {}) as Record<string, unknown>
  if (typeof start !== 'string' || typeof end !== 'string') return undefined
  const window = { start: Date.parse(start), end: Date.parse(end) }
  return window.end >= window.start ? window : undefined
}

/** When to renew, in ms since the epoch. `position` in [0, 1) is random for each certificate. */
export function renewAt(
  { notBefore, notAfter }: Validity,
  window: RenewalWindow | undefined,
  position: number,
): number {
  const life = notAfter - notBefore
  const wanted = window
    ? window.start + position * (window.end - window.start)
    : notBefore + (life * 2) / 3 + (position * life) / 20
  // A window after the expiry would leave a time without a valid certificate.
  return Math.min(Math.max(wanted, notBefore + life / 50), notAfter - life / 20)
}

/** Undefined if the authority does not answer, or its answer is invalid. */
export async function requestProposal(
  session: Session,
  certId: string | undefined,
  now: () => number,
): Promise<RenewalProposal | undefined> {
  try {
    const url = certId && (await session.resource('renewalInfo'))
    if (!url) return undefined
    const { reply, json } = await session.get(`${url}/${certId}`)
    const window = parseWindow(json)
    return window && { window, checkAgainMs: retryAfterMs(reply, now(), dayMs) }
  } catch (error) {
    if (isFault(error)) return undefined
    throw error
  }
}

const minuteMs = 60_000
const defaultCheckMs = 6 * 3_600_000

/**
 * Delay of the next request for a proposal (RFC 9773 §4.3.2, §4.3.3): as the authority says, from a minute to a day.
 */
export function checkDelayMs(wantedMs: number | undefined): number {
  return Math.min(Math.max(wantedMs ?? defaultCheckMs, minuteMs), dayMs)
}

/** Without an order, the authority had no work, and the cause may be gone within seconds. */
const unstartedBackoffMs = 5000
const unstartedBackoffMsMax = 20_000

/**
 * Delay after a number of consecutive failures. It doubles each time, with 25 % of random variation: from a minute to a
 * day for orders, and from 5 s to 20 s for attempts that started none.
 */
export function backoffMs(failures: number, hasBegun: boolean, random: Random): number {
  const [firstMs, msMax] = hasBegun ? [minuteMs, dayMs] : [unstartedBackoffMs, unstartedBackoffMsMax]
  return backoffDelayMs(firstMs, failures - 1, msMax) * (0.75 + random.next() / 2)
}
