// Where an edge can be reached, as its settings say and as the EdgeRegistry stores it.

import { Fault } from '../../base/fault.ts'
import type { Settings } from '../../config/all-settings.ts'
import { publicPorts } from '../../config/public-ports.ts'
import type { EdgeAddress } from '../../registry-contract/io/wallet/edge-transactions.ts'
import { ipText, ipv6Hex } from '../../registry-contract/names/edge-address.ts'

/** Returns the address in the spelling of the registry. Throws Fault config/invalid if it is invalid. */
function ipv6Of(text: string): string {
  if (text === '') return ''
  const hex = ipv6Hex(text)
  if (hex === undefined) throw new Fault('config/invalid', `edge.ipv6: ${text} is not an IPv6 address`)
  return ipText(hex)
}

export function edgeAddressOf(settings: Settings, peerKey: string): Required<EdgeAddress> {
  return {
    peerKey,
    address: settings['edge.address'],
    ipv6: ipv6Of(settings['edge.ipv6']),
    dnsPort: settings['dns.port'],
    ...publicPorts(settings),
    overlayPort: settings['overlay.port'],
  }
}
