// Asks the observers of this edge to probe the sites whose visitors have stopped (overlay/health/quiet-sites.ts).

import * as v from 'valibot'
import { withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { RateLimiter } from '../../../base/limits/rate-limiter.ts'
import type { FaultReports } from '../../../overlay/health/fault-reports.ts'
import { QuietSites } from '../../../overlay/health/quiet-sites.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { Network } from '../../live-network.ts'

const turnMs = 3000

export function reportQuietSites(
  { log, stack }: EdgeContext,
  network: Network,
  reports: FaultReports,
): QuietSites {
  const sites = new QuietSites(realClock.now)
  const limiter = new RateLimiter({ perS: 1000 / turnMs, burst: 4, clientsMax: 4096 })
  const ask = openJsonRequests(network.overlay.channel, log, {
    name: 'quiet-site',
    request: v.object({ label: v.pipe(v.string(), v.maxLength(63)) }),
    response: v.object({}),
    bytesMax: 256,
    timeoutMs: turnMs,
    answer({ label }, from) {
      if (limiter.take(from, realClock.now())) reports.checkSite(from, label)
      return {}
    },
  })
  let turns = 0
  const turn = async (): Promise<void> => {
    const label = sites.take()
    if (label === undefined) return
    const observers = reports.observers()
    for (let i = 0; i < observers.length; i++)
      if (await ask(observers[turns++ % observers.length]!, { label }).catch(withoutFault)) return
  }
  stack.defer(startInterval(turnMs, turn, err => log.error({ err }, 'reporting quiet sites failed')))
  return sites
}
