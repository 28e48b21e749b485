// Binds the addresses in an owner's file of edges to keys of the registry, and replaces them when those edges move.
//
// The file stays as it is. The published zone remembers the key of each address (resolver/zone/edge-records.ts), so
// another machine comes to the same result.

import { addressText } from '../../base/ip-address.ts'
import type { EdgeRecord } from '../../resolver/zone/edge-records.ts'
import { type RegisteredKeys, unprovenText } from '../edges/registered-keys.ts'
import type { ListedAddress } from '../publish/zone-edges.ts'
import type { ListedEdge } from './presign-addresses.ts'

/** Entries keep their positions, to which `near` refers. One that has left has a key, but no address. */
export function followEdges(
  file: readonly ListedEdge[],
  published: readonly EdgeRecord[],
  registry: RegisteredKeys,
  onWarning: (text: string) => void,
): ListedAddress[] {
  return file.map(({ ipv4, ipv6, key: given, httpsPort, near }) => {
    const listed = ipv4 && addressText(ipv4)
    const written = { ipv4: listed, ipv6: ipv6 && addressText(ipv6), httpsPort, near }
    const remembered = listed && published.find(record => record.listed === listed)?.key
    const key = given ?? remembered ?? (listed && registry.keyAt(listed))
    if (key === undefined) {
      if (listed !== undefined)
        onWarning(`${unprovenText(listed)} Remove it from the file, or add its "key".`)
      return written
    }
    if (given === undefined && remembered === undefined)
      onWarning(`Now admitted by key: ${registry.describe(key)}.`)
    const address = registry.addressOf(key)
    if (address !== undefined && address === listed) return { ...written, key, listed }
    if (address === undefined) {
      const hint = 'To admit another edge at that address, add its "key" to the file.'
      onWarning(`The edge ${listed ?? key} has left, so its address is not signed. ${hint}`)
      return { key, listed, near: [] }
    }
    const entry = registry.entryOf(key)!
    const moved = { ipv4: address, ipv6: entry.addresses[1], httpsPort: entry.httpsPort || undefined }
    return { ...written, ...moved, key, listed }
  })
}
