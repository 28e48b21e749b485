// Forwarders whose address may change: one that is given by its host name, and the servers in a file such as
// /etc/resolv.conf, which the system writes again when this machine joins another network.

import { readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { within } from '../../../base/concurrency/within.ts'
import { realClock } from '../../../base/io/clock.ts'
import { addressText } from '../../../base/ip-address.ts'
import { types } from '../../wire/codes.ts'
import { foldCase, type Name, parseName } from '../../wire/name.ts'
import type { Forwarder } from '../query-forwarders.ts'
import type { Found, Upstream } from '../query-zone-servers.ts'
import { targetOf, type ZoneAnswer } from '../read-zone-answer.ts'

export interface OpenForwarder extends Forwarder {
  close(): void
}

export type LookUpHost = (host: string) => Promise<string | undefined>

type Open = (address: string) => OpenForwarder

const lookUpMs = 4000
/** The servers of the network are asked for a host if recursion takes longer. */
const headStartMs = 500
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
 * Finds hosts in /etc/hosts, by recursion, or by the servers of the network. The system is never asked, because it may
 * query this resolver. A wrong address cannot show the certificate of the host.
 */
export function hostFinder(recursion: Upstream, network: Upstream, prefersIpv6: () => boolean): LookUpHost {
  return async host => {
    const lines = (await textOf('/etc/hosts'))
      .split('\n')
      .map(line => line.replace(/#.*/, '').trim().split(/\s+/))
    const [listed] = lines.find(([address, ...names]) => isIP(address!) !== 0 && names.includes(host)) ?? []
    if (listed !== undefined) return listed
    const find = async (upstream: Upstream): Promise<string> => {
      const endsAt = realClock.now() + lookUpMs
      for (const type of prefersIpv6() ? [types.AAAA, types.A] : [types.A, types.AAAA]) {
        const address = await addressOf(foldCase(parseName(host)), type, upstream, endsAt)
        if (address !== undefined) return address
      }
      throw new Error(`${host} has no address`)
    }
    const recursing = find(recursion)
    const asking = within(realClock, headStartMs, recursing).catch(() => undefined)
    return Promise.any([recursing, asking.then(address => address ?? find(network))]).catch(() => undefined)
  }
}

async function addressOf(
  host: Name,
  type: number,
  upstream: Upstream,
  endsAt: number,
): Promise<string | undefined> {
  let name: Name | undefined = host
  for (let step = 0; step < aliasesMax && name !== undefined; step++) {
    const found: Found | string = await upstream(foldCase(name), type, endsAt)
    const answer: ZoneAnswer | undefined =
      typeof found === 'string' ? undefined : found.answers.get(foldCase(name))
    const data = answer?.sets.at(-1)?.data[0]
    if (data?.kind === 'address') return addressText(data.bytes)
    name = answer?.kind === 'alias' ? targetOf(answer) : undefined
  }
  return undefined
}

/** Looks the address up when it is needed, and again after a failure. */
export function namedForwarder(label: string, host: string, lookUp: LookUpHost, open: Open): OpenForwarder {
  let current: Promise<OpenForwarder | undefined> | undefined
  let foundAt = 0
  const find = async (): Promise<OpenForwarder | undefined> => {
    const address = await lookUp(host)
    return address === undefined ? undefined : open(address)
  }
  return {
    label,
    async ask(name, type, limitMs) {
      const endsAt = realClock.now() + limitMs
      if (current === undefined) foundAt = performance.now()
      // Others wait for it too, so it does not end with this query.
      current ??= find()
      const mine = current
      const forwarder = await within(realClock, limitMs, mine)
      const answer = await forwarder?.ask(name, type, endsAt - realClock.now())
      const isOld = performance.now() - foundAt > retryMs
      if (answer === undefined && current === mine && (isOld || forwarder === undefined)) {
        current = undefined
        forwarder?.close()
      }
      return answer
    },
    close: () => void current?.then(forwarder => forwarder?.close()),
  }
}

/** Queries the servers that the file names at the moment, the one that answered last first. */
export function fileForwarder(file: string, open: Open): OpenForwarder {
  let servers: readonly OpenForwarder[] = []
  let known = ''
  let readAt = Number.NEGATIVE_INFINITY
  let reading: Promise<void> | undefined
  const read = async (): Promise<void> => {
    readAt = performance.now()
    const text = await textOf(file)
    const addresses = serversIn(text.includes(stubAddress) ? await textOf(uplinkFile) : text)
    if (addresses.join() === known) return
    known = addresses.join()
    for (const server of servers) server.close()
    servers = addresses.map(open)
  }
  return {
    label: file,
    problem: () => (servers.length === 0 ? 'names no server of another machine' : undefined),
    async ask(name, type, limitMs) {
      const endsAt = realClock.now() + limitMs
      if (performance.now() - readAt > fileReadEveryMs) reading = read()
      await reading
      for (const server of servers) {
        const leftMs = endsAt - realClock.now()
        const answer = leftMs > 0 ? await server.ask(name, type, leftMs) : undefined
        if (answer !== undefined || leftMs <= 0) return answer
        // The file may have changed meanwhile.
        if (servers.includes(server)) servers = [...servers.filter(other => other !== server), server]
      }
      return undefined
    },
    close() {
      for (const server of servers) server.close()
    },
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
