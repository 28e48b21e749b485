// Signs the zone of the edge's suffix online, if the operator provides its keys (`dns.signingKeysFolder`).

import { Fault } from '../../base/fault.ts'
import { memoize } from '../../base/memoize.ts'
import { withDelegations } from '../../resolver/dnssec/child-delegations.ts'
import { types } from '../../resolver/wire/codes.ts'
import { foldCase, isWithin, parseName } from '../../resolver/wire/name.ts'
import type { Servers } from '../../resolver/zone/edge-name-servers.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import type { EdgeContext } from '../../services/edge-context.ts'

export interface OnlineSuffix {
  /** Returns the signed zone of the suffix. Those of `children` that lie below it become delegations. */
  sign(suffix: Zone, servers: Servers, children: () => readonly Zone[]): Zone
}

/**
 * Returns undefined if no key folder is set. Faults: config/unreadable, config/invalid, state/broken, wallet/locked.
 */
export async function openOnlineSuffix({
  settings,
  log,
  stack,
}: Pick<EdgeContext, 'settings' | 'log' | 'stack'>): Promise<OnlineSuffix | undefined> {
  const folder = settings['dns.signingKeysFolder']
  const suffix = settings['edge.suffix']
  if (folder === '') return undefined
  const { openOnlineSigning } = await import('../../resolver/dnssec/io/online-signing.ts')
  const signing = await openOnlineSigning(folder, foldCase(parseName(suffix)), log)
  if (signing === undefined) {
    throw new Fault('config/unreadable', `dns.signingKeysFolder: ${folder} has no keys of ${suffix}`, {
      hint: `Create them with \`inxt domain zone keys --make --zone ${suffix} --keys ${folder}\`.`,
    })
  }
  stack.use(signing)
  return {
    sign(zone, servers, children) {
      const childZones = memoize(children, all =>
        all.filter(({ apex }) => apex !== zone.apex && isWithin(apex, zone.apex)),
      )
      const siteTypes = memoize(servers.servers, all => [
        ...(all.some(({ address }) => address.ipv4) ? [types.A] : []),
        ...(all.some(({ address }) => address.ipv6) ? [types.AAAA] : []),
        ...(all.some(({ address }) => address.httpsPort) ? [types.HTTPS] : []),
      ])
      return signing.sign(withDelegations(zone, childZones), {
        ttlS: settings['dns.addressTtlS'],
        types: siteTypes,
      })
    },
  }
}
