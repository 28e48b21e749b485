// Logs what the DNS rate limit holds back: once a second after the first answer, then once a minute.

import type { Clock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import { throttleReport } from '../../base/io/log-throttle.ts'
import { addressText } from '../../base/ip-address.ts'
import type { LimitOptions } from '../authoritative/response-rate-limit.ts'
import { networkText } from './query-log.ts'

/** Networks that are counted within an interval; a flood may have any number. */
const networksMax = 1000

export function createLimitLog(
  log: Log,
  clock?: Pick<Clock, 'after'>,
): NonNullable<LimitOptions['onLimited']> {
  let truncated = 0
  let dropped = 0
  const networks = new Map<string, number>()
  const note = throttleReport(() => {
    const [network] = [...networks].sort(([, a], [, b]) => b - a)[0] ?? []
    log.warn({ truncated, dropped, network }, 'the rate limit suppressed DNS responses (dns.rrl.*)')
    truncated = dropped = 0
    networks.clear()
  }, clock)
  return (address, result) => {
    if (result === 'drop') dropped++
    else truncated++
    const network = networkText(addressText(address))
    if (networks.size < networksMax || networks.has(network))
      networks.set(network, (networks.get(network) ?? 0) + 1)
    note()
  }
}
