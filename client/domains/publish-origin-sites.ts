// Finds names for the sites of an import's origins, and publishes those that do not exist yet.

import { Fault } from '../../base/fault.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { SiteRights } from '../access/rights.ts'
import { addressesOf } from '../network/network-profile.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { publishRuleFiles } from '../proxy/publish-rule-files.ts'
import { cidOf } from '../publish/point-name.ts'
import type { SessionOptions } from '../publish/publication-session.ts'
import type { OriginSite } from './origin-sites.ts'

export interface PlacedSite extends OriginSite {
  /** True if an earlier import published the site. The site is then kept, with its owner's changes. */
  readonly isPublished: boolean
}

export interface SiteOwners {
  readonly read: (label: string) => Promise<{
    readonly isFree: boolean
    readonly record: Pick<SiteRights['record'], 'owner' | 'contenthash'>
  }>
  /** Whether the domain may show a site. */
  readonly mayShow: (label: string) => Promise<boolean>
  /** Returns the address of the wallet that imports. */
  readonly importer: () => Promise<string>
}

const labelsMax = 10

/** Anybody can work out a label and register it first, so another owner's is skipped. Faults: name/taken, chain/*. */
export async function placeOriginSite(site: OriginSite, owners: SiteOwners): Promise<PlacedSite> {
  for (let count = 1; count <= labelsMax; count++) {
    const label = count === 1 ? site.label : `${site.label}-${count}`
    const { isFree, record } = await owners.read(label)
    if (isFree || (await owners.mayShow(label)) || record.owner === (await owners.importer()))
      return { ...site, label, isPublished: !isFree && cidOf(record.contenthash) !== undefined }
  }
  throw new Fault('name/taken', `others own ${site.label} and the ${labelsMax - 1} names after it`, {
    hint: `Import with --proxied direct, and put ${site.origins[0]} behind the edges with \`inxt proxy\`.`,
  })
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
