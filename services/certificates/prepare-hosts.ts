// Gets the certificates of hosts by DNS-01 before a change of records sends their visitors to the edges.
//
// The signed change authorises the orders, and each edge verifies it. Nothing is stored, so a command that is
// interrupted leaves the zone as it was.

import * as v from 'valibot'
import type { ListableEdge } from '../../base/edge-list.ts'
import { withoutFault } from '../../base/fault.ts'
import type { Log } from '../../base/io/log.ts'
import { wildcardFor } from '../../base/text/wildcard-names.ts'
import type { CertificateManager } from '../../edge/acme/certificate-manager.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { type Ask, openJsonRequests } from '../../overlay/io/json-requests.ts'
import { UnknownServiceFault } from '../../overlay/io/peer-channel.ts'
import { signedChange } from '../../resolver/changes/signed-change.ts'
import { domainApi, type PreparedHost } from '../domains/api/domains.ts'
import type { Domains } from '../domains/domains.ts'
import type { Proposal, SwitchedHost } from '../domains/switched-hosts.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import type { HostRules } from './host-rules.ts'
import { refusalByCaa } from './io/public-dns.ts'
import { requireWeeklyLimit } from './weekly-limit.ts'

interface PreparationOptions {
  readonly network: Network
  readonly log: Log
  readonly isPrivate: boolean
  readonly domains: Pick<Domains, 'logs' | 'serverAddressesOf'>
  readonly switchedHosts: (proposal: Proposal) => Promise<readonly SwitchedHost[]>
  readonly rules: HostRules
  readonly manager: Pick<CertificateManager, 'all' | 'findExact' | 'failureOf' | 'isOrdering'>
  /** The setting `certificates.authority`. */
  readonly authority: string
  /** Returns the names by which CAA records refer to each authority. */
  readonly caaNames: () => Promise<(readonly string[])[]>
}

const request = v.object({
  domain: v.string(),
  owner: v.string(),
  proposed: signedChange,
  toOrder: v.array(v.string()),
})
const { response, bytesMax } = domainApi.prepare
/** Enough to fetch a certificate from another edge. The client polls for longer orders. */
const orderWaitMs = 300

export function preparationRoute(preparation: HostPreparation | undefined): Routes {
  return serve(domainApi.prepare, async ({ params: { domain }, body }) => ({
    hosts: (await preparation?.prepare({ domain, ...body })) ?? [],
  }))
}

export class HostPreparation {
  readonly #options: PreparationOptions
  readonly #ask: Ask<typeof request, typeof response>

  constructor(options: PreparationOptions) {
    this.#options = options
    this.#ask = openJsonRequests(options.network.overlay.channel, options.log, {
      name: 'host-preparation',
      request,
      response,
      bytesMax,
      timeoutMs: 10_000,
      isBulk: true,
      answer: async asked => ({
        hosts: await this.#expect(asked, await options.switchedHosts(asked), asked.toOrder),
      }),
    })
  }

  /** Starts or continues the orders, and waits briefly. Faults: access/denied, certificate/refused, bytes/*. */
  async prepare(proposal: Proposal): Promise<PreparedHost[]> {
    const { network, rules, switchedHosts, manager, authority } = this.#options
    const switched = (await switchedHosts(proposal)).filter(({ host }) => rules.isOrderable(host))
    const judged = await this.#judge(switched)
    const toOrder = judged.flatMap(({ host, state }) => (state === 'ordering' ? host : []))
    if (toOrder.length === 0 || judged.some(({ state }) => state === 'forbidden')) return judged
    const held = manager.all().map(({ host }) => host)
    requireWeeklyLimit({ authority, hosts: toOrder, held, isServed: name => rules.hasCertificate(name) })
    const withStates = (stateOf: (host: string) => Omit<PreparedHost, 'host'>): PreparedHost[] =>
      judged.map(one => (one.state === 'ordering' ? { ...one, ...stateOf(one.host) } : one))
    const ask = async ({ peer }: LiveEdge, hosts: string[]): Promise<readonly PreparedHost[]> =>
      peer === network.overlay.peer
        ? this.#expect(proposal, switched, hosts)
        : (await this.#ask(peer, { ...proposal, toOrder: hosts })).hosts

    // Edges accept only challenges for hosts that they expect, so all are told before the first one orders.
    const edges = network.liveEdges().filter(({ address }) => this.#takesPart(proposal, address))
    const orderers = edges.filter(edge => this.#admits(proposal, edge))
    let obstacle = orderers.length === 0 ? 'none of its name servers is an admitted edge' : undefined
    await Promise.all(
      edges.map(edge =>
        ask(edge, []).catch(error => {
          if (error instanceof UnknownServiceFault)
            obstacle = `the edge ${edge.address} is starting, or has no ACME authority`
          else withoutFault(error)
        }),
      ),
    )
    if (obstacle !== undefined) return withStates(() => ({ state: 'impossible', why: obstacle }))

    const answers = await Promise.all(orderers.map(edge => ask(edge, toOrder).catch(withoutFault)))
    const byHost = Map.groupBy(
      answers.flatMap(hosts => hosts ?? []),
      ({ host }) => host,
    )
    return withStates(host => jointState(byHost.get(host) ?? []))
  }

  async #judge(switched: readonly SwitchedHost[]): Promise<PreparedHost[]> {
    let names: ReturnType<PreparationOptions['caaNames']> | undefined
    const caaNames = () => (names ??= this.#options.caaNames())
    const judge = async ({ host, caa, obstacle }: SwitchedHost): Promise<PreparedHost> => {
      // Renewals use the usual challenges, so the records must allow those.
      const refusal = await refusalByCaa(host, caa, false, caaNames)
      if (refusal !== undefined) return { host, state: 'forbidden', why: refusal }
      const why = obstacle ?? (await refusalByCaa(host, caa, true, caaNames))
      return { host, state: why === undefined ? 'ordering' : 'impossible', why }
    }
    return Promise.all(switched.map(judge))
  }

  /** A challenge in the zone validates a wildcard too. On an open network, only name servers have that power. */
  #takesPart({ domain }: Pick<Proposal, 'domain'>, address: string): boolean {
    const { isPrivate, domains } = this.#options
    return isPrivate || domains.serverAddressesOf(domain)?.includes(address) === true
  }

  #admits(claimant: Omit<Proposal, 'proposed'>, edge: ListableEdge): boolean {
    const { logs } = this.#options.domains
    return this.#takesPart(claimant, edge.address) && logs.mayHaveTlsKeys(logs.get(claimant), edge)
  }

  /** Makes this edge expect the hosts, and returns the states of those in `toOrder`. */
  #expect({ domain, owner }: Proposal, switched: readonly SwitchedHost[], toOrder: readonly string[]) {
    const hosts = new Set(switched.map(({ host }) => host))
    for (const host of hosts) this.#options.rules.expect(host, edge => this.#admits({ domain, owner }, edge))
    return Promise.all([...hosts.intersection(new Set(toOrder))].map(host => this.#order(host)))
  }

  /** As in a handshake, a host gets a certificate of its own only if no wildcard can be had. */
  async #order(host: string): Promise<PreparedHost> {
    const { manager, rules } = this.#options
    const wildcard = wildcardFor(host)
    const name = rules.hasCertificate(wildcard) && !manager.failureOf(wildcard) ? wildcard : host
    if (await manager.findExact(name, orderWaitMs)) return { host, state: 'ready' }
    const why = manager.failureOf(host)
    return { host, state: why === undefined || manager.isOrdering(host) ? 'ordering' : 'failed', why }
  }
}

/** One edge orders for all. The others may give up waiting for it, and get the certificate later. */
function jointState(states: readonly PreparedHost[]): Omit<PreparedHost, 'host'> {
  const isUnanimous = new Set(states.map(({ state }) => state)).size === 1
  return { state: isUnanimous ? states[0]!.state : 'ordering', why: states.find(({ why }) => why)?.why }
}
