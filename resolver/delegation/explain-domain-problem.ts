// Describes problems of a custom domain, with the action that its owner or the operator can take.

import { isWithin, nameText, parseName } from '../wire/name.ts'
import type { ClaimStatus } from './claim-monitor.ts'
import {
  type ClaimResult,
  type Delegation,
  hostWithoutGlue,
  type Pending,
  type Security,
} from './evaluate-claims.ts'

export interface DomainContext {
  /** Whether the claim names a site that is not registered. */
  readonly lacksSite: boolean
  readonly security: Security
  /** Addresses of the edges that are serving now. */
  readonly live: ReadonlySet<string>
}

/** Returns undefined if there is no problem. */
export function problemOf(
  status: ClaimStatus,
  { lacksSite, security, live }: DomainContext,
): string | undefined {
  const { domain, confirmed, result } = status
  if (confirmed === undefined) {
    return result?.kind === 'served'
      ? 'is delegated here, but this edge has reached its limit of domains: raise domains.countMax'
      : resultText(result)
  }
  const { pending } = confirmed.delegation
  if (confirmed.claim.isAdded && pending !== undefined) return lossText(pending)
  if (result !== undefined && result.kind !== 'served') {
    return `${resultText(result)}; the previous state is served until this is confirmed`
  }
  if (lacksSite)
    return 'is claimed for a site that is not registered: register the site, or claim the domain for another one'
  return security === 'bogus' ? securityText(security) : glueProblem(domain, confirmed.delegation, live)
}

/** An added domain that was never delegated to the edges has no problem. */
function lossText({ isLost, hosts }: Pending): string | undefined {
  if (!isLost) return undefined
  const now = hosts.length === 0 ? 'no name servers' : hosts.slice(0, 4).join(', ')
  return `is no longer delegated to the edges: its parent lists ${now}`
}

/** Returns what is wrong in the parent zone of a domain that should be served. A failed look-up proves nothing. */
export function delegationFault(
  status: ClaimStatus,
  { security, live }: Omit<DomainContext, 'lacksSite'>,
): string | undefined {
  const { domain, confirmed, result } = status
  if (confirmed?.claim.isAdded && confirmed.delegation.pending) return lossText(confirmed.delegation.pending)
  if (result?.kind !== 'served' && result?.kind !== 'unclear' && result !== undefined)
    return resultText(result)
  if (confirmed === undefined) return 'is no longer delegated to the edges'
  return security === 'bogus' ? securityText(security) : glueProblem(domain, confirmed.delegation, live)
}

export function resultText(
  result: ClaimResult | undefined,
  nameOf = (owner: string): string => owner,
): string {
  switch (result?.kind) {
    case undefined:
      return 'has not been looked up yet'
    case 'served':
      return `is delegated to the name servers of ${nameOf(result.claim.owner)}`
    case 'contested': {
      const owners = result.claims.map(({ owner }) => nameOf(owner))
      return `has name servers of ${owners.join(' and ')}: keep those of one owner`
    }
    case 'elsewhere': {
      const hosts = result.delegation.hosts.slice(0, 4).map(({ name }) => nameText(name))
      return `is not delegated to a claimant (${hosts.join(', ')})`
    }
    case 'undelegated':
      return 'has no name servers at its parent'
    case 'unclear':
      return `cannot be looked up: ${result.why}`
  }
}

/** Returns the problem of a bogus zone, or a hint for one without a DS record. */
export function securityText(security: Security): string | undefined {
  if (security === 'bogus') {
    const what =
      'has a DS record at its parent that matches no key of its zone, so validating resolvers reject it'
    return `${what}: remove the DS record, or publish the signed zone`
  }
  if (security === 'island') {
    // With a DS record, resolvers would reject the unsigned answers of the former name servers.
    const when = 'once the name servers have changed to the edges and their former TTL has passed'
    const advice = `${when}, add one. \`inxt domain show\` or \`inxt domain zone keys\` prints it`
    return `is signed, but its parent has no DS record: ${advice}`
  }
  return undefined
}

/** Names a name server below the domain that resolvers cannot use. */
export function glueProblem(
  domain: string,
  delegation: Delegation,
  live: ReadonlySet<string>,
): string | undefined {
  if (delegation.pending) return undefined
  const apex = parseName(domain)
  const advice = `\`inxt domain show ${domain}\` prints the addresses`
  const withoutGlue = hostWithoutGlue(apex, delegation)
  if (withoutGlue !== undefined)
    return `has no glue for ${nameText(withoutGlue.name).slice(0, -1)} at its registrar: ${advice}`
  const dead = delegation.hosts.find(
    ({ name, addresses }) => isWithin(name, apex) && !addresses.some(address => live.has(address)),
  )
  if (dead === undefined) return undefined
  const glue = `${dead.addresses.join(', ')} for ${nameText(dead.name).slice(0, -1)}`
  return `has the glue ${glue} at its registrar, but no edge serves there now: ${advice}`
}
