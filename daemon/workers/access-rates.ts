// The budgets of access rules and of wrong passwords, and the bans, which hold for all threads together.

import { topic } from '../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import { allocateLimits, type LimitMemory } from '../../edge/rules/client-limits.ts'

export const accessRates = topic<undefined, LimitMemory>('workers.accessRates')

export function shareAccessRates(group: ThreadGroup | undefined, memory = allocateLimits()): LimitMemory {
  group?.handle(accessRates, () => memory)
  return memory
}
