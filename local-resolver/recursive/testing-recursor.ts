// A recursor over the small Internet of resolver/delegation/testing-internet.ts, for tests.

import type { Clock } from '../../base/io/clock.ts'
import { seededRandom } from '../../base/random.ts'
import { createDelegationCache } from '../../resolver/delegation/delegation-cache.ts'
import { type Question, rootOf } from '../../resolver/delegation/iterative-lookup.ts'
import { ServerTimes } from '../../resolver/delegation/server-response-times.ts'
import type { Message } from '../../resolver/wire/message.ts'
import { createZoneServerQueries } from './query-zone-servers.ts'
import { Recursor, type RecursorOptions } from './recursor.ts'
import { ValidatedAnswers } from './validated-answer-cache.ts'

/** A clock that the test advances manually. */
export interface TestClock extends Clock {
  advance(ms: number): void
}

export function createTestClock(startAt: number): TestClock {
  let now = startAt
  const timers = new Set<{ readonly at: number; readonly action: () => void }>()
  return {
    now: () => now,
    after(delayMs, action) {
      const timer = { at: now + delayMs, action }
      timers.add(timer)
      return () => void timers.delete(timer)
    },
    advance(ms) {
      now += ms
      for (const timer of [...timers].sort((a, b) => a.at - b.at)) {
        if (timer.at <= now && timers.delete(timer)) timer.action()
      }
    },
  }
}

export function testRecursor(
  roots: readonly string[],
  answer: (question: Question) => Message | undefined | Promise<Message | undefined>,
  clock: Clock,
  options: Partial<RecursorOptions> = {},
): Recursor {
  const { now } = clock
  const upstream = createZoneServerQueries({
    exchange: async question => answer(question),
    cache: createDelegationCache(rootOf(roots), 1000, now),
    random: seededRandom(1),
    times: new ServerTimes(),
    now,
    onDs: (zone, ds) => recursor.expectKeys(zone, ds),
  })
  const recursor: Recursor = new Recursor({
    store: new ValidatedAnswers(4 << 20, [1, 2]),
    upstream,
    anchors: [],
    negativeAnchors: [],
    clock,
    wallNow: now,
    staleMaxS: 86_400,
    later: work => work(),
    ...options,
  })
  return recursor
}
