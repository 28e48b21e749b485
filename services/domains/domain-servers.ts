// The name servers of claims as this edge sees them: which ones an owner must enter, and where they lead.

import { LRUCache } from 'lru-cache'
import { memoize, memoizePair } from '../../base/memoize.ts'
import { isServerOfSuffix, pairHosts, ServerRing, tokenPattern } from '../../base/name-server-pair.ts'
import { type ClaimEntry, domainHash, tokenOf } from '../../registry-contract/names/domain-claims.ts'
import {
  type NameServer,
  nameServersOf,
  needsNoToken,
  trustedServers,
} from '../../registry-contract/names/name-servers.ts'
import type { ConfirmedClaim } from '../../resolver/delegation/claim-monitor.ts'
import type { BaseHost } from '../host.ts'
import type { SiteTrust } from '../trust/site-trust.ts'
import type { ChangeLogs, Claimant } from './change-logs.ts'
import { withAddresses } from './claimed-domains.ts'
import { hostText } from './confirm-claims.ts'
import { admittedOnOpenNetwork } from './zone-admission.ts'

const keptClaimsMax = 10_000

export class DomainServers {
  readonly #host: BaseHost
  readonly #logs: ChangeLogs
  readonly #addresses: () => ReadonlySet<string>
  readonly #trust: SiteTrust | undefined
  readonly #forgetIfChainChanged: () => void
  readonly #ring
  /** Choosing the servers of a claim hashes every edge, and anybody can ask for those of many claims. */
  readonly #chosen
  #admitted: ReadonlyMap<string, readonly string[]> | undefined

  /** A private network has no `trust`. */
  constructor(host: BaseHost, logs: ChangeLogs, trust?: SiteTrust) {
    this.#trust = trust
    this.#forgetIfChainChanged = memoizePair(
      () => host.registry.claims(),
      host.peers.live,
      () => this.trustChanged(),
    )
    this.#host = host
    this.#logs = logs
    this.#addresses = memoize(
      () => host.registry.edges(),
      edges => new Set(edges.map(withAddresses).flatMap(({ addresses }) => addresses)),
    )
    this.#ring = memoize(
      host.peers.live,
      live => new ServerRing(live.map(edge => ({ ...withAddresses(edge), hasIpv6: edge.ipv6 !== '' }))),
    )
    this.#chosen = memoize(
      () => host.peers.registered(),
      edges => ({
        edges: edges.map(withAddresses),
        byNaming: new LRUCache<string, readonly NameServer[]>({ max: keptClaimsMax }),
      }),
    )
    logs.onChange(id => {
      if (`${this.#admittedOf(id)}` !== `${this.#admitted?.get(tokenOfLog(id))}`) this.#admitted = undefined
    })
  }

  /** Call it when a site trusts other edges. */
  trustChanged(): void {
    this.#admitted = undefined
  }

  isEdge(address: string): boolean {
    return this.#addresses().has(address)
  }

  isOwn({ host, addresses }: NameServer): boolean {
    if (!this.#host.isPrivateNetwork) return false
    return isServerOfSuffix(host, this.#suffix) || addresses.some(address => this.isEdge(address))
  }

  needsNoToken(claim: ClaimEntry): boolean {
    return this.#host.isPrivateNetwork && needsNoToken(this.#host.team(), claim)
  }

  /** Returns the name servers that the claimant is told to enter. */
  of(claim: ClaimEntry): readonly NameServer[] {
    const naming = {
      suffix: this.#suffix,
      isTrusted: this.needsNoToken(claim),
      admitted: this.#admittedOf({ domain: claim.name, owner: claim.owner }),
    }
    const { edges, byNaming } = this.#chosen()
    const key = JSON.stringify([claim.name, claim.owner, naming])
    if (!byNaming.has(key)) byNaming.set(key, nameServersOf(claim, edges, naming))
    return byNaming.get(key)!
  }

  /** Returns the addresses of a domain's name servers: those behind the pair now, and the glue of all others. */
  addressesOf({ delegation }: ConfirmedClaim<ClaimEntry>): string[] {
    return [...new Set(delegation.hosts.flatMap(host => this.behind(hostText(host)) ?? host.addresses))]
  }

  /** Returns the addresses that a name of the pair has now, or undefined for any other host. */
  behind(host: string): string[] | undefined {
    const [label = ''] = host.split('.')
    const token = tokenPattern.test(label) ? label : undefined
    const at = pairHosts(this.#suffix, token).indexOf(host)
    if (at < 0) return undefined
    const admitted = token === undefined ? undefined : this.admittedByToken().get(token)
    return this.#ring()
      .pair(token, admitted)
      [at]!.flatMap(({ addresses }) => addresses)
  }

  /** Returns the same map until an owner admits other edges. */
  admittedByToken(): ReadonlyMap<string, readonly string[]> {
    if (this.#trust) this.#forgetIfChainChanged()
    if (this.#admitted !== undefined) return this.#admitted
    const admitted = new Map<string, readonly string[]>()
    for (const log of this.#logs.all()) {
      const listed = this.#logs.admittedBy(log)
      if (listed !== undefined) admitted.set(tokenOfLog(log.id), listed)
    }
    for (const { name, owner, token } of this.#trust ? this.#host.registry.claims() : []) {
      const listed = this.#admittedOf({ domain: name, owner }, this.#host.peers.live())
      if (listed !== undefined) admitted.set(token, listed)
    }
    return (this.#admitted = admitted)
  }

  /** Says why the shared pair does not suit a domain that is delegated to it. */
  problemOf({ claim, delegation }: ConfirmedClaim<ClaimEntry>): string | undefined {
    const shared = pairHosts(this.#suffix)
    if (delegation.pending || !delegation.hosts.some(host => shared.includes(hostText(host))))
      return undefined
    const advice = `change its name servers to ${pairHosts(this.#suffix, claim.token).join(' and ')}`
    if (delegation.owner !== undefined && !this.needsNoToken(claim))
      return `is delegated without its token, so a new edge would not serve it: ${advice}`
    const log = this.#logs.find({ domain: claim.name, owner: claim.owner })
    if (!log?.settings.signing) return undefined
    const behindPair = this.#ring().pair().flat()
    if (behindPair.every(edge => this.#logs.admits(log, edge))) return undefined
    return `is delegated to edges that it does not admit: ${advice}`
  }

  get #suffix(): string {
    return this.#host.settings['edge.suffix']
  }

  /** A name server can get a certificate for the domain, so an unsigned zone needs trusted ones too. */
  #admittedOf(
    id: Claimant,
    edges: Parameters<typeof trustedServers>[1] = this.#host.peers.registered(),
  ): readonly string[] | undefined {
    const log = this.#logs.find(id)
    if (log?.settings.edges !== undefined || !this.#trust) return log && this.#logs.admittedBy(log)
    const keys = admittedOnOpenNetwork(
      this.#host,
      this.#trust,
    )({ id: { ...id, network: this.#host.networkId }, settings: {} })
    return this.#trust.isIntact() ? trustedServers(keys, edges) : keys
  }
}

function tokenOfLog({ domain, owner }: Claimant): string {
  const hash = domainHash(domain)
  // The log of a key has no domain.
  return hash === undefined ? '' : tokenOf(hash, owner)
}
