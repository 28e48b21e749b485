// Whether a client is in a network of this machine. Interfaces may change while the process runs.

import { BlockList } from 'node:net'
import { networkInterfaces } from 'node:os'
import { realClock } from '../../../../base/io/clock.ts'

const freshMs = 10_000

export function createLocalNetworks(): (address: string) => boolean {
  let networks = new BlockList()
  let readAt = Number.NEGATIVE_INFINITY
  return address => {
    if (realClock.now() - readAt > freshMs) {
      networks = new BlockList()
      readAt = realClock.now()
      for (const { address: own, cidr, family } of Object.values(networkInterfaces()).flatMap(
        all => all ?? [],
      ))
        if (cidr !== null)
          networks.addSubnet(own, Number(cidr.split('/')[1]), family === 'IPv6' ? 'ipv6' : 'ipv4')
    }
    const text = address.replace(/^::ffff:(?=\d+\.)/i, '')
    return networks.check(text, text.includes(':') ? 'ipv6' : 'ipv4')
  }
}
