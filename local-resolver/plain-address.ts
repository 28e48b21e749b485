// One spelling for each address of a client, so that two can be compared as text.

import { addressText, parseIpNetwork } from '../base/ip-address.ts'
import { withoutInterface } from '../resolver/io/allowed-clients.ts'
import { hardwareAddressIn } from './hardware-address.ts'

/** The prefix of IPv4-mapped addresses (RFC 4291 §2.5.5.2), whose queries count as those of the IPv4 address. */
const mapped = parseIpNetwork('::ffff:0:0/96')!

/** Spells a single IP or hardware address as the kernel does, and a mapped one as IPv4. Other text is unchanged. */
export function plainAddress(text: string): string {
  const network = parseIpNetwork(withoutInterface(text))
  if (network === undefined) return hardwareAddressIn(text) ?? text
  const { octets, bits } = network
  if (bits >= mapped.bits && mapped.octets.subarray(0, 12).every((octet, i) => octet === octets[i]))
    return plainAddress(`${addressText(octets.subarray(12))}/${bits - mapped.bits}`)
  return bits === 8 * octets.length ? addressText(octets) : text
}
