// When and how people are warned that a credential expires.

import type { TeamKey } from './roster.ts'

export const noticeMs = 14 * 86_400_000

export function expiryText(what: string, untilAt: number, date: number): string {
  const time = new Date(untilAt).toISOString().slice(0, 16).replace('T', ' ')
  return `${what} ${untilAt <= date ? 'expired' : 'expires'} at ${time} UTC`
}

/** Returns a warning from two weeks before the expiry, or in the last third of a shorter lifetime. */
export function keyExpiry(
  { name, untilAt, madeAt = 0, isRevoked }: TeamKey,
  date: number,
): { cause: string; hint: string } | undefined {
  if (untilAt === undefined || isRevoked) return undefined
  if (untilAt - date > Math.min(noticeMs, (untilAt - madeAt) / 3)) return undefined
  const revoke = untilAt > date ? `, and then run \`inxt key revoke ${name}\`` : ''
  return {
    cause: expiryText(`the key ${name}`, untilAt, date),
    hint: `Give its programs a key from \`inxt key new\`${revoke}.`,
  }
}
