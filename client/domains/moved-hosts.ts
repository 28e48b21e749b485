// Finds the rules that hosts would lose because an import points them to another site, or straight to a server.

import { listed } from '../../base/text/counted.ts'
import { addressKinds, type RecordSet } from '../../resolver/changes/record-sets.ts'
import { isInForce } from '../../services/rules/api.ts'
import { readRights } from '../access/rights.ts'
import { readLiveProtection } from '../rules/keep-protection.ts'
import { lostProtection, type Protection, protectionOfFile } from '../rules/lost-protection.ts'
import type { DomainSession } from './domain-session.ts'
import { hostOf } from './guard-domain.ts'
import { sitesByName } from './site-hosts.ts'

interface MovedHost {
  readonly host: string
  readonly from: string
  /** Undefined for a host that names a server directly. */
  readonly to: string | undefined
}

/** `claimed` is the site of the claim. A host that only shows it by default has not been given to it. */
export function movedHosts(
  domain: string,
  before: readonly RecordSet[],
  after: readonly RecordSet[],
  claimed: string | undefined,
): MovedHost[] {
  const sites = sitesByName(domain, after)
  const reachable = new Set(after.flatMap(({ name, type }) => (addressKinds.includes(type) ? name : [])))
  return [...sitesByName(domain, before)].flatMap(([name, from]) => {
    const wildcards = name.split('.').map((_, i, labels) => ['*', ...labels.slice(i + 1)].join('.'))
    const answering = [name, ...wildcards].find(one => sites.has(one) || reachable.has(one))
    if (from === undefined || answering === undefined) return []
    const to = sites.has(answering) ? (sites.get(answering) ?? claimed) : undefined
    return to === from ? [] : { host: hostOf(name, domain), from, to }
  })
}

/** Returns no lines if every host keeps its rules. Faults: access/denied, content/*, net/unreachable, chain/*. */
export async function describeLostRules(
  session: DomainSession,
  after: readonly RecordSet[],
): Promise<string[]> {
  const moved = movedHosts(
    session.domain,
    session.zone.log.recordSets(),
    after,
    (await session.claim()).label,
  )
  const lines: string[] = []
  for (const group of Map.groupBy(moved, ({ from, to }) => `${from} ${to}`).values()) {
    const { from, to } = group[0]!
    const lost = lostProtection(await protectionOf(session, from), await protectionOf(session, to))
    const hosts = listed(group.map(({ host }) => host))
    if (lost.length > 0) lines.push(`${hosts} would leave the site ${from}, and lose its rules:`, ...lost)
  }
  return lines
}

/** Leaves out `httpsOnly`, which the options of the import decide. */
async function protectionOf(session: DomainSession, name: string | undefined): Promise<Protection> {
  const chain = await session.chain()
  const { edges } = session.network
  if (name === undefined || (await readRights(chain, name)).isFree) return protectionOfFile()
  // The encrypted channel takes time to load, and most imports move no host.
  const { RuleEdges } = await import('../rules/rule-edges.ts')
  const site = await RuleEdges.open({ chain, wallet: await session.wallet(), edges, name })
  const own = (await site.read()).changes.flatMap(one => (isInForce(one, Date.now()) ? one.rule! : []))
  const inFile = await readLiveProtection(chain, edges, name, site.rights.record.contenthash)
  return { rules: [...own, ...inFile.rules], httpsOnly: false }
}
