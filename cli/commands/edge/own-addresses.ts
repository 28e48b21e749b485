// The IP addresses of this machine.

import { readFile } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { fromHex } from '../../../base/bytes.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { addressTowards } from '../../../base/io/source-address.ts'
import { addressText, isPrivateAddress, parseIpv4 } from '../../../base/ip-address.ts'
import { reachabilityApi } from '../../../services/reachability/api.ts'

export interface Machine {
  /** Addresses of all interfaces. */
  readonly addresses: readonly string[]
  /** Source address of outgoing IPv4 requests. */
  readonly source: string | undefined
  /** Public, stable, routable IPv6 addresses, preferred one first. */
  readonly ipv6: readonly string[]
  /** Returns the address that another edge sees, which is the public one even behind NAT. */
  seenAddress(): Promise<string | undefined>
}

/** Documentation addresses (RFC 5737, RFC 3849), for which the kernel picks the default route. No packet is sent. */
const [farIpv4, farIpv6] = ['192.0.2.1', '2001:db8:ffff::1']
const askedMax = 5
const answerMs = 5000

export function ownAddresses(): string[] {
  return Object.values(networkInterfaces()).flatMap(entries => entries?.map(({ address }) => address) ?? [])
}

/** Whether an address is unreachable from outside its network. */
export function isLocalAddress(address: string): boolean {
  return isPrivateAddress(address) || /^(127|169\.254)\./.test(address)
}

/** `edges` are other edges of the network. */
export async function inspectMachine(edges: readonly EdgeEndpoint[]): Promise<Machine> {
  const source6 = await addressTowards(farIpv6)
  const lasting = lastingIpv6(await readFile('/proc/net/if_inet6', 'utf8').catch(() => ''))
  let seen: Promise<string | undefined> | undefined
  return {
    addresses: ownAddresses(),
    source: await addressTowards(edges[0]?.address ?? farIpv4),
    ipv6: source6 === undefined ? [] : lasting.sort((a, b) => Number(b === source6) - Number(a === source6)),
    seenAddress: () => (seen ??= askForAddress(edges)),
  }
}

/** IFA_F_TEMPORARY, IFA_F_DADFAILED, IFA_F_DEPRECATED and IFA_F_TENTATIVE of linux/if_addr.h. */
const unfitFlags = 0x01 | 0x08 | 0x20 | 0x40

/** Returns the addresses of 2000::/3 in the text of /proc/net/if_inet6 that a name server can announce. */
export function lastingIpv6(table: string): string[] {
  const rows = table.matchAll(/^([23][\da-f]{31}) +\S+ +\S+ +00 +([\da-f]+) /gm)
  return [...rows].flatMap(([, digits, flags]) =>
    Number.parseInt(flags!, 16) & unfitFlags ? [] : addressText(fromHex(`0x${digits}`)!),
  )
}

async function askForAddress(edges: readonly EdgeEndpoint[]): Promise<string | undefined> {
  const done = new AbortController()
  const answers = edges
    .slice(0, askedMax)
    .map(edge => callEdge(edge, reachabilityApi.ports, { timeoutMs: answerMs, signal: done.signal }))
  const answer = await Promise.any(answers).catch(() => undefined)
  done.abort()
  const address = answer?.address.replace(/^::ffff:/, '') ?? ''
  return parseIpv4(address) && address
}

export const movedHint = 'If its address has changed, run `sudo inxt edge join` on this server.'
