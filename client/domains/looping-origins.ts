// Finds the origins whose own host shows a site. An edge refuses to forward to an edge, but only once the old address
// has left its cache, so visits go on working for as long as that TTL.

import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import type { RecordSet } from '../../resolver/changes/record-sets.ts'
import type { DomainSession } from './domain-session.ts'
import { siteHosts, sitesByName } from './site-hosts.ts'

const sitesAtOnce = 8

const advice = ({ site, isFallback }: { site: string; isFallback: boolean }): string =>
  'Give the server a host with its own A or AAAA record, and ' +
  (isFallback
    ? 'put that host into "fallbacks". '
    : `run \`inxt proxy ${site} --url URL\` with that host. `) +
  'If its certificate is for the old one, first set "tlsName" in _proxy.json.'

/** Returns a problem for each such origin of the sites that a zone shows. */
export async function originProblems(
  session: DomainSession,
  sets: readonly RecordSet[],
  implied: readonly string[],
): Promise<string[]> {
  const { label } = await session.claim()
  const sites = [...sitesByName(session.domain, sets, implied).values()].flatMap(site => site ?? label ?? [])
  const loops = await findLoops(session, sites, siteHosts(session.domain, sets, implied))
  return loops.map(loop => `the origin ${loop.origin} of ${loop.site} leads to the edges. ${advice(loop)}`)
}

/** Checks the sites that a draft gives to a host. A key file works without the chain. Fault input/invalid. */
export async function requireOriginsKept(session: DomainSession, draft: Draft): Promise<void> {
  if (session.key !== undefined) return
  const { domain } = session
  const sets = draft.recordSets()
  const before = sitesByName(domain, draft.log.recordSets(), [])
  const sites = [...sitesByName(domain, sets, [])].flatMap(([name, site]) =>
    site === undefined || site === before.get(name) ? [] : site,
  )
  const [loop] = await findLoops(session, sites, siteHosts(domain, sets, []))
  if (loop === undefined) return
  throw new Fault('input/invalid', `the origin ${loop.origin} of ${loop.site} would lead to the edges`, {
    meaning: 'That origin would fail when the old address expires, so nothing was changed.',
    hint: advice(loop),
  })
}

/** Skips a site that the caller may not read. */
async function findLoops(session: DomainSession, sites: readonly string[], hosts: ReadonlySet<string>) {
  const loops = await mapConcurrently([...new Set(sites)], sitesAtOnce, async site => {
    // Most changes of records name no site, and need not load this code.
    const { RuleFiles } = await import('../proxy/origin-settings.ts')
    const { readLiveVersionOn } = await import('../publish/read-live-version.ts')
    const { parseProxyFile } = await import('../../edge/sites/proxy-file.ts')
    const chain = await session.chain()
    const files = await readLiveVersionOn(chain, session.network, site, RuleFiles.read).catch(withoutFault)
    const { origins = [], rules = '' } = files?.settings ?? {}
    const settings = parseProxyFile(rules).settings?.origins ?? {}
    return [...origins, ...Object.values(settings).flatMap(({ fallbacks }) => fallbacks)]
      .filter(url => hosts.has(URL.parse(url)?.hostname ?? ''))
      .map(origin => ({ site, origin, isFallback: !origins.includes(origin) }))
  })
  return loops.flat()
}
