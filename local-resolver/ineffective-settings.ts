// Finds settings that the resolver can load, but that would have no effect.
//
// The page refuses new ones. Those of the file are only reported, because a refusal at the start would end DNS.

import { isHostName } from './filter/parse-block-lists.ts'
import { hardwareAddressIn } from './hardware-address.ts'
import { isHostsLine } from './io/rule-sources.ts'
import type { GivenSettings } from './resolver-settings.ts'

/** Returns each mistake with its remedy. */
export function ineffectiveSettings({
  localRecords = [],
  clients = [],
}: Pick<GivenSettings, 'localRecords' | 'clients'>): string[] {
  const shared = clients
    .flatMap(({ addresses }) => [
      ...new Set(addresses.map(text => hardwareAddressIn(text) ?? text.toLowerCase())),
    ])
    .filter((address, i, all) => all.indexOf(address) < i)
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

/** The reader of hosts files skips what is no name. */
function hasHostNames(line: string): boolean {
  const [, ...names] = line
    .replace(/#.*/, '')
    .split(/[\s,]+/)
    .filter(Boolean)
  return names.length > 0 && names.every(isHostName)
}
