// Logs the connections and requests that the HTTP server refuses because a limit is reached.

import type { Clock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import { throttleReport } from '../../base/io/log-throttle.ts'
import type { Meter } from '../../base/meter.ts'
import type { SettingName } from '../../config/all-settings.ts'

/** Counters of refusals, with the setting that an operator would change. */
export const settingOfRefusal: ReadonlyMap<string, SettingName> = new Map([
  ['http.refused', 'http.connectionsMax'],
  ['http.limited.rate', 'http.requestsPerClientPerS'],
  ['http.limited.site', 'http.activeResponsesMax'],
  ['http.limited.buffers', 'http.rateMinBytesPerS'],
  ['http.tls.limited', 'http.handshakesPerClientPerS'],
])

/** Returns a meter for the HTTP server, which counts in `meter`. */
export function withLimitLog(meter: Meter, log: Log, clock?: Pick<Clock, 'after'>): Meter {
  const refused = new Map<SettingName, number>()
  const note = throttleReport(() => {
    log.warn(
      { refused: Object.fromEntries(refused) },
      'HTTP connections or requests were refused: a limit is reached',
    )
    refused.clear()
  }, clock)
  return {
    ...meter,
    count(name, by = 1) {
      meter.count(name, by)
      const setting = settingOfRefusal.get(name)
      if (setting === undefined) return
      refused.set(setting, (refused.get(setting) ?? 0) + by)
      note()
    },
  }
}
