// How records and services check a server at an address.

import { type Check, checkText } from '../../base/health/check-definition.ts'
import { notChecked } from '../../base/health/check-results.ts'
import type { ProbeServer } from '../../base/io/probe-server.ts'
import { createGuard } from '../../base/io/public-address.ts'
import { memoize } from '../../base/memoize.ts'
import type { BaseHost } from '../host.ts'
import type { Target } from './target.ts'

export interface ServerAccess {
  /** Whether this edge may connect to an address. */
  readonly permits: (address: string) => boolean
  readonly probe: ProbeServer
}

interface Server {
  /** The first permitted one is checked. */
  readonly addresses: readonly string[]
  readonly port: number
  readonly host: string | undefined
}

/** Follows reloads of `origin.privateNetworks`. */
export function permittedAddresses({ settings }: Pick<BaseHost, 'settings'>): ServerAccess['permits'] {
  const guard = memoize(
    () => settings['origin.privateNetworks'],
    allowed => createGuard({ allowed: allowed === '' ? [] : allowed.split(','), isOurs: () => false }),
  )
  return address => guard().permits(address)
}

export function checkOfServer(
  { addresses, port, host }: Server,
  check: Check,
  { permits, probe }: ServerAccess,
): Pick<Target, 'pace' | 'probe'> {
  const { intervalS = 1, failures, successes } = check
  const isPlain = /^http:\S*$/.test(checkText(check))
  return {
    pace: { intervalS, failures, successes, successesMax: Math.max(2, Math.floor(32 / intervalS)) },
    async probe({ hasPassed }) {
      const address = addresses.find(permits)
      if (address === undefined)
        return notChecked('its address is private, and not in origin.privateNetworks of the edges')
      return probe({ address, port, host, mayAskAddress: isPlain && !hasPassed }, check)
    },
  }
}
