// One spelling for each address of a client, so that two can be compared as text.

import { addressText, parseIpNetwork } from '../base/ip-address.ts'
import { withoutInterface } from '../resolver/io/allowed-clients.ts'
import { hardwareAddressIn } from './hardware-address.ts'

/** Spells a single IP or hardware address as the kernel does. Returns other text, such as a network, unchanged. */
export function plainAddress(text: string): string {
  const network = parseIpNetwork(withoutInterface(text))
  if (network === undefined) return hardwareAddressIn(text) ?? text
  return network.bits === 8 * network.octets.length ? addressText(network.octets) : text
}
