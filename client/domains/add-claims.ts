// Records new domains on the chain, and takes back those whose records could not be stored.
//
// A team of a private network adds them without a site. The contract of an open network needs one, so the domains are
// claimed for a name of the owner there.

import { Fault } from '../../base/fault.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { confirmContracts } from '../../registry-contract/io/deployment/deploy-contracts.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { changeRefusal } from '../../registry-contract/names/change-refusal.ts'
import { listMax } from '../../registry-contract/names/team-change.ts'
import { readFeatures, requireFeature } from '../edge-features.ts'
import { ownSites } from '../own-sites.ts'
import { createSteps } from '../progress.ts'
import { deniedByTeam } from '../rights.ts'
import { labelOf, type SignedRequest } from '../signed-request.ts'
import { requireAtAllEdges } from '../team/survey-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { consentToExpenses, sendWithConsent } from '../wallet/cost-consent.ts'
import { askParent } from './ask-parent.ts'
import { planClaim, releaseCallOf } from './claim-domain.ts'
import type { OwnDomain } from './own-domains.ts'

export interface ClaimAdder {
  /** On an open network, the name for which the domains are claimed. */
  readonly site: string | undefined
  /** Fault access/denied. */
  requireRight(domain: string): void
  /** Some of the domains may have been added although it throws. Faults: access/denied, wallet/*, chain/*. */
  add(domains: readonly string[]): Promise<void>
  /** Faults as above. */
  takeBack(domains: readonly OwnDomain[]): Promise<void>
}

type Request = SignedRequest & { readonly site?: string | undefined }

/** Faults: input/invalid, edge/failed, name/*, wallet/*, chain/*. */
export function openClaimAdder(chain: OpenChain, request: Request): Promise<ClaimAdder> {
  return chain.addresses.builtIn === undefined ? forOpenNetwork(chain, request) : forTeam(chain, request)
}

async function forTeam(chain: OpenChain, request: Request): Promise<ClaimAdder> {
  const [team, wallet] = await Promise.all([readTeam(chain.rpc, chain.addresses), chain.usedWallet()])
  if (team?.rosterOf() === undefined) {
    throw new Fault(
      'input/invalid',
      'only a team can add domains, and the network has no roles and keys yet',
      {
        hint: 'Upgrade the edges, and run `inxt network convert` on the sequencer. Or use `inxt domain claim`.',
      },
    )
  }
  if (request.site !== undefined) throw new Fault('input/invalid', '--for is for open networks')
  await requireAtAllEdges(chain, 'added-domains', 'Such an edge would not answer for the domains.')
  const send = async (kind: 'domainsAdded' | 'domainsRemoved', all: readonly string[]): Promise<void> => {
    for (let at = 0; at < all.length; at += listMax)
      await wallet.send(teamCall({ kind, domains: all.slice(at, at + listMax) }))
  }
  return {
    site: undefined,
    requireRight(domain) {
      const { address } = wallet
      const change = { kind: 'domainsAdded' as const, domains: [domain] }
      const refusal = changeRefusal(team, address, address, change, Date.now())
      if (refusal !== undefined) throw deniedByTeam(refusal, team.rosterOf(), address)
    },
    add: domains => send('domainsAdded', domains),
    takeBack: domains =>
      send(
        'domainsRemoved',
        domains.map(({ claim }) => claim.name),
      ),
  }
}

async function forOpenNetwork(chain: OpenChain, request: Request): Promise<ClaimAdder> {
  await confirmContracts(chain.rpc, chain.addresses, ['DomainClaims'])
  requireFeature(await readFeatures(chain.edges), 'removable-implied-records', {
    meaning: 'Such an edge would show a site at each domain. Nothing was changed.',
  })
  const wallet = await chain.usedWallet()
  const site =
    request.site === undefined ? await lastingName(chain, wallet.address) : await labelOf(request.site)
  return {
    site,
    requireRight: () => {},
    async add(domains) {
      const planned = []
      for (const domain of domains) {
        const { call } = await planClaim(chain, wallet, request, domain, site)
        if (call === undefined) continue
        const what = `claim ${domain} for ${site}`
        const gas = await wallet.estimate(call)
        planned.push({ what, gas, bytes: call.data.length / 2, inxt: 0n, call })
      }
      await consentToExpenses(request, wallet, planned)
      for (const { what, call } of planned)
        await createSteps(request.onProgress).step(what, () => wallet.send(call))
    },
    async takeBack(domains) {
      for (const { claim } of domains) {
        // A release costs gas, and a claim does no harm while no edge answers for it.
        const parent = await askParent(chain.edges, { domain: claim.name, owner: claim.owner })
        if (!parent.isServed && !parent.isDelegated) continue
        await sendWithConsent(request, wallet, `release ${claim.name}`, releaseCallOf(chain, wallet, claim))
      }
    },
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
