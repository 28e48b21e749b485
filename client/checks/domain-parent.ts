// Finds the claim that the parent of a domain confirms, and judges a domain whose parent does not list the edges.

import { withoutFault } from '../../base/fault.ts'
import { isPublicName, pairHosts } from '../../base/name-server-pair.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { askParent } from '../domains/ask-parent.ts'
import { type DomainState, readDomainStates } from '../domains/domain-states.ts'
import type { HostCheckOptions } from './check-hosts.ts'
import { type CheckResult, ok, warning } from './check-result.ts'
import type { ChosenDomain } from './choose-hosts.ts'
import { isResolvedInternally } from './delegation.ts'
import { listed, unknown, visitorsFail } from './verdict.ts'

export const nameServersMax = 8

export class DomainParent {
  readonly #options: HostCheckOptions

  constructor(options: HostCheckOptions) {
    this.#options = options
  }

  /** Judges an added domain that the edges serve, although its parent does not list them. */
  async checkAdded(chosen: ChosenDomain, parent: LookupResult, hint: string): Promise<CheckResult> {
    const { domain } = chosen
    const [state, leadsHere] = await Promise.all([this.stateOf(chosen), this.leadsHere(domain, parent)])
    const name = 'added domains'
    const isUndelegated = parent.kind !== 'delegated'
    if (isUndelegated && isInParent(state)) return ok('domains', domain)
    if (leadsHere) return ok(name, domain)
    if (state?.isLost) return lostResult(domain, parent)
    // No public zone can delegate an internal name.
    if (isUndelegated && !isPublicName(domain)) return ok(name, domain)
    return warning(name, `${domain} is not delegated to the edges: ${parentText(parent)}`, hint)
  }

  /** Whether the name servers of another provider, or the resolvers of a company, send its visitors to an edge. */
  async leadsHere(domain: string, parent: LookupResult): Promise<boolean> {
    const { path, edges } = this.#options
    const own = edges.map(({ address }) => address)
    if (parent.kind !== 'delegated') return isResolvedInternally(domain, parent, own)
    const { hosts } = await path.ask(domain, [domain], await path.serversOf(parent, edges), [], edges)
    return hosts.get(domain)!.some(({ addresses }) => addresses.some(address => own.includes(address)))
  }

  async stateOf({ domain, claims }: ChosenDomain): Promise<DomainState | undefined> {
    const { helper } = this.#options
    const owned = claims.map(({ owner }) => ({ name: domain, owner }))
    return (helper && (await readDomainStates([helper], owned).catch(withoutFault)))?.get(domain)
  }

  /** Another provider may serve the visitors, so they are known to fail only if none of its name servers answers. */
  async checkElsewhere(
    domain: string,
    parent: LookupResult,
    servers: readonly { readonly host: string }[],
    hint: string,
  ): Promise<CheckResult> {
    const what = `${domain} is not delegated to the edges`
    if (servers.length === 0) return unknown('readers', 'domains', what, hint)
    const where = parentText(parent)
    return (await this.#isDead(domain, parent))
      ? visitorsFail('domains', `${what}, and no name server answers for it: ${where}`, hint)
      : unknown('readers', 'domains', `${what}: ${where}`, hint)
  }

  /** False if this machine may be unable to ask the name servers, such as those with only IPv6. */
  async #isDead(domain: string, parent: LookupResult): Promise<boolean> {
    const { path, edges } = this.#options
    if (!path.reachesRoots || parent.kind !== 'delegated') return false
    const servers = await path.serversOf(parent, edges)
    if (servers.some(({ address }) => !address.includes(':')))
      return !(await path.ask(domain, [], servers, [], edges)).isServed
    const lacking = await Promise.all(
      parent.hosts.slice(0, nameServersMax).map(host => path.lacksAddress(host)),
    )
    return lacking.every(Boolean)
  }

  /** Without a token among the name servers, only an edge knows whether they confirm a claim. */
  async confirmedClaim({ domain, claims }: ChosenDomain, servers: readonly { readonly host: string }[]) {
    const { helper, suffix } = this.#options
    const labels = servers.flatMap(({ host }) => host.split('.'))
    const hasPair = servers.some(({ host }) => pairHosts(suffix).includes(host))
    const known = claims.find(({ token, isAdded }) => labels.includes(token) || (isAdded && hasPair))
    if (known !== undefined || helper === undefined || servers.length === 0) return known
    for (const claim of claims.filter(({ isAdded }) => isAdded || hasPair))
      if ((await askParent([helper], { domain, owner: claim.owner })).isDelegated) return claim
    return undefined
  }
}

/** A look-up sees no delegation of a subdomain whose parent is at the same edges. */
export const isInParent = (state: DomainState | undefined): boolean =>
  state?.parent !== undefined && state.delegation === 'edges'

export function parentText(parent: LookupResult): string {
  const hosts = parent.kind === 'delegated' ? parent.hosts.map(({ name }) => nameText(name).slice(0, -1)) : []
  return `its parent lists ${listed(hosts) || 'no name servers'}`
}

export function lostResult(domain: string, parent: LookupResult): CheckResult {
  const what = `${domain} is no longer delegated to the edges: ${parentText(parent)}`
  const hint = `\`inxt domain show ${domain}\` prints the records for its registrar. If you moved it out, release it.`
  return visitorsFail('domains', what, hint)
}
