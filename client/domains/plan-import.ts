// Decides what an import makes of the records of another provider, and lists what differs from them.

import { Fault } from '../../base/fault.ts'
import { beginZone } from '../../resolver/changes/begin-zone.ts'
import { ChangeLog } from '../../resolver/changes/change-log.ts'
import { Draft } from '../../resolver/changes/draft.ts'
import { garbledRecords } from '../../resolver/changes/garbled-records.ts'
import { impliedNames, removeImpliedRecords } from '../../resolver/changes/implied-records.ts'
import { addressKinds, type RecordSet } from '../../resolver/changes/record-sets.ts'
import { isChallengeAlias } from './early-certificates.ts'
import { setRecords } from './edit-records.ts'
import { hostOf } from './guard-domain.ts'
import { requireMailKept } from './guard-mail.ts'
import { type OriginSite, planOriginSites } from './origin-sites.ts'
import { namesWithoutServer, providerRecords, requireOwnMail } from './provider-records.ts'
import type { PlacedSite } from './publish-origin-sites.ts'
import type { ImportedZone } from './read-export.ts'
import { siteHosts } from './site-hosts.ts'

export interface ImportChoices {
  readonly domain: string
  /** Token of the claim. */
  readonly token: string
  readonly label: string | undefined
  /** Names in the zone that serve the claim's site. */
  readonly sites: readonly string[]
  /** What to serve at the hosts behind Cloudflare's proxy. */
  readonly proxied: 'site' | 'direct' | 'origin' | 'origin-http' | undefined
  /** The certificates that origins are checked with instead of the public authorities, as PEM. */
  readonly ca: string | undefined
  /** Whether an address or host belongs to the network. */
  readonly isEdge: (server: string) => boolean
  readonly place: (site: OriginSite) => Promise<PlacedSite>
  /** Keep the provider's SOA record, and add no implied records. */
  readonly isExact?: boolean
}

export interface ImportPlan {
  /** Makes the imported records the zone. */
  readonly edit: (draft: Draft) => void
  /** Sites that must exist before the edit. */
  readonly origins: readonly PlacedSite[]
  readonly changed: readonly string[]
  readonly warnings: readonly string[]
}

const siteTtlS = 300
const lostRules =
  "no export has Cloudflare's redirects, Workers, cache rules, firewall and Access logins: " +
  'they end for the proxied hosts when the name servers change'

/** Faults: input/invalid, and those of `place`. */
export async function planImport(imported: ImportedZone, choices: ImportChoices): Promise<ImportPlan> {
  const { domain, label, token, isExact } = choices
  const { proxied } = imported
  requireProxyTags(imported, choices.proxied)
  if (choices.proxied === undefined) requireNoProxy(domain, proxied, label !== undefined)
  const shown = new Set([...choices.sites, ...(choices.proxied === 'site' ? proxied : [])])
  if (shown.size > 0 && label === undefined)
    throw new Fault('input/invalid', `${domain} has no site, or its site is not registered`, {
      hint: `Import without choosing a site, and then run \`inxt domain dns set ${domain} HOST SITE NAME\`.`,
    })
  // An export has the addresses of the edges' name servers, which must go on following the parent.
  const sets = imported.sets.filter(set => !set.name.split('.').includes(token) && !isChallengeAlias(set))
  const { origins, warnings } = await planOrigins({ sets, proxied }, shown, choices)
  const sites = new Map([
    ...[...shown].map(name => [name, label!] as const),
    ...origins.flatMap(site => site.names.map(name => [name, site.label] as const)),
  ])
  const serverless = namesWithoutServer(domain, sets)
  const direct = proxied.filter(name => !sites.has(name) && !serverless.has(name))
  const siteSets = [...sites].map(([name, data]) => ({
    name,
    type: 'SITE',
    entries: [{ ttlS: siteTtlS, data }],
  }))
  const withSite = siteHosts(domain, [...sets.filter(({ name }) => !sites.has(name)), ...siteSets])
  const kept = ['@', 'www'].filter(
    name => !withSite.has(hostOf(name, domain)) && targetsOf(sets, name) !== '',
  )
  const changed = [
    ...imported.changed,
    ...imported.sets
      .filter(isChallengeAlias)
      .map(({ name }) => `${name} CNAME is left out: only the current provider needs it`),
    ...[...shown].map(name =>
      [`${name} shows the site ${label}`, targetsOf(sets, name)].filter(Boolean).join(', not '),
    ),
    ...origins.map(forwardingText),
    ...(choices.proxied === 'direct' ? direct : []).map(
      name => `${name} was proxied, and now names its server directly`,
    ),
  ]
  if (kept.length > 0 && label !== undefined && !isExact) {
    const command = `inxt domain dns set ${domain} ${kept[0]} SITE ${label}`
    changed.push(
      `the records of ${kept.join(' and ')} still point elsewhere. To show the site there, run \`${command}\``,
    )
  }
  const edit = (draft: Draft): void => {
    const soa = isExact && imported.soa ? [imported.soa] : draft.entriesOf('@', 'SOA')
    draft.replaceAll([...sets, { name: '@', type: 'SOA', entries: soa }])
    beginZone(draft, imported.serial)
    removeImpliedRecords(draft, isExact ? impliedNames : imported.withoutImplied)
    for (const [name, data] of sites)
      setRecords(draft, { name, type: 'SITE', entries: [{ ttlS: siteTtlS, data }] })
    if (draft.log.settings.published) draft.extras.published = null
  }
  return {
    edit,
    origins,
    changed,
    warnings: [...imported.warnings, ...(proxied.length > 0 ? [lostRules] : []), ...warnings],
  }
}

/** Plans the import into a domain that is not claimed yet. The names of new sites depend on the claim's token. */
export async function previewImport(
  imported: ImportedZone,
  choices: Pick<ImportChoices, 'domain' | 'label' | 'proxied' | 'isEdge'>,
): Promise<ImportPlan> {
  const place = async (site: OriginSite) => ({
    ...site,
    label: site.label.replace(/\w+$/, '…'),
    isPublished: false,
  })
  const plan = await planImport(imported, { ...choices, token: '', sites: [], ca: undefined, place })
  const garbled = imported.sets.flatMap(set => garbledRecords(hostOf(set.name, choices.domain), set))
  return { ...plan, warnings: [...plan.warnings, ...garbled] }
}

/** Makes those checks of an import that need no network. Faults: input/invalid, dns/drops-mail. */
export function requireImportable(
  domain: string,
  imported: ImportedZone,
  choices: { readonly proxied?: ImportChoices['proxied']; readonly dropMx?: boolean | undefined },
): void {
  const { sets, proxied } = imported
  requireProxyTags(imported, choices.proxied)
  if (choices.proxied === undefined) requireNoProxy(domain, proxied)
  const draft = new Draft(new ChangeLog({ network: '', domain, owner: '' }))
  draft.replaceAll(sets)
  beginZone(draft)
  draft.requireValid()
  if (choices.dropMx) return
  requireMailKept({ domain, before: [], after: sets })
  requireOwnMail(domain, providerRecords(domain, sets))
}

function requireProxyTags({ lacksProxyTags }: ImportedZone, way: ImportChoices['proxied']): void {
  if (!lacksProxyTags || way === 'direct') return
  throw new Fault('input/invalid', "the export does not say which hosts are behind Cloudflare's proxy", {
    meaning: 'All its addresses would become public.',
    hint: 'Export the records again, or use --proxied direct to publish the addresses.',
  })
}

function requireNoProxy(domain: string, proxied: readonly string[], hasSite = false): void {
  if (proxied.length === 0) return
  const hosts = proxied.map(name => hostOf(name, domain)).join(', ')
  throw new Fault('input/invalid', `Cloudflare's proxy hides the servers of ${hosts}`, {
    meaning: 'The export contains their addresses, which would become public.',
    hint:
      'Choose what happens to the proxied hosts. Use --proxied origin to put these servers behind the edges, ' +
      (hasSite ? '--proxied site to show your site at these hosts, ' : '') +
      'or --proxied direct to publish the addresses.',
  })
}

function targetsOf(sets: readonly RecordSet[], name: string): string {
  const own = sets.filter(set => set.name === name && addressKinds.includes(set.type))
  return own.flatMap(({ entries }) => entries.map(({ data }) => data)).join(', ')
}

function forwardingText({ label, names, origins, isPublished, liveOrigins = [] }: PlacedSite): string {
  if (isPublished && !liveOrigins.some(origin => origins.includes(origin)))
    return (
      `${names.join(', ')}: the site ${label} is kept, but its owner has replaced ` +
      `${origins.join(' and ')} with ${liveOrigins.join(' and ') || 'files'}`
    )
  return isPublished
    ? `${names.join(', ')}: the site ${label}, which an earlier import made for ${origins.join(' and ')}, is kept`
    : `the new site ${label} forwards ${names.join(', ')} to ${origins.join(' and ')}`
}

async function planOrigins(
  { sets, proxied }: Pick<ImportedZone, 'sets' | 'proxied'>,
  shown: ReadonlySet<string>,
  { domain, token, ca, isEdge, place, proxied: way }: ImportChoices,
): Promise<Pick<ImportPlan, 'origins' | 'warnings'>> {
  if (way !== 'origin' && way !== 'origin-http') return { origins: [], warnings: [] }
  const { sites, warnings } = planOriginSites({
    domain,
    token,
    sets,
    proxied: proxied.filter(name => !shown.has(name)),
    shown: [...shown],
    scheme: way === 'origin' ? 'https' : 'http',
    ca,
    isEdge,
  })
  const origins: PlacedSite[] = []
  for (const site of sites) origins.push(await place(site))
  const unknown =
    way === 'origin'
      ? 'each origin needs a valid certificate for its hosts. Use --ca for the origin certificates of Cloudflare, ' +
        'or --proxied origin-http for servers without TLS'
      : 'edges reach the origins without TLS, so others can read the requests in transit'
  const open = 'the origins must accept connections from the edges'
  return { origins, warnings: sites.length > 0 ? [...warnings, unknown, open] : warnings }
}
