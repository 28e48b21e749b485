// Adds domains, each with the records of its export, or with those that it had before its release.
//
// All files are read and checked first. Then add-zones.ts creates the zones, parents before their subdomains. A domain
// that fails does not stop the others.

import { resolve } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { isRecent } from '../../registry-contract/names/team.ts'
import { withEdgeList } from '../edges/registry-from-edges.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { AddDomainsRequest, AddedDomain, DomainSource } from './add-request.ts'
import { Addition, countRecords, depthOf, fail, type Job, type Outcome } from './add-zones.ts'
import { requireForeign } from './domain-lookup.ts'
import { exportsIn, exportsMax } from './export-files.ts'
import { nameInFileName } from './export-name.ts'
import { askForZone, requireImportOptions } from './import-domain.ts'
import { requireImportable } from './plan-import.ts'
import { notableChanges } from './read-export.ts'
import { readExportOf } from './read-upload.ts'

export type { AddDomainsRequest, AddedDomain, DomainSource }

export interface AddedDomains {
  /** Parents come before their subdomains. */
  readonly domains: readonly AddedDomain[]
  /** On an open network, the name for which new domains were claimed. Their claims end with it. */
  readonly site: string | undefined
}

/**
 * Adds domains and imports their records. Each domain has its own result, and only an obstacle for all of them is
 * thrown. Faults: input/invalid, config/unreadable, edge/failed, wallet/*, chain/*.
 */
export async function addDomains(request: AddDomainsRequest): Promise<AddedDomains> {
  if (request.released) return undoReleases(request)
  const { jobs, unread } = await readSources(request)
  const domains = [...jobs.map(({ outcome }) => outcome), ...unread]
  if (domains.every(({ status }) => status === 'failed')) return { domains, site: undefined }
  await using chain = await openChainOf(request, request.network.edges)
  const site = await new Addition(await withEdgeList(chain), request, jobs).run()
  return { domains, site }
}

async function undoReleases(request: AddDomainsRequest): Promise<AddedDomains> {
  if (request.folder !== undefined || request.from !== undefined || request.domains?.some(({ file }) => file))
    throw new Fault(
      'input/invalid',
      '--released restores the former records, so it takes no export and no --from',
    )
  await using chain = await openChainOf(request, request.network.edges)
  const team = await readTeam(chain.rpc, chain.addresses)
  if (team?.rosterOf() === undefined)
    throw new Fault('input/invalid', '--released is for the team of a private network')
  const named = request.domains?.map(({ domain = '' }) => requireDomain(domain))
  const recent = team.released().flatMap(one => (isRecent(one, Date.now()) ? one.claim.name : []))
  const unknown = named?.find(domain => !team.released().some(({ claim }) => claim.name === domain))
  if (unknown !== undefined) throw new Fault('input/invalid', `${unknown} is not a released domain`)
  const jobs = [...new Set(named ?? recent.sort())].map(domain => ({
    domain,
    zone: undefined,
    outcome: outcomeOf({ domain }),
  }))
  await new Addition(
    chain,
    request,
    jobs.sort((a, b) => depthOf(a) - depthOf(b)),
  ).run()
  return { domains: jobs.map(({ outcome }) => outcome), site: undefined }
}

async function readSources(request: AddDomainsRequest): Promise<{ jobs: Job[]; unread: Outcome[] }> {
  const files = request.folder === undefined ? [] : await exportsIn(request.folder, request.onWarning)
  const sources: DomainSource[] = [...(request.domains ?? []), ...files.map(file => ({ file }))]
  if (sources.length === 0 || sources.length > exportsMax)
    throw new Fault('input/invalid', `between 1 and ${exportsMax} domains can be added at once`)
  if (sources.length > 1 && request.keys !== undefined)
    throw new Fault('input/invalid', '--keys is for a single domain, because each has a folder of its own')
  for (const { file } of sources) requireImportOptions({ ...request, file })
  const jobs: Job[] = []
  const unread: Outcome[] = []
  const included = new Set<string>()
  for (const source of sources) {
    const outcome = outcomeOf(source)
    try {
      jobs.push(await readSource(source, outcome, request, included))
    } catch (error) {
      fail(outcome, error)
      unread.push(outcome)
    }
  }
  const isOwnZone = ({ file }: Outcome): boolean => file === undefined || !included.has(resolve(file))
  const zones = jobs.filter(({ outcome }) => isOwnZone(outcome))
  const failed = unread.filter(isOwnZone)
  refuseRepeated([...zones.map(({ outcome }) => outcome), ...failed])
  return { jobs: zones.sort((a, b) => depthOf(a) - depthOf(b)), unread: failed }
}

function outcomeOf({ domain, file }: DomainSource): Outcome {
  const nothing = { parent: undefined, steps: undefined, error: undefined, changed: [], warnings: [] }
  return { domain, file, status: 'ready', recordCount: 0, ...nothing }
}

/** Adds the files that the export includes to `included`. */
async function readSource(
  source: DomainSource,
  outcome: Outcome,
  request: AddDomainsRequest,
  included: Set<string>,
): Promise<Job> {
  const typed = source.domain === undefined ? undefined : requireDomain(source.domain)
  const read = readExportOf(source, typed)
  for (const path of read?.included ?? []) included.add(path)
  const domain = typed ?? read?.domain
  if (domain === undefined) throw new Fault('input/invalid', 'a domain needs a name or a file')
  outcome.domain = domain
  requireForeign(domain, request.network.suffix)
  const server = request.from === undefined ? undefined : parseListenAddress('--from', request.from, 53)
  const zone = read?.zone ?? (server && (await askForZone(domain, [server], request)))
  if (zone !== undefined) {
    requireImportable(domain, zone, request)
    outcome.recordCount = countRecords(zone.sets)
    outcome.changed = notableChanges(zone)
    outcome.warnings = zone.warnings
  }
  return { domain, zone, outcome }
}

/**
 * Two exports of one zone are ambiguous: either may be current. A failed one counts too, or an old copy or a part
 * that it includes would become the zone.
 */
function refuseRepeated(outcomes: readonly Outcome[]): void {
  const byDomain = Map.groupBy(outcomes, ({ domain, file = '' }) => domain ?? nameInFileName(file))
  for (const [domain, same] of byDomain) {
    if (domain === undefined || same.length === 1) continue
    const sources = same.map(({ file }) => file ?? domain).join(', ')
    const fault = new Fault('input/invalid', `${domain} is given more than once: ${sources}`, {
      hint: 'Keep only one of them.',
    })
    for (const outcome of same) if (outcome.status !== 'failed') fail(outcome, fault)
  }
}
