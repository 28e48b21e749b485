// The domains of an account and its teams, for operations on many of them. All share one connection and one wallet.

import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { type FaultCode, isFault } from '../../base/fault.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { may } from '../../registry-contract/names/rights.ts'
import { holderOf, Team } from '../../registry-contract/names/team.ts'
import type { Author } from '../../resolver/changes/change-key.ts'
import { claimsBy, labelOf } from '../edges/account-lists.ts'
import { createSteps } from '../operations/progress.ts'
import { teamsOf } from '../team/open-teams.ts'
import { requireTrust } from '../trust/require-trust.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { DomainRequest, DomainSession } from './domain-session.ts'
import { heldClaim } from './held-claim.ts'
import { authorOf, openZone } from './open-zone.ts'

export interface OwnDomain {
  readonly claim: ClaimEntry
  /** The site of the claim. */
  readonly label: string | undefined
  readonly mayChange: boolean
  /** Also true for a viewer of its site. */
  readonly maySee: boolean
}

/** A Fault that stopped the work on one of several domains. */
export interface DomainError {
  readonly code: FaultCode
  readonly message: string
  readonly meaning: string
  readonly hint: string
}

/** Edges limit the rate of reads and look-ups. */
export const domainsAtOnce = 4
/** Edges see a claim with the next block. */
const claimMs = 30_000

/** Shows its progress if some domains have to wait for their turn. */
export function mapDomains<Item, Result>(
  items: readonly Item[],
  title: string,
  { onProgress }: Pick<DomainRequest, 'onProgress'>,
  action: (item: Item) => Promise<Result>,
  atOnce = domainsAtOnce,
): Promise<Result[]> {
  return createSteps(items.length > domainsAtOnce ? onProgress : undefined).bar(
    title,
    items.length,
    advance => mapConcurrently(items, atOnce, item => action(item).finally(() => advance(1))),
  )
}

/** Returns one claim for each domain, sorted by name. A team's list includes those without a right. Faults: chain/*. */
export async function ownDomains(chain: OpenChain, account: string): Promise<OwnDomain[]> {
  return await ownDomainsIn(chain, await readTeam(chain.rpc, chain.addresses), account)
}

/** Like `ownDomains`, for a caller that has read the team of a private network. */
export async function ownDomainsIn(
  chain: OpenChain,
  team: Team | undefined,
  account: string,
): Promise<OwnDomain[]> {
  const all = team === undefined ? await ofOpenNetwork(chain, account) : ofPrivateNetwork(team, account)
  const found: OwnDomain[] = []
  for (const same of Map.groupBy(all, ({ claim }) => claim.name).values())
    found.push((same.length > 1 && (await heldClaim(chain, same, account, chain.edges))) || same[0]!)
  return found.sort((a, b) => (a.claim.name < b.claim.name ? -1 : 1))
}

function ofPrivateNetwork(team: Team, account: string): OwnDomain[] {
  const claims = team.claims().filter(claim => team.rosterOf() !== undefined || holderOf(claim) === account)
  return claims.map(claim => withRights(team, account, claim, team.labelOf(claim.site)))
}

async function ofOpenNetwork(chain: OpenChain, account: string): Promise<OwnDomain[]> {
  const owners = [{ address: account, rights: new Team() }, ...(await teamsOf(chain, account))]
  const labels = new Map<string, string | undefined>()
  const found: OwnDomain[] = []
  for (const { address, rights } of owners) {
    for (const claim of await claimsBy(chain, address)) {
      if (!labels.has(claim.site)) labels.set(claim.site, await labelOf(chain, claim.site))
      found.push(withRights(rights, account, claim, labels.get(claim.site)))
    }
  }
  return found
}

function withRights(team: Team, account: string, claim: ClaimEntry, label: string | undefined): OwnDomain {
  const target = { owner: holderOf(claim), domain: claim.name, label }
  const mayChange = may(team, account, 'dns', target, Date.now())
  return {
    claim,
    label,
    mayChange,
    maySee: mayChange || may(team, account, 'statistics', target, Date.now()),
  }
}

/** Opens the zone of a domain. The session ends with `chain`. Faults: those of `RemoteZone.open`. */
export async function sessionOn(
  chain: OpenChain,
  request: Pick<DomainRequest, 'network' | 'copies' | 'dryRun' | 'ask' | 'onWarning'>,
  claimed: Pick<OwnDomain, 'claim' | 'label'>,
): Promise<DomainSession> {
  const { network, copies } = request
  let author: Author | undefined
  return {
    domain: claimed.claim.name,
    owner: claimed.claim.owner,
    network,
    zone: await openZone(chain, claimed.claim, network.edges, { claimMs, copies, savesBytes: true }),
    key: undefined,
    chain: async () => chain,
    wallet: () => chain.usedWallet(),
    author: async () => (author ??= await authorOf(chain, await chain.usedWallet(), claimed)),
    claim: async () => claimed,
    async requireTrust(label, edges) {
      if (!request.dryRun) await requireTrust(chain, { ...request, edges }, label)
    },
    [Symbol.asyncDispose]: async () => {},
  }
}

/** Returns the closest of `domains` that is above `domain`. */
export function parentAmong(domain: string, domains: Pick<ReadonlySet<string>, 'has'>): string | undefined {
  const labels = domain.split('.')
  return labels.map((_, i) => labels.slice(i + 1).join('.')).find(name => domains.has(name))
}

/** Rethrows anything but a Fault. */
export function domainErrorOf(error: unknown): DomainError {
  if (!isFault(error)) throw error
  const { code, message, meaning, hint } = error
  return { code, message, meaning, hint }
}
