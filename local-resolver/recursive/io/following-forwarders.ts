// Forwarders whose address may change: one that is given by its host name, and the servers in a file such as
// /etc/resolv.conf, which the system writes again when this machine joins another network.

import { readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { within } from '../../../base/concurrency/within.ts'
import { realClock } from '../../../base/io/clock.ts'
import { addressText } from '../../../base/ip-address.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { foldCase, type Name, parseName } from '../../../resolver/wire/name.ts'
import { overdueMs, type Reply, silence } from '../query-forwarders.ts'
import type { Found, Upstream } from '../query-zone-servers.ts'
import { targetOf, type ZoneAnswer } from '../read-zone-answer.ts'
import type { Transport } from './forwarder-connection.ts'

/** Returns the addresses of a host, the preferred one first. */
export type LookUpHost = (host: string) => Promise<readonly string[]>

type Open = (address: string) => Transport

/** Shorter than a probe, which then knows the reason of a failure. */
const lookUpMs = 3800
/** Other servers are asked for a host if recursion takes longer. */
const headStartMs = 500
/** Wait for the addresses of the second family. */
const otherFamilyMs = 100
const addressesPerFamily = 2
const aliasesMax = 5
/** Delay before the address is looked up again after a failure. */
const retryMs = 5000
const fileReadEveryMs = 2000
/** Same limit as the C library. */
const serversMax = 3
/** If /etc/resolv.conf names this address, systemd-resolved has the servers of the network in a file of its own. */
const stubAddress = '127.0.0.53'
const uplinkFile = '/run/systemd/resolve/resolv.conf'

/**
 * Finds hosts in /etc/hosts, by recursion, or by `others`. The system is never asked, because it may query this
 * resolver. A wrong address cannot show the certificate of the host.
 */
export function hostFinder(
  recursion: Upstream,
  others: () => readonly Upstream[],
  prefersIpv6: () => boolean,
): LookUpHost {
  return async host => {
    const lines = (await textOf('/etc/hosts'))
      .split('\n')
      .map(line => line.replace(/#.*/, '').trim().split(/\s+/))
    const listed = lines.filter(([address, ...names]) => isIP(address!) !== 0 && names.includes(host))
    if (listed.length > 0) return listed.slice(0, 2 * addressesPerFamily).map(([address]) => address!)
    const endsAt = realClock.now() + lookUpMs
    const find = async (upstream: Upstream): Promise<string[]> => {
      const families = prefersIpv6() ? [types.AAAA, types.A] : [types.A, types.AAAA]
      const asking = families.map(type => addressesOf(parseName(host), type, upstream, endsAt))
      await Promise.any(asking)
      const found = await Promise.all(
        asking.map(one => within(realClock, otherFamilyMs, one).catch(() => [])),
      )
      return found.flatMap(addresses => addresses ?? [])
    }
    const recursing = find(recursion)
    const early = await within(realClock, headStartMs, recursing).catch(() => undefined)
    return early ?? Promise.any([recursing, ...others().map(find)]).catch(() => [])
  }
}

/** Rejects if there are none. */
async function addressesOf(host: Name, type: number, upstream: Upstream, endsAt: number): Promise<string[]> {
  let name: Name | undefined = host
  for (let step = 0; step < aliasesMax && name !== undefined; step++) {
    const found: Found | string = await upstream(foldCase(name), type, endsAt)
    const answer: ZoneAnswer | undefined =
      typeof found === 'string' ? undefined : found.answers.get(foldCase(name))
    const data = answer?.sets.at(-1)?.data ?? []
    const addresses = data.flatMap(one => (one.kind === 'address' ? addressText(one.bytes) : []))
    if (addresses.length > 0) return addresses.slice(0, addressesPerFamily)
    name = answer?.kind === 'alias' ? targetOf(answer) : undefined
  }
  throw new Error('the host has no address')
}

/** The addresses of a forwarder. The last one to answer is asked first, and the next if it fails or is late. */
class Servers implements Transport {
  readonly #open: Open
  #servers: readonly { readonly address: string; readonly transport: Transport }[] = []
  #isClosed = false

  constructor(open: Open) {
    this.#open = open
  }

  get isEmpty(): boolean {
    return this.#servers.length === 0
  }

  /** Returns whether there is a new address. */
  replace(addresses: readonly string[]): boolean {
    if (this.#isClosed) return false
    const before = this.#servers
    const kept = before.filter(({ address }) => addresses.includes(address))
    const added = addresses.filter(address => !before.some(server => server.address === address))
    this.#servers = [...kept, ...added.map(address => ({ address, transport: this.#open(address) }))]
    for (const server of before) if (!kept.includes(server)) server.transport.close()
    return added.length > 0
  }

  async ask(name: Name, type: number, limitMs: number, signal?: AbortSignal): Promise<Reply> {
    const endsAt = realClock.now() + limitMs
    const servers = this.#servers
    const { promise: answered, resolve } = Promise.withResolvers<Reply>()
    const asking: Promise<Reply>[] = []
    for (const server of servers) {
      if (realClock.now() >= endsAt) break
      const replying = server.transport.ask(name, type, endsAt - realClock.now(), signal).then(reply => {
        if (typeof reply === 'string') return reply
        if (this.#servers.indexOf(server) > 0)
          this.#servers = [server, ...this.#servers.filter(other => other !== server)]
        resolve(reply)
        return reply
      })
      asking.push(replying)
      const early = await within(realClock, overdueMs, Promise.race([answered, replying]))
      if (typeof early === 'object') return early
    }
    const reply = await Promise.race([answered, Promise.all(asking).then(([first]) => first ?? silence)])
    const wasReplaced = servers.some(server => !this.#servers.includes(server)) && !this.isEmpty
    return typeof reply === 'string' && wasReplaced
      ? this.ask(name, type, endsAt - realClock.now(), signal)
      : reply
  }

  close(): void {
    this.replace([])
    this.#isClosed = true
  }
}

/** Looks the addresses up for the first query, and again after a failure. Meanwhile, the `known` ones are used. */
export function namedForwarder(
  known: () => readonly string[],
  lookUp: () => Promise<readonly string[]>,
  open: Open,
): Transport {
  const servers = new Servers(open)
  let finding: Promise<boolean> | undefined
  let foundAt: number | undefined
  // Other queries wait for the look-up too, so it does not end with one of them.
  const find = (): Promise<boolean> =>
    (finding ??= lookUp().then(addresses => {
      finding = undefined
      foundAt = realClock.now()
      return addresses.length > 0 && servers.replace(addresses)
    }))
  return {
    async ask(name, type, limitMs, signal) {
      const endsAt = realClock.now() + limitMs
      if (servers.isEmpty) servers.replace(known())
      if (servers.isEmpty) await within(realClock, limitMs, find())
      else if (foundAt === undefined) void find()
      if (servers.isEmpty) return 'has a host name whose address cannot be found'
      const reply = await servers.ask(name, type, endsAt - realClock.now(), signal)
      if (
        typeof reply !== 'string' ||
        signal?.aborted ||
        (foundAt !== undefined && realClock.now() - foundAt < retryMs)
      )
        return reply
      const hasMoved = await within(realClock, Math.min(overdueMs, endsAt - realClock.now()), find())
      return hasMoved ? servers.ask(name, type, endsAt - realClock.now(), signal) : reply
    },
    close: () => servers.close(),
  }
}

/** Queries the servers that the file names at the moment. */
export function fileForwarder(file: string, open: Open): Transport {
  const servers = new Servers(open)
  let readAt = Number.NEGATIVE_INFINITY
  let reading: Promise<void> | undefined
  const read = async (): Promise<void> => {
    readAt = performance.now()
    const text = await textOf(file)
    servers.replace(serversIn(text.includes(stubAddress) ? await textOf(uplinkFile) : text))
  }
  return {
    async ask(name, type, limitMs, signal) {
      if (performance.now() - readAt > fileReadEveryMs) reading = read()
      await reading
      return servers.isEmpty ? 'names no server of another machine' : servers.ask(name, type, limitMs, signal)
    },
    close: () => servers.close(),
  }
}

function textOf(file: string): Promise<string> {
  return readFile(file, 'utf8').catch(() => '')
}

/**
 * Leaves out this machine, whose resolver may query this one. `inxt resolver install` leaves the former servers in
 * comments.
 */
export function serversIn(resolvConf: string): string[] {
  const found = resolvConf.matchAll(/^(?:# before: )?[ \t]*nameserver[ \t]+([\w.:%-]+)/gm)
  return Array.from(found, ([, address]) => address!)
    .filter(address => isIP(address) !== 0 && !/^(127\.|::1$)/.test(address))
    .slice(0, serversMax)
}
