// The names that the router gives to the devices of the local network, from its reverse records.
//
// Only private addresses are looked up, and only at private servers. The queries bypass the recursor, so they cannot
// take another route. A query that a router forwards back to this resolver is an ordinary one, and causes no look-up
// here.

import { readFile } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { boundedCache } from '../../base/cache-bound.ts'
import { withoutFault } from '../../base/fault.ts'
import type { ListenAddress } from '../../base/io/listen.ts'
import {
  addressText,
  isInNetworks,
  isIpAddress,
  isPrivateAddress,
  parseIpNetwork,
} from '../../base/ip-address.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { rcodeOf } from '../../resolver/wire/message.ts'
import { isWithin, type Name, nameText, rootName } from '../../resolver/wire/name.ts'
import { deviceName } from '../parse-leases.ts'
import { reverseName } from '../recursive/local-answers.ts'
import { closestDomain, privateReverseZones, routerDomains } from '../recursive/local-domains.ts'
import { type ForwardRule, parseForwarder } from '../recursive/parse-forwarders.ts'

const keptMs = { name: 3_600_000, none: 600_000 }
const addressesMax = 2000
const lookUpsPerRound = 100
const serversMax = 3
const timeoutMs = 2000

export interface RouterNamesOptions {
  readonly forwards: () => readonly ForwardRule[]
  /** Returns the DNS servers that the system has learned from the network. */
  readonly networkServers: () => readonly string[]
  readonly serverPort: number
  /** Monotonic clock in ms. */
  readonly now: () => number
}

export class RouterNames {
  readonly #options: RouterNamesOptions
  readonly #known = boundedCache<string, { readonly name: string; readonly endsAt: number }>(addressesMax)
  #round: Promise<void> | undefined
  #isClosed = false

  constructor(options: RouterNamesOptions) {
    this.#options = options
  }

  nameOf(address: string): string | undefined {
    return this.#known.peek(address)?.name || undefined
  }

  /** Looks up the addresses that are new or due, one at a time. A call during a round only waits for that round. */
  refresh(addresses: readonly string[]): Promise<void> {
    this.#round ??= this.#lookUpAll(addresses).finally(() => {
      this.#round = undefined
    })
    return this.#round
  }

  /** Ends a round early. With a silent router, it would keep the process alive for minutes. */
  close(): void {
    this.#isClosed = true
  }

  async #lookUpAll(addresses: readonly string[]): Promise<void> {
    const { now } = this.#options
    const due = addresses.filter(
      one => isPrivateAddress(one) && (this.#known.peek(one)?.endsAt ?? 0) <= now(),
    )
    for (const address of due.slice(0, lookUpsPerRound)) {
      if (this.#isClosed) return
      const found = await this.#lookUp(address)
      const name = found ?? this.#known.peek(address)?.name ?? ''
      this.#known.set(address, { name, endsAt: now() + (found ? keptMs.name : keptMs.none) })
    }
  }

  /** Returns an empty name if the servers know none, and undefined if none of them answers. */
  async #lookUp(address: string): Promise<string | undefined> {
    const octets = parseIpNetwork(address)?.octets
    if (octets === undefined) return ''
    const name = reverseName(octets)
    let found: string | undefined
    const { forwards, networkServers, serverPort } = this.#options
    const learned = [...networkServers(), ...(await gatewaysOf(address))]
    const routers = routersFor(name, forwards(), learned, serverPort)
    for (const { address: server, port } of routers.slice(0, serversMax)) {
      const query = { server, port, name: nameText(name), type: types.PTR, timeoutMs, wantsRecursion: true }
      const answer = await queryDns(query).catch(withoutFault)
      const data = answer?.answers.find(({ type }) => type === types.PTR)?.data
      if (data?.kind === 'host') return deviceName(nameText(data.host))
      if (answer !== undefined && rcodeOf(answer) !== rcodes.SERVFAIL) found = ''
    }
    return found
  }
}

/** Returns the servers that may be asked for a reverse name. Those that were `learned` from the network have `port`. */
export function routersFor(
  name: Name,
  forwards: readonly ForwardRule[],
  learned: readonly string[],
  port: number,
): ListenAddress[] {
  const isPrivate = (server: ListenAddress): boolean => isPrivateAddress(server.address)
  const isLoopback = (server: ListenAddress): boolean => /^127\.|^::1$/.test(server.address)
  const rule = closestDomain(forwards, name)
  // A server on this machine counts only here, because it may otherwise pass everything on to a public one.
  if (rule !== undefined && privateReverseZones.some(zone => isWithin(rule.domain, zone)))
    return rule.forwarders.flatMap(plainServer).filter(server => isPrivate(server) || isLoopback(server))
  const named = forwards
    .filter(({ domain }) => domain === rootName || routerDomains.includes(domain))
    .flatMap(({ forwarders }) => forwarders.flatMap(plainServer))
  return [...named, ...learned.map(address => ({ address, port }))]
    .filter(isPrivate)
    .filter((server, i, all) => all.findIndex(({ address }) => address === server.address) === i)
}

/** Returns nothing for a forwarder that is encrypted, a file, or a host name. */
function plainServer(text: string): ListenAddress[] {
  const target = parseForwarder(text)
  if (target.kind !== 'udp' && target.kind !== 'tcp') return []
  return isIpAddress(target.address) ? [{ address: target.address, port: target.port }] : []
}

/**
 * Returns the IPv4 gateways in the network of a device, on Linux. A router that names this resolver in its DHCP
 * settings is not among the DNS servers of this machine.
 */
async function gatewaysOf(device: string): Promise<string[]> {
  const routes = await readFile('/proc/net/route', 'latin1').catch(() => '')
  const networks = Object.values(networkInterfaces())
    .flatMap(own => own ?? [])
    .flatMap(({ cidr }) => parseIpNetwork(cidr ?? '') ?? [])
    .filter(network => isInNetworks(device, [network]))
  return Array.from(routes.matchAll(/^\S+\t0{8}\t([\dA-F]{8})\t/gm), ([, hex]) =>
    addressText(Buffer.from(hex!, 'hex').reverse()),
  ).filter(gateway => isInNetworks(gateway, networks))
}
