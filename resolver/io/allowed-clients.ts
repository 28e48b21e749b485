// Who may use the resolver: this machine, whose addresses can change, and the networks that its user names.

import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { Fault } from '../../base/fault.ts'
import { oncePerTurn, realClock } from '../../base/io/clock.ts'
import { isInNetworks, parseIpNetwork } from '../../base/ip-address.ts'

const clientsMax = 10_000
const decisionMs = 10_000

/** The entry of `allow` for the home networks that this machine is in at the moment. */
export const localNetworksWord = 'local'
/** RFC 1918 and RFC 3927. The other addresses of RFC 6598 belong to the neighbours at a provider. */
const homeIpv4 = /^(10\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.|169\.254\.)/

type Address = Pick<NetworkInterfaceInfo, 'address' | 'family' | 'cidr'>
export type Interfaces = Readonly<Record<string, readonly Address[] | undefined>>

/** Only its IPv4 addresses show that an interface is in a home network. Elsewhere, others may share its IPv6 prefix. */
export function localInterfaces(interfaces: Interfaces): [name: string, addresses: readonly Address[]][] {
  return Object.entries(interfaces).flatMap(([name, entries = []]) => {
    // An interface without DHCP gives itself a link-local address in any network.
    const assigned = entries.filter(
      ({ family, address }) => family === 'IPv4' && !address.startsWith('169.254.'),
    )
    const isInHome = assigned.length > 0 && assigned.every(({ address }) => homeIpv4.test(address))
    return isInHome ? [[name, entries]] : []
  })
}

export function isInLocalNetwork(client: string, interfaces: Interfaces): boolean {
  const [address, device] = client.split('%') as [string, string?]
  const networks = localInterfaces(interfaces)
    .filter(([name]) => device === undefined || name === device || process.platform === 'win32')
    .flatMap(([, entries]) => entries)
    // DHCPv6 assigns single addresses of a /64.
    .flatMap(
      ({ family, address, cidr }) => parseIpNetwork(family === 'IPv6' ? `${address}/64` : `${cidr}`) ?? [],
    )
  // A wrong netmask must not admit public addresses.
  return (address.includes(':') || homeIpv4.test(address)) && isInNetworks(address, networks)
}

/** `networks` are such as `192.168.1.0/24`, or single addresses. Throws Fault `input/invalid` that names `subject`. */
export function networkTest(networks: readonly string[], subject: string): (address: string) => boolean {
  const named = networks.map(text => {
    const network = parseIpNetwork(withoutInterface(text))
    if (network !== undefined) return network
    throw new Fault('input/invalid', `${subject} ${text}: must be an address or a network`, {
      hint: 'For example 192.168.1.0/24',
    })
  })
  return address => isInNetworks(withoutInterface(address), named)
}

/** A link-local address ends with its interface. */
export function withoutInterface(text: string): string {
  return text.replace(/%[^/]*/, '')
}

export function isThisMachine(address: string): boolean {
  if (address.startsWith('127.') || address === '::1') return true
  // The same link-local address may belong to another machine at another interface.
  return Object.entries(networkInterfaces()).some(([name, entries]) =>
    entries?.some(own => own.address === address || `${own.address}%${name}` === address),
  )
}

/** Throws Fault `input/invalid`. */
export function clientFilter(allow: readonly string[]): (address: string) => boolean {
  const isNamed = networkTest(
    allow.filter(text => text !== localNetworksWord),
    '--allow',
  )
  const allowsLocal = allow.includes(localNetworksWord)
  const known = new Map<string, { readonly isAllowed: boolean; readonly endsAt: number }>()
  const now = oncePerTurn(realClock.now)
  return address => {
    if (address === '127.0.0.1' || address === '::1') return true
    const before = known.get(address)
    if (before !== undefined && before.endsAt > now()) return before.isAllowed
    const isAllowed =
      isNamed(address) ||
      isThisMachine(address) ||
      (allowsLocal && isInLocalNetwork(address, networkInterfaces()))
    if (known.size >= clientsMax) known.clear()
    known.set(address, { isAllowed, endsAt: now() + decisionMs })
    return isAllowed
  }
}
