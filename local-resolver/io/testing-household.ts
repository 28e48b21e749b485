// The queries of a household on a clock of their own, for tests and benchmarks of the counts and the log.

import { ClockHistory } from '../../base/clock-history.ts'
import type { Clock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { seededRandom } from '../../base/random.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { outcomeOf } from '../recursive/query-outcome.ts'
import { localResolution } from '../recursive/responder.ts'
import { QueryHistory } from './query-history.ts'

/** Relative number of queries in each hour of the day. */
const activity = [3, 2, 1, 1, 1, 2, 5, 11, 9, 6, 6, 7, 9, 8, 8, 10, 12, 14, 17, 20, 21, 17, 11, 6]
const hosts = ['www', 'api', 'cdn', 'login', 'images', 'push']
const sites = ['video', 'news', 'chat', 'mail', 'games', 'school', 'weather', 'music', 'shop', 'maps', 'bank']
const trackers = ['ads', 'metrics', 'pixel', 'telemetry']
const namesMax = 10_000

/** Seven devices ask: 192.168.1.21 to 192.168.1.27. */
export async function openHousehold(folder: string, startAt: number, logDays = 7) {
  let now = startAt
  let timer = Promise.withResolvers<{ readonly at: number; readonly action: () => void }>()
  const clock: Clock = {
    now: () => now,
    after(delayMs, action) {
      timer.resolve({ at: now + delayMs, action })
      return () => {}
    },
  }
  const clockHistory = new ClockHistory(clock.now, clock.now)
  const history = await QueryHistory.open({ folder, collect() {}, clock, clockHistory, log: silentLog })
  await history.apply({ queryLog: 'clients', logDays })
  const random = seededRandom(1)

  /** Passes the time, and calls `afterWrite` after each periodic write. */
  const waitUntil = async (at: number, afterWrite?: () => void): Promise<void> => {
    for (let next = await timer.promise; next.at <= at; next = await timer.promise) {
      now = next.at
      timer = Promise.withResolvers()
      next.action()
      await timer.promise
      afterWrite?.()
    }
    now = at
  }
  /** A few names are frequent, and most are rare. A sixth of them are blocked. */
  const ask = (): void => {
    const rank = Math.floor(namesMax ** random.next())
    const isBlocked = rank % 6 === 2
    const site = `${sites[rank % sites.length]}${rank < 60 ? '' : `-${rank}`}.example`
    const name = parseName(isBlocked ? `${trackers[rank % 4]}.${site}` : `${hosts[rank % 6]}.${site}`)
    const source = isBlocked ? 'blocked by filter.txt' : 'tls://9.9.9.9#dns.quad9.net'
    const isCached = !isBlocked && random.next() < 0.7
    const reason = isBlocked ? { code: reasons.blocked, text: source } : undefined
    const resolution = localResolution(rcodes.NOERROR, [], { ttlS: 60, source, isCached, reason })
    const outcome = outcomeOf(name, random.next() < 0.6 ? types.A : types.AAAA, resolution)
    const client = `192.168.1.${21 + Math.floor(7 * random.next() ** 1.5)}`
    history.statistics.count(outcome, client, now, isCached || isBlocked ? 0 : 10 + 60 * random.next())
  }
  /** Spreads `count` queries over the next 24 hours. */
  const liveOneDay = async (count: number, afterWrite?: () => void): Promise<void> => {
    const from = now
    const weights = Array.from(
      { length: 1440 },
      (_, minute) => activity[new Date(from + minute * 60_000).getHours()]! * (0.2 + random.next() ** 3),
    )
    const whole = weights.reduce((sum, weight) => sum + weight)
    let [passed, asked] = [0, 0]
    for (const [minute, weight] of weights.entries()) {
      passed += weight
      const inMinute = Math.round((count * passed) / whole) - asked
      for (let i = 0; i < inMinute; i++, asked++) {
        await waitUntil(from + Math.floor(60_000 * (minute + i / inMinute)), afterWrite)
        ask()
      }
    }
    await waitUntil(from + 86_400_000, afterWrite)
  }
  return { history, ask, liveOneDay, wait: (ms: number) => waitUntil(now + ms) }
}
