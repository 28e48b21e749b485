// Holds requests while their origin accepts no connection, as during a restart. Nothing has been sent then, so a
// request of any method can be tried again.
//
// While attempts fail, one request of a thread tries in each interval. After an interval without a failure, all do.

import type { Clock } from '../../base/io/clock.ts'
import type { SharedFairShare } from '../../base/io/threads/joint-fair-share.ts'
import { type Cancellation, cancellationOf, type Watcher } from '../semantics/cancellation.ts'
import type { Origin, OriginRequest, Outcome } from './origin-messages.ts'
import { clientOf } from './site-slots.ts'

interface WaitOptions extends Clock {
  /** Longest wait of one request; 0 for none. */
  readonly waitMs: number
  /** Limit on waiting requests. Further ones fail at once. */
  readonly waiting: SharedFairShare | 'none'
}

const intervalMs = 250

const isDown = (outcome: Outcome): boolean =>
  'failure' in outcome && outcome.failure === 'down' && !outcome.isOfHost && !outcome.isStopped

export function withRestartWait(origin: Origin, { waitMs, waiting, now, after }: WaitOptions): Origin {
  if (waitMs === 0 || waiting === 'none') return origin
  /** Functions that resume the waiting requests, oldest first. */
  const queue = new Set<() => void>()
  let hasFailed = false
  let hasTimer = false
  const tick = (): void => {
    for (const resume of queue) {
      resume()
      if (hasFailed) break
    }
    hasFailed = false
    hasTimer = queue.size > 0
    if (hasTimer) after(intervalMs, tick)
  }
  const nextTurn = (cancellation: Cancellation, leftMs: number): Promise<void> =>
    new Promise(resolve => {
      const resume = (): void => {
        queue.delete(resume)
        cancelTimer()
        cancellation.unwatch(watcher)
        resolve()
      }
      const watcher: Watcher = { cancelled: resume }
      const cancelTimer = after(leftMs, resume)
      cancellation.watch(watcher)
      queue.add(resume)
      if (!hasTimer) after(intervalMs, tick)
      hasTimer = true
    })
  const retry = async (request: OriginRequest, outcome: Outcome): Promise<Outcome> => {
    const cancellation = cancellationOf(request)
    const client = clientOf(request.client)
    const endsAt = now() + waitMs
    while (isDown(outcome) && now() < endsAt && waiting.acquire(client)) {
      hasFailed = true
      if (cancellation.reason === undefined) await nextTurn(cancellation, endsAt - now())
      waiting.release(client)
      if (cancellation.reason !== undefined) throw cancellation.reason
      outcome = await origin.request(request)
    }
    return outcome
  }
  return {
    name: origin.name,
    request: request =>
      origin
        .request(request)
        // A check must report the outage.
        .then(outcome =>
          isDown(outcome) && request.check === undefined ? retry(request, outcome) : outcome,
        ),
  }
}
