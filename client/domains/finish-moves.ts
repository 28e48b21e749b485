// Takes the last step of a move for all signed domains: they stop publishing the keys of their old providers, and
// parents at the edges lose the NS and DS records that lead to those providers.

import { Fault, isFault } from '../../base/fault.ts'
import type { Signing } from '../../resolver/changes/change.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { nameServersFor } from './admit-edges.ts'
import type { Parent } from './ask-parent.ts'
import { changeZone } from './change-zone.ts'
import type { DomainRequest, DomainSession } from './domain-session.ts'
import { parentInUse } from './moving-parent.ts'
import {
  type DomainError,
  domainErrorOf,
  type OwnDomain,
  ownDomains,
  parentAmong,
  sessionOn,
} from './own-domains.ts'
import {
  dsOfOtherProvider,
  type OldDelegation,
  oldDelegationIn,
  openParentZone,
  removalsOf,
} from './parent-zone.ts'
import type { SigningChoices } from './prepare-signing.ts'
import { signDomain } from './sign-domain.ts'
import { nowInS, timeText } from './zone-keys.ts'

export interface FinishMovesRequest
  extends Omit<DomainRequest, 'domain' | 'keyFile'>,
    Pick<SigningChoices, 'keyPassphrase' | 'withoutFolder'> {}

export interface FinishedMove {
  readonly domain: string
  /** The parent at the edges from which the records for the old provider were removed. */
  readonly clearedParent?: string
  /** Set if the domain still publishes the other keys, or could not be read. */
  readonly error?: DomainError
}

/** Domains with nothing left of another provider are left out. Parents come first. Faults: wallet/*, chain/*. */
export async function finishMoves(request: FinishMovesRequest): Promise<FinishedMove[]> {
  await using chain = await openChainOf(request, request.network.edges)
  const wallet = await chain.openWallet()
  const results: FinishedMove[] = []
  const own = await ownDomains(chain, wallet.address)
  const names = new Set(own.map(({ claim }) => claim.name))
  const depthOf = ({ claim }: OwnDomain): number => claim.name.split('.').length
  for (const claimed of own.toSorted((a, b) => depthOf(a) - depthOf(b))) {
    if (!claimed.mayChange) continue
    const domain = claimed.claim.name
    try {
      const session = await sessionOn(chain, request, claimed)
      const { signing } = session.zone.log.settings
      if (!signing) continue
      const clearedParent = parentAmong(domain, names) && (await clearParent(session, signing, own, results))
      const done = { domain, ...(clearedParent && { clearedParent }) }
      if (signing.otherKeys.length === 0) {
        if (clearedParent) results.push(done)
        continue
      }
      if (!clearedParent) requireMoveOver(domain, await parentInUse(session, own), signing)
      const { warnings } = await signDomain({
        ...request,
        domain,
        alone: true,
        openWallet: async () => wallet,
      })
      for (const text of warnings) request.onWarning?.(`${domain}: ${text}`)
      results.push(done)
    } catch (error) {
      results.push({ domain, error: domainErrorOf(error) })
    }
  }
  return results
}

/** Removes the records for the old provider from a parent at the edges. Returns its name if it had any. */
async function clearParent(
  session: DomainSession,
  signing: Signing,
  own: readonly OwnDomain[],
  earlier: readonly FinishedMove[],
): Promise<string | undefined> {
  const { domain } = session
  const above = await openParentZone(session).catch(error => {
    if (!isFault(error, 'access/denied')) throw error
    return undefined
  })
  if (above === undefined) return undefined
  const servers = await nameServersFor(session)
  const read = (): OldDelegation => oldDelegationIn(above.zone.log, domain, servers, signing)
  const { name, ns, ds } = read()
  if (ns.length + ds.length === 0) return undefined
  const parent = await parentInUse(session, own)
  // On an open network, such NS records can be a delegation that is meant to stay.
  const isMeant = (await session.claim()).claim.isAdded || signing.otherKeys.length > 0
  if (!isMeant && !isOnlyAtEdges(parent)) return undefined
  const unfinished = earlier.find(one => one.error && domain.endsWith(`.${one.domain}`))
  const upper = await parentInUse(above, own)
  if (unfinished !== undefined || !isOnlyAtEdges(upper)) {
    throw new Fault('dns/bogus', `${domain} waits for the move of ${unfinished?.domain ?? above.domain}`, {
      hint: 'Try again when that is over.',
    })
  }
  if (!isOnlyAtEdges(parent)) {
    throw new Fault('dns/bogus', `${above.domain} still delegates ${domain} to another provider`, {
      hint: `To move it now, run \`${removalsOf(above.domain, read())[0]}\`, and this command again.`,
    })
  }
  const remove = (type: string, entries: OldDelegation['ns']) =>
    changeZone(above, `finish the move of ${domain}`, draft => {
      for (const { data } of entries) draft.remove(name, type, data)
    })
  if (ns.length > 0) await remove('NS', ns)
  if (ds.length === 0) return above.domain
  requireExpired(above.domain, read(), nowInS())
  await remove('DS', ds)
  return above.domain
}

/** Without the old DS record, the edges would serve none until the old NS records have expired. Fault dns/bogus. */
export function requireExpired(parent: string, { cachedUntilS }: OldDelegation, nowS: number): void {
  if (nowS >= cachedUntilS) return
  const time = timeText(60 * Math.ceil(cachedUntilS / 60))
  throw new Fault('dns/bogus', `${parent} no longer names the old provider, but resolvers may still ask it`, {
    hint: `Try again from ${time} on, to remove the old DS record too.`,
  })
}

type Hosts = Pick<Parent, 'hosts' | 'ownHosts' | 'isDelegated'>

function isOnlyAtEdges({ hosts, ownHosts, isDelegated }: Hosts): boolean {
  return isDelegated && hosts.length <= ownHosts.length
}

/**
 * Domains move on different days, and resolvers ask the old provider until its NS records expire. The owner removes
 * the old DS record only after that, so it tells which domains are meant. Fault dns/bogus.
 */
export function requireMoveOver(
  domain: string,
  parent: Hosts & Pick<Parent, 'ds'>,
  signing: Pick<Signing, 'keys' | 'otherKeys'>,
): void {
  if (parent.ds.length === 0) return
  if (!isOnlyAtEdges(parent)) {
    throw new Fault('dns/bogus', `another provider is still a name server of ${domain}`, {
      hint: 'Change the name servers at the registrar, and wait until the old ones have expired from caches.',
    })
  }
  if (dsOfOtherProvider(domain, parent.ds, signing).length === 0) return
  throw new Fault('dns/bogus', `the parent of ${domain} still has the DS record of the old provider`, {
    hint: 'Remove it at the registrar once the old name servers have expired from caches, and try again.',
  })
}
