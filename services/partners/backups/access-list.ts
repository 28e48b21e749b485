// Each offer has a sealed list of all sites and rights. It tells a restore what was withdrawn since its backup.

import { deflateSync, inflateSync } from 'node:zlib'
import type { DenySources } from '../../../content/deny/deny-list.ts'
import { keepsOut, restoreNote } from '../../rules/api.ts'
import { type PartnerEdge, partnerLimits } from '../api.ts'
import type { OwnContent } from '../mirror-plan.ts'
import type { PartnerKey } from '../partner-key.ts'
import type { ChainRights } from './chain-rights.ts'

interface ListedSite {
  readonly state: string
  readonly root?: string
  /** Ids of the rules that keep visitors out. */
  readonly closing: readonly string[]
  /** The rules in `closing` that a restore has added. */
  readonly restoreBlocks?: readonly { readonly id: string; readonly reason: string }[]
  /** Ids of the `allow` rules. */
  readonly allowing: readonly string[]
  /** The `versionTag` of each preview and kept version. */
  readonly versions: readonly string[]
  /** The `digestOfSecrets`. */
  readonly secrets?: string
}

export interface AccessList {
  readonly sites: ReadonlyMap<string, ListedSite>
  readonly edges: readonly PartnerEdge[]
  readonly deny: DenySources
  readonly rights: ChainRights
  readonly dnsRevocations: ReturnType<OwnContent['dnsRevocations']>
  readonly statements: ReturnType<OwnContent['statements']>
}

export type SiteLists = readonly Pick<AccessList, 'sites' | 'deny'>[]

const subject = 'compressed access list'

/** The end of a CID is enough to tell the versions of one site apart. */
export const versionTag = (root: string, isPreview: boolean): string =>
  (isPreview ? '?' : '') + root.slice(-10)

export const isWanted = (lists: SiteLists, site: string, root: string, isPreview: boolean): boolean =>
  lists.every(({ sites }) => sites.get(site)?.versions.includes(versionTag(root, isPreview)))

/** Returns undefined if the list is too long for an offer, and an empty text if it is not known yet. */
export function sealAccessList(
  key: PartnerKey,
  own: OwnContent,
  edges: AccessList['edges'],
): string | undefined {
  const deny = own.denySources()
  const rights = own.rights()
  if (rights === undefined) return ''
  if (deny.own.length > partnerLimits.accessListBytesMax) return undefined
  const sites = own.sites().map(({ label: site, state }) => {
    const rules = own.rulesOf(site)
    const closing = rules.filter(({ rule }) => keepsOut(rule)).map(({ id }) => id)
    const restoreBlocks = rules.flatMap(({ id, rule }) =>
      keepsOut(rule) && rule.note?.startsWith(restoreNote)
        ? { id, reason: rule.note.slice(restoreNote.length) }
        : [],
    )
    const allowing = rules.filter(({ rule }) => rule.action === 'allow').map(({ id }) => id)
    const versions = own.versionsOf(site)
    // No backup has this id, so a restore blocks the site.
    if (own.hasUnknownRules(site)) closing.push('unknown')
    return [
      site,
      {
        state,
        root: own.rootOf(site),
        closing,
        restoreBlocks,
        allowing,
        versions,
        secrets: own.secretsOf(site),
      },
    ]
  })
  const list = {
    sites,
    edges,
    deny,
    rights,
    dnsRevocations: own.dnsRevocations(),
    statements: own.statements(),
  }
  const sealed = key.seal(
    subject,
    deflateSync(JSON.stringify(list), { level: 1 }).toString('base64'),
    'base64',
  )
  return sealed.length <= partnerLimits.accessListBytesMax ? sealed : undefined
}

/** Returns undefined for a missing or altered list. */
export function openAccessList(key: PartnerKey, sealed = ''): AccessList | undefined {
  const packed = key.open(subject, sealed, 'base64')
  if (packed === undefined) return undefined
  const { sites, ...rest } = JSON.parse(inflateSync(Buffer.from(packed, 'base64')).toString())
  return { ...rest, sites: new Map(sites) }
}
