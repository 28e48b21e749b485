// Records domains on the chain, and takes back those whose records could not be stored.
//
// A claim for a site is a call of the contract. A team of a private network also adds a domain, with or without a site,
// so that the edges answer for it at once.

import { Fault } from '../../base/fault.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { confirmContracts } from '../../registry-contract/io/deployment/confirm-contracts.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { changeRefusal } from '../../registry-contract/names/change-refusal.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import { listMax } from '../../registry-contract/names/team-change.ts'
import { deniedByTeam } from '../access/rights.ts'
import { ownSites } from '../names/own-sites.ts'
import { createSteps } from '../operations/progress.ts'
import { labelOf, type SignedRequest } from '../operations/signed-request.ts'
import { requireRoster } from '../team/members.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { consentToExpenses, sendWithConsent } from '../wallet/cost-consent.ts'
import { askParent } from './ask-parent.ts'
import type { PlannedClaim } from './claim-calls.ts'
import { releaseCallOf } from './claim-calls.ts'
import type { OwnDomain } from './own-domains.ts'
import type { ReleasedZone } from './released-zones.ts'

export interface WantedClaim {
  readonly domain: string
  readonly site: PlannedClaim | undefined
  readonly isAdded: boolean
  /** The zone that the claim brings back. */
  readonly released: ReleasedZone | undefined
}

export class ClaimAdder {
  /** Undefined on an open network. */
  readonly team: Team | undefined
  readonly wallet: Wallet
  readonly #chain: OpenChain
  readonly #request: SignedRequest

  private constructor(chain: OpenChain, request: SignedRequest, wallet: Wallet, team: Team | undefined) {
    this.#chain = chain
    this.#request = request
    this.wallet = wallet
    this.team = team
  }

  /** Faults: wallet/*, chain/*. */
  static async open(chain: OpenChain, request: SignedRequest): Promise<ClaimAdder> {
    await confirmContracts(chain.rpc, chain.addresses, ['DomainClaims'])
    return new ClaimAdder(
      chain,
      request,
      await chain.usedWallet(),
      await readTeam(chain.rpc, chain.addresses),
    )
  }

  /**
   * Checks that the network can have zones that show no site. The contract of an open network needs one anyway, so
   * there it returns the name to claim for. Faults: input/invalid, edge/failed, chain/*.
   */
  async requireSupport(site?: string): Promise<string | undefined> {
    const chain = this.#chain
    if (chain.addresses.builtIn === undefined) {
      return site === undefined ? lastingName(chain, this.wallet.address) : labelOf(site)
    }
    requireRoster(this.team)
    if (site !== undefined) throw new Fault('input/invalid', '--for is for open networks')
    return undefined
  }

  /** Fault access/denied. */
  requireRight(domain: string): void {
    const { address } = this.wallet
    const change = { kind: 'domainsAdded' as const, domains: [domain] }
    const refusal = this.team && changeRefusal(this.team, address, address, change, Date.now())
    if (refusal !== undefined) throw deniedByTeam(refusal, this.team!.rosterOf(), address)
  }

  /**
   * Returns the last transaction of the contract. Some of the domains may have been added although it throws. Faults:
   * access/denied, wallet/*, chain/*.
   */
  async add(wanted: readonly WantedClaim[]): Promise<string | undefined> {
    // The sequencer gives a claim for a site the owner of the last release. Any other owner must be named first.
    const namedOwner = ({ domain, site, released }: WantedClaim): string | undefined => {
      if (site === undefined) return this.#otherOwnerOf(released)
      return released?.claim === this.team?.releasesOf(domain)[0]?.claim ? undefined : released?.claim.owner
    }
    const byOwner = Map.groupBy(wanted, namedOwner)
    for (const [owner, restored] of byOwner) if (owner !== undefined) await this.#addToTeam(restored, owner)
    const transaction = await this.#claimForSites(wanted)
    await this.#addToTeam(byOwner.get(undefined)?.filter(({ isAdded }) => isAdded) ?? [])
    return transaction
  }

  /** Faults as `add`. */
  async takeBack(domains: readonly OwnDomain[]): Promise<void> {
    for (const { claim } of domains) {
      const call = releaseCallOf(this.#chain, this.wallet, claim)
      if (this.team !== undefined) {
        await this.wallet.send(call)
        continue
      }
      // A release costs gas, and a claim does no harm while no edge answers for it.
      const parent = await askParent(this.#chain.edges, { domain: claim.name, owner: claim.owner })
      if (parent.isServed || parent.isDelegated)
        await sendWithConsent(this.#request, this.wallet, `release ${claim.name}`, call)
    }
  }

  #otherOwnerOf(released: ReleasedZone | undefined): string | undefined {
    const owner = released?.sets && released.claim.owner
    return owner === this.wallet.address ? undefined : owner
  }

  async #addToTeam(wanted: readonly WantedClaim[], owner?: string): Promise<void> {
    for (let at = 0; at < wanted.length; at += listMax) {
      const domains = wanted.slice(at, at + listMax).map(({ domain }) => domain)
      await this.wallet.send(teamCall({ kind: 'domainsAdded', domains, owner }))
    }
  }

  async #claimForSites(wanted: readonly WantedClaim[]): Promise<string | undefined> {
    const { wallet } = this
    const planned = []
    for (const { domain, site } of wanted) {
      if (site?.call === undefined) continue
      const { call, label } = site
      const gas = await wallet.estimate(call)
      planned.push({ what: `claim ${domain} for ${label}`, gas, bytes: call.data.length / 2, inxt: 0n, call })
    }
    if (planned.length > 0) await consentToExpenses(this.#request, wallet, planned)
    let transaction: string | undefined
    for (const { what, call } of planned)
      transaction = (await createSteps(this.#request.onProgress).step(what, () => wallet.send(call)))
        .transaction
    return transaction
  }
}

/** Returns the name of the account that expires last. Fault input/invalid. */
async function lastingName(chain: OpenChain, account: string): Promise<string> {
  const now = (await chain.reader.now()) * 1000
  const names = (await ownSites(chain, account)).filter(
    ({ isOwner, expiresAt }) => isOwner && expiresAt > now,
  )
  const [last] = names.sort((a, b) => b.expiresAt - a.expiresAt)
  if (last !== undefined) return last.name
  throw new Fault('input/invalid', `${account} has no name in ${chain.addresses.suffix}`, {
    meaning: 'On an open network, each domain is claimed for a name, and its claim ends with that name.',
    hint: 'Register one first. It needs no content: inxt name register NAME',
  })
}
