// The use of the limits for domains and their records.

import type { LimitUse } from '../../base/limits/limit-monitor.ts'
import type { Settings } from '../../config/all-settings.ts'
import type { ChangeLogs } from './change-logs.ts'
import { growthShare } from './zone-memory.ts'

export function* domainLimits(
  settings: Settings,
  servedCount: number,
  changeLogs: ChangeLogs,
): Generator<LimitUse> {
  const logs = changeLogs.all()
  yield { name: 'domains.countMax', used: servedCount, max: settings['domains.countMax'] }
  const used = logs.reduce((sum, { bytes }) => sum + bytes, 0)
  yield { name: 'zones.totalBytesMax', used, max: settings['zones.totalBytesMax'], unit: 'bytes' }
  yield {
    name: 'the memory for DNS records',
    used: changeLogs.memoryBytes,
    max: growthShare * changeLogs.memoryMax,
    unit: 'bytes',
    hint: 'Give this server more memory. docs/reference/limits.md explains each limit.',
  }
  for (const { id, bytes } of logs)
    yield {
      name: 'zones.bytesMax',
      site: id.domain,
      used: bytes,
      max: settings['zones.bytesMax'],
      unit: 'bytes',
    }
}
