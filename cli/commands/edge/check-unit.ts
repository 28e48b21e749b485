// Finds an edge that runs now, and would not start after a reboot.

import { existsSync, globSync } from 'node:fs'
import {
  type Checks,
  notApplicable,
  notChecked,
  nothingFound,
  warning,
} from '../../../client/checks/check-result.ts'
import { isServiceOf } from './remove-service.ts'
import { unitFileOf } from './systemd-service.ts'

/** Reads the links of `systemctl enable`, because the dashboard runs this check inside the restricted service. */
export async function checkUnit(data: string): Promise<Checks> {
  const isOwn = existsSync(unitFileOf('inxt-edge')) && (await isServiceOf(data).catch(() => undefined))
  if (isOwn === undefined) return [notChecked('unit', 'the file of the service inxt-edge cannot be read')]
  if (!isOwn) return notApplicable
  if (globSync('/etc/systemd/system/*.{wants,requires}/inxt-edge.service').length > 0) return nothingFound
  const what = 'the service inxt-edge is disabled, so the edge will not start after a reboot'
  return [warning('unit', what, 'Run `sudo systemctl enable inxt-edge`.')]
}
