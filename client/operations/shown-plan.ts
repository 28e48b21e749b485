// Binds a confirmation to the plan that a person has seen. Others can change the network while the person reads.

import { createHash } from 'node:crypto'
import { Fault } from '../../base/fault.ts'

/** Hashes a plan, ignoring list order, because edges answer in any order. */
export function digestOf(plan: unknown): string {
  const text = JSON.stringify(plan, (_, value) => (Array.isArray(value) ? value.map(digestOf).sort() : value))
  return createHash('sha256').update(`${text}`).digest('hex')
}

/** `shown` is the digest of an earlier plan, and `what` the message if `plan` differs. Fault input/declined. */
export function requireShown(
  shown: string | undefined,
  plan: unknown,
  what: string,
  hint = 'Review it, and confirm again.',
): void {
  if (digestOf(plan) !== shown)
    throw new Fault('input/declined', what, { meaning: 'Nothing was changed.', hint })
}
