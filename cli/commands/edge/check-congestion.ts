// Checks that connections to distant edges keep their speed after a pause (overlay/io/warm-connections.ts).

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { EdgeStatus } from '../../../base/api/edge.ts'
import {
  type Checks,
  notApplicable,
  notChecked,
  nothingFound,
  warning,
} from '../../../client/checks/check-result.ts'

/** Below this round trip, a slow start is hardly noticed. */
const distantMs = 30
const name = 'distance'

export async function checkCongestion(
  status: Pick<EdgeStatus, 'members' | 'missingAddOns'> | undefined,
  folder = '/proc/sys/net/ipv4',
): Promise<Checks> {
  if (!status?.members.some(({ rttMs }) => (rttMs.measured ?? 0) >= distantMs)) return notApplicable
  const read = (setting: string) => readFile(join(folder, `tcp_${setting}`), 'utf8').catch(() => '')
  const hasAddOn = !status.missingAddOns.includes('tcp')
  const usable = await read(hasAddOn ? 'allowed_congestion_control' : 'congestion_control')
  if (/\bbbr\b/.test(usable) || (await read('slow_start_after_idle')).trim() === '0') return nothingFound
  if (usable === '') return [notChecked(name, 'the kernel does not list its congestion controls')]
  const hint = hasAddOn
    ? 'Run `modprobe tcp_bbr` on the host, and restart the edge. Or set net.ipv4.tcp_slow_start_after_idle=0.'
    : 'Set net.ipv4.tcp_slow_start_after_idle=0.'
  return [warning(name, 'connections to distant edges start slowly after each pause', hint)]
}
