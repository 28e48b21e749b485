// Tells an owner which name servers of partners to add or remove at the registrar.

import { pairHosts } from '../../../base/name-server-pair.ts'
import { isWithinDomain } from '../../../base/text/within-domain.ts'
import { registrationHints } from '../../../services/domains/api/registered-hosts.ts'
import type { Owned } from '../../../services/partners/partnerships.ts'
import type { OwnContent } from './mirror-plan.ts'

export const nameServerOf = ({ name }: Owned): string => pairHosts(name)[0]!

type Parents = Pick<OwnContent, 'nameServersOf' | 'lookUp'>

export class RegistrarAdvice {
  readonly #own: Parents
  readonly #active: () => readonly Owned[]

  /** `active` returns the partnerships that have not ended. */
  constructor(own: Parents, active: () => readonly Owned[]) {
    this.#own = own
    this.#active = active
  }

  /** `held` are the domains that the partner has. For any other, its name server would be lame. */
  additions(owned: Owned, held: readonly string[]): string[] {
    const domains = this.#undelegated(owned).filter(domain => held.includes(domain))
    const host = nameServerOf(owned)
    const addresses = owned.edges.flatMap(({ address, ipv6 }) => (ipv6 ? [address, ipv6] : address))
    const hints = registrationHints(domains.map(domain => ({ domain, servers: [{ host, addresses }] })))
    return [
      ...hints.map(hint => `Pass this on to the team of ${owned.name}: ${hint}`),
      ...domains.map(domain => `Add the name server ${host} to those of ${domain}.`),
    ]
  }

  /** Like `additions`, but returns domains, and omits those whose parent has not answered. */
  confirmedMissing(owned: Owned, held: readonly string[]): string[] {
    return this.#undelegated(owned).filter(
      domain => held.includes(domain) && (this.#own.nameServersOf(domain) ?? []).length > 0,
    )
  }

  /** `former` are domains that the partner no longer has. */
  removals(owned: Owned, former: readonly string[]): string[] {
    return this.#lame(owned, former).map(
      domain => `Remove the name server ${nameServerOf(owned)} from those of ${domain}.`,
    )
  }

  /** Asks the parents of the domains for which a change is awaited. */
  async lookUp(owned: Owned): Promise<void> {
    const awaited = owned.endedBy === undefined ? this.#undelegated(owned) : this.#lame(owned, owned.domains)
    for (const domain of awaited) await this.#own.lookUp(domain)
  }

  /** A partner that has a zone and its parent answers for both, so only the parent needs its name server. */
  #undelegated(owned: Owned): string[] {
    const { domains } = owned
    return domains
      .filter(domain => !domains.some(other => other !== domain && isWithinDomain(domain, other)))
      .filter(domain => !this.#isListed(owned, domain))
  }

  /** Returns the domains that still list the partner, unless another partnership with it has them. */
  #lame(owned: Owned, former: readonly string[]): string[] {
    const renewed = this.#active().filter(({ name }) => name === owned.name)
    return former
      .filter(domain => this.#isListed(owned, domain))
      .filter(domain => !renewed.some(other => other.domains.includes(domain)))
  }

  #isListed(owned: Owned, domain: string): boolean {
    return this.#own.nameServersOf(domain)?.includes(nameServerOf(owned)) ?? false
  }
}
