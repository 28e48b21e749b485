// The use of the limits for domains and their records.

import type { LimitUse } from '../../base/limits/limit-monitor.ts'
import type { Settings } from '../../config/all-settings.ts'

export function* domainLimits(
  settings: Settings,
  servedCount: number,
  logs: readonly { readonly id: { readonly domain: string }; readonly bytes: number }[],
): Generator<LimitUse> {
  yield { name: 'domains.countMax', used: servedCount, max: settings['domains.countMax'] }
  const used = logs.reduce((sum, { bytes }) => sum + bytes, 0)
  yield { name: 'zones.totalBytesMax', used, max: settings['zones.totalBytesMax'], unit: 'bytes' }
  for (const { id, bytes } of logs)
    yield {
      name: 'zones.bytesMax',
      site: id.domain,
      used: bytes,
      max: settings['zones.bytesMax'],
      unit: 'bytes',
    }
}
