// Looks a domain up from the root servers, as edges do, and compares the result with its claims.

import { withoutFault } from '../../base/fault.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import type { Security } from '../../resolver/delegation/evaluate-claims.ts'
import { resultText } from '../../resolver/delegation/explain-domain-problem.ts'
import { type GlueChange, glueChanges } from '../checks/glue.ts'
import { admissionFindings, edgesToAsk, findingText } from '../edges/dwindling-edges.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { claimantNames } from './claimant-names.ts'
import { type Signer, signerOf } from './describe-signer.ts'
import { answersFor, delegationOf, domainState, requireRoots, securityAt } from './domain-lookup.ts'
import { readDomainStates } from './domain-states.ts'
import { nameServersToEnter, standingOf } from './name-servers.ts'
import { teamOf } from './open-zone.ts'
import { undelegatedSuffix } from './suffix-delegation.ts'

export interface DomainReport {
  readonly claims: readonly {
    readonly owner: string
    /** On a private network, "the team" or a member's name. */
    readonly ownerName: string
    readonly isOfTeam: boolean
    /** Null for an unregistered name, and without `hasSite`. */
    readonly site: string | null
    readonly hasSite: boolean
    readonly token: string
  }[]
  readonly verdict: Awaited<ReturnType<typeof domainState>>['result']['kind']
  /** Verdict as a phrase to print after the domain name. */
  readonly says: string
  /** Whether the team has added the domain, so that the edges answer for it whatever its parent says. */
  readonly isAdded: boolean
  /** Whether the edges answer for a domain that is neither added nor delegated to them. */
  readonly isConfirmedByText: boolean
  /** The zone at the same edges that delegates the domain by itself. */
  readonly parentZone: string | undefined
  /** Whether a DS record of the parent matches a key of the served zone. */
  readonly security: Security | undefined
  readonly signer: Signer | undefined
  /** The name servers and DS records in the parent zone. */
  readonly parent: ReturnType<typeof delegationOf>
  /** Name servers whose addresses at the registrar are not those of the edges. */
  readonly glue: readonly GlueChange[]
  /** The only claim, with the name servers still to be entered at the registrar. */
  readonly pending: { readonly claim: ClaimEntry; readonly servers: readonly NameServer[] } | undefined
  /** What stands in the way of those name servers. */
  readonly warning: string | undefined
  /** What the owner should do about the admitted edges, on an open network. */
  readonly edgeWarnings: readonly string[]
}

/**
 * Returns the claims, the delegation and the DNSSEC of a domain. `roots` replaces the addresses of the root servers,
 * separated by commas. Faults: input/invalid, chain/*.
 */
export async function readDomain(
  request: SignedRequest & { readonly domain: string; readonly roots?: string | undefined },
): Promise<DomainReport> {
  const { network } = request
  const domain = requireDomain(request.domain)
  const roots = requireRoots(request.roots)
  await using chain = await openChainOf(request, network.edges)
  const { claims: found, edges, finding, result: evaluated } = await domainState(chain, domain, roots)
  const claims = found.map(({ claim }) => claim)
  const names = await claimantNames(chain, claims)
  const rows = await Promise.all(
    found.map(async ({ claim, label = null }) => ({
      owner: holderOf(claim),
      ownerName: names(claim.owner),
      isOfTeam: (await teamOf(chain, claim.owner)).rosterOf(claim.owner) !== undefined,
      site: label,
      hasSite: claim.site !== noSite,
      token: claim.token,
    })),
  )
  const served = evaluated.kind === 'served' ? evaluated.claim : claims.length === 1 ? claims[0] : undefined
  const shown = found.find(({ claim }) => claim.owner === served?.owner)
  const signer = shown && (await signerOf(shown, chain, network))
  const parent = delegationOf(finding)
  const security =
    evaluated.kind === 'served' ? await securityAt(edges, domain, evaluated.delegation.ds) : undefined
  const isAdded = served !== undefined && (await standingOf(chain, served)).isAdded
  const states = served && (await readDomainStates(chain.edges, [served]).catch(withoutFault))
  const state = states?.get(domain)
  const isSubdomain = state?.parent !== undefined
  const isConfirmedByText =
    evaluated.kind !== 'served' && !isAdded && !isSubdomain && (await answersFor(edges, domain))
  // An edge knows which edges the domain admits. Those of an open network are untrusted, and must not choose the names.
  const told = isAdded ? state?.servers : undefined
  const pending =
    served && evaluated.kind !== 'served' && !isSubdomain
      ? { claim: served, servers: told ?? (await nameServersToEnter(chain, served, edges)) }
      : undefined
  const servers = parent.hosts.map(server => ({ ...server, host: server.host.replace(/\.$/, '') }))
  const glue =
    evaluated.kind === 'served' ? glueChanges(evaluated.claim, servers, edges, chain.addresses.suffix) : []
  return {
    claims: rows,
    verdict: evaluated.kind,
    says:
      isAdded && evaluated.kind === 'elsewhere'
        ? 'is not delegated to the edges'
        : resultText(evaluated, names),
    isAdded,
    isConfirmedByText,
    parentZone: state?.parent,
    security,
    signer,
    parent,
    // Glue that only lacks the IPv6 address works.
    glue: glue.filter(
      ({ present, wanted }) => present.length === 0 || present.some(one => !wanted.includes(one)),
    ),
    pending,
    warning: pending && (await undelegatedSuffix(chain, domain, pending.servers)),
    edgeWarnings: chain.addresses.builtIn
      ? []
      : (await admissionFindings(await edgesToAsk(chain), domain)).map(findingText),
  }
}
