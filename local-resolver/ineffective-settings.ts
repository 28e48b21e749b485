// Finds settings that the resolver can load, but that would have no effect.
//
// The page refuses new ones. Those of the file are only reported, because a refusal at the start would end DNS.

import { isInNetworks, parseIpNetwork } from '../base/ip-address.ts'
import { isHostName } from './filter/parse-block-lists.ts'
import { hardwareAddressIn } from './hardware-address.ts'
import { isHostsLine } from './io/rule-sources.ts'
import type { GivenSettings } from './resolver-settings.ts'

/** Returns each mistake with its remedy. */
export function ineffectiveSettings({
  localRecords = [],
  clients = [],
}: Pick<GivenSettings, 'localRecords' | 'clients'>): string[] {
  const shared = clients.flatMap(({ addresses }, i) => {
    const earlier = clients.slice(0, i).flatMap(client => client.addresses)
    return addresses.filter(address => earlier.some(other => hides(other, address)))
  })
  return [
    ...localRecords
      .filter(line => isHostsLine(line) && !hasHostNames(line))
      .map(
        line =>
          `"${line.slice(0, 100)}" is not an address with host names. ` +
          'Write the names without a scheme or port, as in "192.168.1.9 nas.lan".',
      ),
    ...[...new Set(shared)].map(
      address =>
        `Two clients have the address ${address}, and only the first applies. Give that one the rules of both.`,
    ),
  ]
}

/** A single address precedes all networks, and an earlier network precedes those within it. */
function hides(earlier: string, later: string): boolean {
  const [outer, inner] = [parseIpNetwork(earlier), later.includes('/') && parseIpNetwork(later)]
  if (outer && inner) return outer.bits <= inner.bits && isInNetworks(later.split('/')[0]!, [outer])
  const plain = (text: string): string => hardwareAddressIn(text) ?? text.toLowerCase()
  return plain(earlier) === plain(later)
}

/** The reader of hosts files skips what is no name. */
function hasHostNames(line: string): boolean {
  const [, ...names] = line
    .replace(/#.*/, '')
    .split(/[\s,]+/)
    .filter(Boolean)
  return names.length > 0 && names.every(isHostName)
}
