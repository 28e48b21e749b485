// Finds the imported clients that the resolver does not answer. AdGuard Home answers every network by default.

import { parseIpNetwork } from '../../../base/ip-address.ts'
import { clientFilter, localNetworksWord } from '../../../resolver/io/allowed-clients.ts'
import type { Converted } from '../conversion.ts'
import type { Omission, Problem } from '../omissions.ts'

const refused: Problem = {
  what: 'The client is outside the networks of `allow`, so the resolver refuses its queries.',
  hint: 'Add its network if you still use it, as in `allow: [local, 192.168.20.0/24]`.',
  isImportant: true,
}

/** Fault input/invalid. */
export function refusedClients({ settings }: Converted, allow: readonly string[]): Omission[] {
  // An installation for a household adds this word.
  const isAllowed = clientFilter(allow.length > 0 ? allow : [localNetworksWord])
  return (settings.clients ?? []).flatMap(({ name, addresses }) =>
    addresses
      .filter(address => parseIpNetwork(address) !== undefined && !isAllowed(address.replace(/\/.*/, '')))
      .map(address => ({ place: 'clients', entry: `${address} of ${name}`, ...refused })),
  )
}
