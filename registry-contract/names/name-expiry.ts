// The warning before and after the term of a name ends.

import { dayMs } from '../../base/time-units.ts'

/** Time that an owner has to notice the warning and renew. */
export const renewalMs = 30 * dayMs

/** Time after the expiry in which nobody else can register a name (`GRACE` of the contracts). */
export const graceMs = 90 * dayMs

/** The names of a private network have the latest expiry that the contract can store. */
export function neverExpires(expiresAt: number): boolean {
  return expiresAt === (2 ** 40 - 1) * 1000
}

/** Returns undefined while there is more time than `renewalMs`. */
export function expiryWarning(label: string, expiresAt: number, now: number): string | undefined {
  if (expiresAt - now >= renewalMs) return undefined
  const time = new Date(expiresAt).toISOString().slice(0, 16).replace('T', ' ')
  if (now >= expiresAt + graceMs)
    return `${label} expired on ${time} UTC, and anybody can register it. Run: inxt name register ${label}`
  if (now >= expiresAt)
    return `${label} expired on ${time} UTC, so its site and zone are offline. Run: inxt name renew ${label}`
  return `${label} expires on ${time} UTC, and its site and zone stop then. Run: inxt name renew ${label}`
}
