// Where a user keeps what `inxt service` and `inxt discovery` need.

import { join } from 'node:path'
import { settingsFolder } from '../../../base/io/environment-variables.ts'

/** The key of this machine, the permissions of owners for it, and the domains of the resolver's discovery proxy. */
export function serviceFolder(): string {
  return join(settingsFolder(), 'services')
}
