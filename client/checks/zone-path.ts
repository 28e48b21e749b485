// Takes a resolver's path to one zone: the parent's delegation, every name server, DNSSEC, and the CAA records.

import { isFault, withoutFault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { addressText } from '../../base/ip-address.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { allowedServers } from '../../resolver/delegation/io/allowed-servers.ts'
import {
  createDelegationLookup,
  type DelegationLookup,
} from '../../resolver/delegation/io/look-up-delegation.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { rcodeText, types } from '../../resolver/wire/codes.ts'
import { type Message, rcodeOf } from '../../resolver/wire/message.ts'
import { type Name, parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { probeZone, queryAt } from '../delegation/probe-zone.ts'
import { parentFromEdge } from '../io/edge-dns.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { type CheckResult, notChecked, ok, warning } from './check-result.ts'
import { findZoneAbove, type SuffixParent } from './delegation.ts'
import { checkOldDs, checkSignatures } from './dnssec.ts'
import { doctorHint, portHint } from './edges.ts'
import { asWarning, visitorsFail } from './verdict.ts'

/** The machine from which the checks are made. */
export interface Viewpoint {
  readonly roots: readonly string[]
  /** Port of the root server that shows whether this machine can use TCP. The default is 53. */
  readonly rootPort?: number
  /** Public address of the edge on this machine. */
  readonly ownAddress?: string | undefined
}

export interface ZoneAnswers {
  /** Whether any name server answers authoritatively. */
  readonly isServed: boolean
  /** Whether none answers at all, which may be the fault of this machine's network. */
  readonly isSilent: boolean
  /** Whether some were not asked, because this machine has no IPv6. */
  readonly lacksIpv6: boolean
  readonly servers: readonly CheckResult[]
  /** A warning for each server that answers only over UDP. */
  readonly withoutTcp: readonly CheckResult[]
  readonly dnssec: readonly CheckResult[]
  /** What the servers that have the zone answer for the address of each host. */
  readonly hosts: ReadonlyMap<string, readonly HostAnswer[]>
  /** The data of the CAA records at the apex. */
  readonly caa: readonly string[]
}

export interface HostAnswer {
  readonly server: string
  /** The SOA record that the server has for the zone. */
  readonly soa: string
  readonly rcode: number
  readonly addresses: readonly string[]
  readonly ipv6?: readonly string[] | undefined
}

export interface NameServerAddress {
  readonly address: string
  readonly port: number
}

interface ServerAnswers {
  readonly address: string
  readonly hasTcp: boolean
  readonly messages: readonly Message[]
  readonly cds: Message | undefined
  /** In the same order as the hosts. */
  readonly answers: readonly (HostAnswer | undefined)[]
  readonly caa: readonly string[]
}

interface ServerFault {
  readonly address: string
  readonly isSilent: boolean
  readonly why: string
}

const tcpHint =
  "Resolvers need TCP for large answers. Unless this machine's network blocks it, open it in all firewalls."

const answerMs = 3000
const lookupMs = 3000
const serversMax = 16
/** Error codes meaning that this machine lacks the address family, which says nothing about the server. */
const noRouteCodes = ['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT']

export class ZonePath implements Disposable {
  readonly #viewpoint: Viewpoint
  readonly #lookup: DelegationLookup
  #reachesRoots: boolean | undefined
  /** Servers limit the connections of a client, so each gets one for all zones. */
  readonly #overTcp = new Map<string, Promise<Message | undefined>>()

  /** Fault config/invalid for the address of a root server. */
  constructor(viewpoint: Viewpoint) {
    this.#viewpoint = viewpoint
    this.#lookup = createDelegationLookup({ roots: viewpoint.roots, timeoutMs: 1500, totalMs: lookupMs })
  }

  /** False if the first look-up failed, as in the many networks that block port 53. */
  get reachesRoots(): boolean {
    return this.#reachesRoots !== false
  }

  /** If this machine cannot read the parent zone, the edge `helper` does. */
  async parentOf(zone: string, helper: Promise<EdgeEndpoint | undefined>): Promise<LookupResult> {
    const own = this.reachesRoots
      ? await this.#lookup.find(zone)
      : ({ kind: 'unclear', why: 'no root server answers' } as const)
    this.#reachesRoots ??= own.kind !== 'unclear'
    const edge = own.kind === 'unclear' ? await helper : undefined
    return (edge && (await parentFromEdge(edge, zone, lookupMs))) ?? own
  }

  /** The zone above comes first, because wrong glue there must not be taken for a blocked port. */
  async parentOfSuffix(suffix: string, helper: Promise<EdgeEndpoint | undefined>): Promise<SuffixParent> {
    const above = await findZoneAbove(suffix, domain => this.parentOf(domain, helper))
    return { ...(await this.parentOf(suffix, helper)), above }
  }

  /** Returns the addresses that resolvers get for the name servers. Only `edges` may have private ones. */
  async serversOf(parent: LookupResult, edges: readonly NetworkEdge[]): Promise<NameServerAddress[]> {
    if (parent.kind !== 'delegated') return []
    const lists = parent.hosts.slice(0, serversMax).map(async ({ name, addresses }) => {
      return addresses.length > 0 ? addresses : addressesIn(await this.#find(name, types.A))
    })
    const isPublic = allowedServers(this.#viewpoint.roots)
    return [...new Set((await Promise.all(lists)).flat())]
      .filter(address => isPublic(address) || edges.some(edge => edge.address === address))
      .slice(0, serversMax)
      .map(address => ({ address, port: 53 }))
  }

  /** Whether resolvers find no address of a name server. False if this machine cannot tell. */
  async lacksAddress(host: { readonly name: Name; readonly addresses: readonly string[] }): Promise<boolean> {
    if (host.addresses.length > 0) return false
    for (const type of [types.A, types.AAAA]) if (!isDenial(await this.#find(host.name, type))) return false
    return true
  }

  /** Queries all servers at once. Resolvers skip a failing server, so clients are affected only if all fail. */
  async ask(
    zone: string,
    hosts: readonly string[],
    servers: readonly NameServerAddress[],
    ds: readonly Uint8Array[],
    edges: readonly NetworkEdge[],
    recordsHint = '',
  ): Promise<ZoneAnswers> {
    const asked = await Promise.all(
      servers.map(server => this.#askServer(zone, hosts, server, ds.length > 0)),
    )
    const good = asked.flatMap(one => (one !== undefined && 'caa' in one ? one : []))
    const faults = asked.flatMap(one => {
      if (one === undefined || 'caa' in one) return []
      const edge = edges.find(({ address }) => address === one.address)
      const hint =
        edge === undefined
          ? otherServerHint(one.isSilent, recordsHint)
          : one.isSilent
            ? portHint(edge, `UDP port ${edge.dnsPort}`)
            : doctorHint(one.address)
      return warning('name servers', `the name server ${one.address} ${one.why}`, hint)
    })
    const none = visitorsFail(
      'name servers',
      `no name server answers for ${zone}`,
      faults[0]?.hint ?? `Add the addresses of its name servers to the parent zone. ${recordsHint}`.trim(),
    )
    const nowS = Date.now() / 1000
    const signed =
      ds.length === 0
        ? []
        : good.map(({ messages }) => checkSignatures(zone, ds, messages, nowS, recordsHint))
    const keyAnswers = good.flatMap(({ messages, cds }) => messages.concat(cds ?? []))
    const hasValid = signed.some(({ state }) => state !== 'failed')
    return {
      isServed: good.length > 0,
      isSilent: asked.every(one => one === undefined || ('isSilent' in one && one.isSilent)),
      lacksIpv6: asked.includes(undefined),
      servers: [good.length > 0 ? ok('name servers', zone) : none, ...faults],
      withoutTcp: await this.#checkTcp(good),
      dnssec: hasValid ? [...signed.map(asWarning), ...checkOldDs(zone, ds, keyAnswers)] : signed,
      hosts: new Map(hosts.map((host, i) => [host, good.flatMap(({ answers }) => answers[i] ?? [])])),
      caa: good[0]?.caa ?? [],
    }
  }

  /** A root server that answers only over UDP shows that the fault is in this machine's network. */
  async #checkTcp(servers: readonly ServerAnswers[]): Promise<CheckResult[]> {
    const name = 'name servers'
    if (servers.every(({ hasTcp }) => hasTcp)) return []
    const { roots, rootPort = 53 } = this.#viewpoint
    const query = { server: roots[0]!, port: rootPort, name: '.', type: types.SOA, timeoutMs: 1500 }
    const [udp, tcp] = await Promise.all(
      [false, true].map(overTcp => queryDns({ ...query, overTcp }).catch(withoutFault)),
    )
    if (udp && !tcp) return [notChecked(name, "this machine's network blocks DNS over TCP")]
    return servers
      .filter(({ hasTcp }) => !hasTcp)
      .map(({ address }) => warning(name, `the name server ${address} does not answer over TCP`, tcpHint))
  }

  /** Returns the closest CAA records above a zone, which govern it unless it has its own (RFC 8659 §3). */
  async caaAbove(zone: string): Promise<{ owner: string; records: string[] } | undefined> {
    const labels = zone.split('.')
    const owners = labels.slice(1, 9).map((_, i) => labels.slice(i + 1).join('.'))
    const found = owners.map(async owner => ({
      owner,
      records: textsIn(await this.#find(parseName(owner), types.CAA), types.CAA),
    }))
    return (await Promise.all(found)).find(({ records }) => records.length > 0)
  }

  [Symbol.dispose](): void {
    this.#lookup.close()
  }

  async #find(name: Name, type: number): Promise<Message | undefined> {
    const found = this.reachesRoots ? await this.#lookup.findRecords(name, type) : undefined
    return found !== undefined && 'message' in found ? found.message : undefined
  }

  /** Returns undefined if this machine cannot ask the server. */
  async #askServer(
    zone: string,
    hosts: readonly string[],
    at: NameServerAddress,
    isSigned: boolean,
  ): Promise<ServerAnswers | ServerFault | undefined> {
    const { address, port } = at
    const query = queryAt(at, isSigned, answerMs)
    const overTcp = { server: address, port, name: zone, type: types.SOA, timeoutMs: answerMs, overTcp: true }
    if (!this.#overTcp.has(address)) this.#overTcp.set(address, queryDns(overTcp).catch(withoutFault))
    try {
      const [{ state, soa, keys, caa }, cds, ipv6, ...found] = await Promise.all([
        probeZone(query, zone, isSigned),
        isSigned ? query(zone, types.CDS).catch(withoutFault) : undefined,
        Promise.all(hosts.map(host => query(host, types.AAAA).then(addressesIn, withoutFault))),
        ...hosts.map(host => query(host, types.A).catch(withoutFault)),
      ])
      if (state === 'lame')
        return { address, isSilent: false, why: `does not serve ${zone} (${rcodeText(rcodeOf(soa))})` }
      const server = { server: address, soa: `${textsIn(soa, types.SOA)}` }
      const answers = found.map(
        (one, i) => one && { ...server, rcode: rcodeOf(one), addresses: addressesIn(one), ipv6: ipv6[i] },
      )
      return {
        address,
        hasTcp: (await this.#overTcp.get(address)) !== undefined,
        messages: [soa, keys, ...found].filter(one => one !== undefined),
        cds,
        answers,
        caa: textsIn(caa, types.CAA),
      }
    } catch (error) {
      if (!isFault(error, 'net/unreachable')) throw error
      const { code = '' } = (error.cause ?? {}) as NodeJS.ErrnoException
      if (address.includes(':') && noRouteCodes.includes(code)) return undefined
      return { address, isSilent: true, why: 'does not answer over UDP' }
    }
  }
}

/** A look-up without an answer proves nothing, and resolvers follow the alias of a name server. */
export function isDenial(message: Pick<Message, 'answers'> | undefined): boolean {
  return message?.answers.length === 0
}

function addressesIn(message: Message | undefined): string[] {
  return (
    message?.answers.flatMap(({ data }) => (data.kind === 'address' ? addressText(data.bytes) : [])) ?? []
  )
}

function textsIn(message: Message | undefined, type: number): string[] {
  const records = message?.answers.filter(record => record.type === type) ?? []
  return records.map(({ data }) => printableText(dataText(data, type)))
}

/** For a failing name server that is no edge. A partner answers SERVFAIL while its copy is outdated or newer. */
export function otherServerHint(isSilent: boolean, recordsHint: string): string {
  const ofPartner = isSilent
    ? ''
    : 'If it belongs to a partner, `inxt partner list` tells an administrator what to do.'
  const ofOldServer = 'If that is the old address of a server, correct the records of the parent zone.'
  return `${ofPartner} ${ofOldServer} ${recordsHint}`.trim()
}
