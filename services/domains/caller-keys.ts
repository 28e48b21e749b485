// What the routes of domains need to know of a caller in a private network.

import type { RouteRequest } from '../../edge/dependencies.ts'

type Caller = Pick<RouteRequest, 'client' | 'peer' | 'fields'>

export interface CallerKeys {
  hasValidKey(caller: Caller): Promise<boolean>
  /** Returns a test for the domains whose records the caller may read. */
  zonesReadableBy(caller: Caller): Promise<(domain: string) => boolean>
}
