// The addresses at which the devices of a household reach this machine.

import { readFile } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { Fault } from '../../../base/fault.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { addressTowards } from '../../../base/io/source-address.ts'
import { parseIpv6 } from '../../../base/ip-address.ts'
import type { ResolverSettings } from '../../../local-resolver/resolver-settings.ts'
import { type Interfaces, localInterfaces } from '../../../resolver/io/allowed-clients.ts'

export interface HomeNetwork {
  readonly device: string
  readonly ipv4: string
  /** Address that outlasts a new prefix from the provider. Undefined if the network has no IPv6. */
  readonly ipv6: string | undefined
  /** All addresses of the interface. */
  readonly addresses: readonly string[]
}

/** Fault config/invalid. */
export async function findHomeNetwork(): Promise<HomeNetwork> {
  // Any address without a route of its own shows the default route.
  const outgoing = await addressTowards('192.0.2.1')
  const ipv6Table = await readFile('/proc/net/if_inet6', 'utf8').catch(() => '')
  const home = chooseHomeNetwork(networkInterfaces(), outgoing, ipv6Table)
  if (home !== undefined) return home
  throw new Fault(
    'config/invalid',
    'this machine has no IPv4 address of a home network, such as 192.168.1.2',
    {
      meaning: 'Nothing was changed.',
      hint: 'Connect it to the router. For another kind of network, use --service, and set listen and allow.',
    },
  )
}

export function chooseHomeNetwork(
  interfaces: Interfaces,
  outgoing: string | undefined,
  ipv6Table: string,
): HomeNetwork | undefined {
  const candidates = localInterfaces(interfaces).flatMap(([device, entries]) =>
    entries
      .filter(({ family, address }) => family === 'IPv4' && !address.startsWith('169.254.'))
      .map(({ address }) => ({ device, ipv4: address, addresses: entries.map(entry => entry.address) })),
  )
  // The default route of a router or a VPN leads elsewhere.
  const physical = candidates.filter(({ device }) => !/^(docker|br-|virbr|podman|lxd|tun|wg)/.test(device))
  const home = physical.find(({ ipv4 }) => ipv4 === outgoing) ?? physical[0] ?? candidates[0]
  if (home === undefined) return undefined
  const stable = home.addresses.filter(address => address.includes(':') && !isTemporary(address, ipv6Table))
  const linkLocal = stable.find(address => address.startsWith('fe80:'))
  const hasIpv6 = stable.some(address => address !== linkLocal)
  return {
    ...home,
    ipv6: hasIpv6 ? (stable.find(address => /^f[cd]/.test(address)) ?? linkLocal) : undefined,
  }
}

/** The fifth column of /proc/net/if_inet6 has the flags, of which IFA_F_TEMPORARY is 1. */
function isTemporary(address: string, ipv6Table: string): boolean {
  const digits = Buffer.from(parseIpv6(address) ?? []).toString('hex')
  const row = ipv6Table.split('\n').find(line => line.startsWith(digits))
  return (Number.parseInt(row?.split(/ +/)[4] ?? '0', 16) & 1) === 1
}

export function listensAt({ listen }: ResolverSettings, address: string): boolean {
  const wildcard = address.includes(':') ? '::' : '0.0.0.0'
  return listen
    .map(text => parseListenAddress('listen', text, 53, true))
    .some(one => one.port === 53 && [wildcard, address].includes(one.address))
}
