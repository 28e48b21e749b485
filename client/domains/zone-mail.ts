// Gives the mail guard the MX records that a zone does not show: its former ones, those at its previous provider, and
// those of the team's other domains, which may name a host of the zone that changes.

import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { withoutFault } from '../../base/fault.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import { type RecordSet, setsOfRecords } from '../../resolver/changes/record-sets.ts'
import { hostsNamedBy } from '../../resolver/changes/referrers.ts'
import { types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { absoluteName } from '../../resolver/wire/zone-file-words.ts'
import { listClaims } from '../edges/registry-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { askParent, otherServersOf, type Parent } from './ask-parent.ts'
import { requireFormerMailKept, requireServedMailKept, requireSettledMx } from './cached-mail.ts'
import type { DomainSession } from './domain-session.ts'
import { requireReadable, uncheckedMail } from './guard-domain.ts'
import { endedServers, type MailChange, requireMailKept, requireOtherMailKept } from './guard-mail.ts'
import { openZone } from './open-zone.ts'
import { askServers } from './scan-zone.ts'
import { fileOnChain, type ServedRecords, servedRecords } from './served-records.ts'
import { claimsBeside } from './subdomains.ts'

interface ChangingZone extends Pick<DomainSession, 'domain' | 'owner' | 'chain'> {
  readonly network: { readonly suffix: string; readonly edges: readonly NetworkEdge[] }
  readonly key?: DomainSession['key']
  readonly siteNames?: MailChange['siteNames']
}

const zonesAtOnce = 8
/** Hosts beyond which aliases of mail servers are not followed. */
const mailHostsMax = 16

/** Checks the records that replace a whole zone. Faults: dns/drops-mail, content/missing. */
export async function requireMailInZone(
  zone: ChangingZone,
  { sets, file, history = [] }: ServedRecords,
  parent: Parent | undefined,
  after: readonly RecordSet[],
): Promise<void> {
  const { domain, network, siteNames } = zone
  requireReadable(domain, file, uncheckedMail)
  const elsewhere = parent ? await mailElsewhere(domain, parent) : []
  const before = [...sets, ...elsewhere]
  const change = { domain, network, siteNames, before, after }
  requireMailKept(change)
  await requireMailOfOthers(zone, before, after)
  if (endedServers(change).size === 0) return
  const isServed = parent === undefined || mayBeServed(parent)
  requireServedMailKept(change, isServed ? sets : [], elsewhere)
  if (isServed) requireFormerMailKept(change, history, Date.now())
}

/** Like `requireMailInZone`, for records that go into the log of the domain. */
export async function requireMailInLog(
  zone: ChangingZone,
  served: ServedRecords,
  parent: Parent,
  after: readonly RecordSet[],
): Promise<void> {
  await requireMailInZone(zone, served, parent, after)
  const { sets: before, file, history = [] } = served
  if (file && mayBeServed(parent))
    requireSettledMx({ domain: zone.domain, before, after }, history, Date.now())
}

/** Nobody has asked the edges for a domain that is not delegated to them. */
const mayBeServed = (parent: Parent): boolean => !parent.isClear || parent.isDelegated

/** Checks an edit against the records that resolvers may still have. Fault dns/drops-mail. */
export async function requireCachedMailKept(
  { zone }: Pick<DomainSession, 'zone'>,
  change: MailChange,
  draft: Draft,
): Promise<void> {
  if (endedServers(change).size === 0) return
  const log = await zone.wholeLog()
  if (log !== draft.log) return
  try {
    requireFormerMailKept(change, log.changes, Date.now())
    requireServedMailKept(change, change.before)
  } catch (error) {
    if (mayBeServed(await askParent(zone.answering, log.id))) throw error
  }
  const isRemoval = draft.writes().every(({ after }) => after.length === 0)
  if (isRemoval || draft.entriesOf('@', 'MX').length === 0) return
  requireServedMailKept(
    change,
    [],
    await mailElsewhere(change.domain, await askParent(zone.answering, log.id)),
  )
}

/**
 * Reads the other zones only if a host loses its server, and skips those that the signer cannot read. Fault
 * dns/drops-mail.
 */
export async function requireMailOfOthers(
  zone: ChangingZone,
  before: readonly RecordSet[],
  after: readonly RecordSet[],
): Promise<void> {
  const { domain, network, siteNames, key } = zone
  const ended = key === undefined ? endedServers({ domain, network, siteNames, before, after }) : undefined
  if (!ended?.size) return
  const chain = await zone.chain()
  const claims = (await claimsBeside(zone).catch(withoutFault)) ?? []
  const part = { names: ['@'], by: 'owner', areEdgesOwn: isPrivateNetwork(chain.addresses) }
  const others = claims.filter(({ name }) => name !== domain)
  await mapConcurrently(others, zonesAtOnce, async claim => {
    const onChain = async () => {
      const listed = (await listClaims(chain, claim.name)).find(one => one.claim.owner === claim.owner)
      return fileOnChain(chain, network.edges, listed?.label)
    }
    const served = await openZone(chain, claim, network.edges, { part })
      .then(({ log }) => servedRecords(claim.name, log, network.edges, onChain))
      .catch(withoutFault)
    requireOtherMailKept(ended, claim.name, served?.sets ?? [])
  })
}

/** Returns the MX records at the previous provider and the addresses of their hosts, if it answers. */
async function mailElsewhere(domain: string, parent: Parent): Promise<RecordSet[]> {
  const apex = parseName(domain)
  const ask = async (name: string, type: number): Promise<RecordSet[]> => {
    const answer = await askServers(otherServersOf(parent), absoluteName(name, apex), type).catch(
      withoutFault,
    )
    return setsOfRecords(answer?.records ?? [], apex)
  }
  const sets = await ask('@', types.MX)
  const hosts = new Set(sets.flatMap(set => hostsNamedBy(set, apex)))
  for (const host of hosts) {
    const found = (await Promise.all([ask(host, types.A), ask(host, types.AAAA)])).flat()
    sets.push(...found)
    if (hosts.size < mailHostsMax)
      for (const next of found.flatMap(set => hostsNamedBy(set, apex))) hosts.add(next)
  }
  return sets
}
