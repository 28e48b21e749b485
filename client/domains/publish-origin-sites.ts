// Finds names for the sites of an import's origins, and publishes those that do not exist yet.

import { Fault } from '../../base/fault.ts'
import { parseProxyFile, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { SiteRights } from '../access/rights.ts'
import { addressesOf } from '../network/network-profile.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import type { RuleFiles } from '../proxy/origin-settings.ts'
import { importComment } from '../proxy/proxy-site.ts'
import { publishRuleFiles } from '../proxy/publish-rule-files.ts'
import { cidOf } from '../publish/point-name.ts'
import type { SessionOptions } from '../publish/publication-session.ts'
import type { OriginSite } from './origin-sites.ts'

export interface PlacedSite extends OriginSite {
  /** True if an earlier import published the site. The site is then kept, with its owner's changes. */
  readonly isPublished: boolean
  /** Where a kept site forwards requests to. */
  readonly liveOrigins?: readonly string[]
}

export interface SiteOwners {
  readonly read: (label: string) => Promise<{
    readonly isFree: boolean
    readonly record: Pick<SiteRights['record'], 'owner' | 'contenthash'>
  }>
  readonly readRules: (label: string) => Promise<Pick<RuleFiles, 'settings' | 'textOf'>>
  /** Whether the domain may show a site. */
  readonly mayShow: (label: string) => Promise<boolean>
  /** Returns the address of the wallet that imports. */
  readonly importer: () => Promise<string>
}

const labelsMax = 10

/**
 * Prefers a site that the hosts show already; `shown` has the site of each name. Anybody can work out a label and
 * register it first, so another owner's is skipped. Faults: name/taken, chain/*, content/*, access/denied.
 */
export async function placeOriginSite(
  site: OriginSite,
  owners: SiteOwners,
  shown: ReadonlyMap<string, string | undefined>,
): Promise<PlacedSite> {
  const stem = site.label.replace(/\w+$/, '')
  const kept = async (label: string): Promise<PlacedSite | undefined> => {
    const live = await owners.readRules(label)
    // Some existing sites have the fingerprint in their name.
    const isSame = label.startsWith(stem + site.fingerprint) || isMadeFor(site, live)
    return isSame ? { ...site, label, isPublished: true, liveOrigins: live.settings.origins } : undefined
  }
  for (const label of new Set(site.names.flatMap(name => shown.get(name) ?? []))) {
    const placed = label.startsWith(stem) && (await owners.mayShow(label)) && (await kept(label))
    if (placed && cidOf((await owners.read(label)).record.contenthash) !== undefined) return placed
  }
  for (let count = 1, taken = 0; taken < labelsMax; count++) {
    const label = count === 1 ? site.label : `${site.label}-${count}`
    const { isFree, record } = await owners.read(label)
    if (isFree || (await owners.mayShow(label)) || record.owner === (await owners.importer())) {
      if (isFree || cidOf(record.contenthash) === undefined) return { ...site, label, isPublished: false }
      const placed = await kept(label)
      if (placed) return placed
    } else taken++
  }
  throw new Fault('name/taken', `others own ${labelsMax} names that begin with ${site.label}`, {
    hint: `Import with --proxied direct, and put ${site.origins[0]} behind the edges with \`inxt proxy\`.`,
  })
}

/** Whether a site was imported for the same origins and CA, or its owner has given it these. */
function isMadeFor(site: OriginSite, live: Pick<RuleFiles, 'settings' | 'textOf'>): boolean {
  const serversOf = (origins: readonly string[], rules = ''): string => {
    const entries = Object.values(parseProxyFile(rules).settings?.origins ?? {})
    const all = [...origins, ...entries.flatMap(({ fallbacks }) => fallbacks)]
    return JSON.stringify([all.sort(), entries.flatMap(({ ca }) => ca ?? [])])
  }
  const { origins, rules } = live.settings
  return (
    !!live.textOf('_redirects')?.includes(importComment + site.fingerprint) ||
    serversOf(origins, rules) === serversOf(site.origins.slice(0, 1), site.files.get(proxyFileName))
  )
}

/** Faults: those of `publishFolder`. */
export async function publishOriginSites(
  sites: readonly PlacedSite[],
  { onWarning, ...options }: SessionOptions & Pick<SignedRequest, 'onWarning'>,
): Promise<void> {
  // In a private network, --edges concerns only the keys of the zone.
  const edges = isPrivateNetwork(await addressesOf(options.network)) ? undefined : options.edges
  for (const { label, files } of sites.filter(({ isPublished }) => !isPublished)) {
    const source = { message: 'Forward requests to the origin' }
    const { refusedBy } = await publishRuleFiles(files, { ...options, edges, name: label, source })
    if (refusedBy.length > 0) onWarning?.(`These edges refuse the site ${label}: ${refusedBy.join(', ')}`)
  }
}

/** On an open network, a new name belongs to the member who registers it, and not to the team. Fault input/invalid. */
export async function requireShowable(
  sites: readonly PlacedSite[],
  team: string,
  { mayShow }: Pick<SiteOwners, 'mayShow'>,
): Promise<void> {
  const labels: string[] = []
  for (const { label } of sites) if (!(await mayShow(label))) labels.push(label)
  if (labels.length === 0) return
  throw new Fault(
    'input/invalid',
    `the domain belongs to ${team}, but these sites do not: ${labels.join(' ')}`,
    {
      meaning: 'The sites are published, and belong to your wallet. No record was changed.',
      hint: `Run \`inxt team move ${team} SITE\` for each of them, and then the import again.`,
    },
  )
}
