// The budgets of access rules and of wrong passwords, which hold for all threads together.

import { randomInt } from 'node:crypto'
import { topic } from '../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import type { SharedRates } from '../../base/limits/concurrent-rate-limiter.ts'
import { allocateKeyedRates } from '../../base/limits/keyed-rates.ts'

export const accessRates = topic<undefined, SharedRates>('readers.accessRates')

export function shareAccessRates(group: ThreadGroup | undefined): SharedRates {
  const memory = allocateKeyedRates(randomInt(2 ** 30))
  group?.handle(accessRates, () => memory)
  return memory
}
