// Gives a zone its records, from a file or from the name servers of its provider: the last step of add-zones.ts.

import { Fault, isFault } from '../../base/fault.ts'
import { readTextFile } from '../../base/io/file.ts'
import type { ListenAddress } from '../../base/io/listen.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { confirmationHost, type NameServer, needsGlue } from '../../registry-contract/names/name-servers.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import type { Signing } from '../../resolver/changes/change.ts'
import { Draft, differenceLines } from '../../resolver/changes/draft.ts'
import { requireNewRecordsLegible } from '../../resolver/changes/garbled-records.ts'
import { impliedRecords } from '../../resolver/changes/implied-records.ts'
import { withoutImpliedLines } from '../../resolver/changes/overrides.ts'
import { type RecordSet, typedName } from '../../resolver/changes/record-sets.ts'
import { parseTsigKeys } from '../../resolver/transfer/tsig-key-file.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { readRights } from '../access/rights.ts'
import { listEdges } from '../edges/registry-from-edges.ts'
import { RuleFiles } from '../proxy/origin-settings.ts'
import { readLiveVersion } from '../publish/read-live-version.ts'
import { confirmWeakening } from '../rules/keep-protection.ts'
import { addedRecords } from './added-records.ts'
import { admissionOf, admit, nameServersFor } from './admit-edges.ts'
import { otherServersOf, type Parent } from './ask-parent.ts'
import { requireOwnSite } from './change-records.ts'
import { type RecordChange, recordChangeOf, unconfirmedWarnings } from './change-zone.ts'
import { certificatesBeforeMove } from './domain-certificates.ts'
import { type DomainRequest, type DomainSession, openDomain } from './domain-session.ts'
import type { EarlyCertificate } from './early-certificates.ts'
import { admissionHint } from './give-secrets.ts'
import { hostOf, requireStillValid } from './guard-domain.ts'
import { requireMailKept } from './guard-mail.ts'
import { isOwnSet } from './hidden-records.ts'
import { describeLostRules } from './moved-hosts.ts'
import { parentForSigning } from './moving-parent.ts'
import { describeParentZone, keepOldDs, type ParentZone } from './parent-zone.ts'
import { type ImportChoices, type ImportPlan as PlannedEdit, planImport } from './plan-import.ts'
import {
  prepareSigning,
  type SigningChoices,
  type SigningRecords,
  signingRecords,
} from './prepare-signing.ts'
import { requireOwnMail } from './provider-records.ts'
import {
  type PlacedSite,
  placeOriginSite,
  publishOriginSites,
  requireShowable,
  type SiteOwners,
} from './publish-origin-sites.ts'
import { type ImportedZone, importRecords } from './read-export.ts'
import { readExportOf } from './read-upload.ts'
import { reviewZone, type ZoneReview } from './review-zone.ts'
import { scanZone } from './scan-zone.ts'
import { recordsOf, servedKeys } from './served-records.ts'
import { sitesByName } from './site-hosts.ts'
import { requireMailInLog, requireMailOfOthers } from './zone-mail.ts'

export interface ImportRequest extends DomainRequest, SigningChoices {
  /** A zone file, or an export of a provider. Without it, name servers are asked. */
  readonly file?: string | undefined
  /** The content of an uploaded export. With it, `file` is only a name, and nothing is read from the disk. */
  readonly content?: Uint8Array | undefined
  /** The name server to ask. The default is those at the parent. */
  readonly from?: string | undefined
  /** The file of a TSIG key for a zone transfer. */
  readonly tsigFile?: string | undefined
  /** Names to query in addition to the common ones. */
  readonly names?: readonly string[]
  /** Hosts that serve the claim's site. */
  readonly sites?: readonly string[]
  /** What becomes of the hosts behind the proxy of the provider. */
  readonly proxied?: ImportChoices['proxied']
  /** File of the CA that signed the origins' certificates. */
  readonly caFile?: string | undefined
  /** Edges that get the signing key: comma-separated addresses, or `all`. */
  readonly edges?: string | undefined
  readonly unsigned?: boolean | undefined
  /** Proceed even if the domain loses its mail. */
  readonly dropMx?: boolean | undefined
  readonly dryRun?: boolean | undefined
  /** Receives the plan before anything is changed or refused. `onWarning` receives the warnings after it. */
  readonly onPlan?: (plan: ImportPlan) => void
}

export interface ImportPlan {
  readonly domain: string
  /** Lines of a zone file that begin with + or -. */
  readonly difference: readonly string[]
  /** Notes on where the edges will answer differently from the provider. */
  readonly changed: readonly string[]
  /** Lines of `changed` that every import has, such as the replacement of the name servers. */
  readonly routine?: readonly string[] | undefined
  readonly warnings: readonly string[]
}

/** What remains to do after an import. */
export interface MoveSteps {
  readonly claim: ClaimEntry
  /** Name servers to enter at the registrar, unless `isDelegated`. */
  readonly servers: readonly NameServer[]
  /** The name servers within the domain, whose addresses its registrar needs too. */
  readonly glue: readonly NameServer[]
  readonly isDelegated: boolean
  /** TXT record at the provider that makes the edges answer before the move. Not needed if `isServed`. */
  readonly confirmation: { readonly host: string; readonly text: string }
  readonly isServed: boolean
  readonly certificates: readonly EarlyCertificate[]
  /** Warnings about adding the challenge records of `certificates`. */
  readonly certificateWarnings: readonly string[]
  readonly signing: SigningRecords | undefined
}

export interface StoredImport extends RecordChange, MoveSteps {}

export interface DomainImport extends ImportPlan {
  /** Undefined after a dry run. */
  readonly stored: StoredImport | undefined
  /** Set for a signed zone whose parent is at the edges too. */
  readonly parentZone?: ParentZone | undefined
}

const keepRulesHint =
  'To keep the rules, leave the old address in the export, and run `inxt proxy SITE --url URL` for the new server. ' +
  'Or accept the loss with --weaken-protection.'

const unsignedWarning = (domain: string): string =>
  `${domain} has a DS record, so validating resolvers will reject its unsigned zone. ` +
  `Before you change the name servers, sign it: run \`inxt domain dns sign ${domain}\`.`

/** Imports the records of a claimed domain. Faults: input/invalid, dns/*, config/*, and those of `addRecord`. */
export async function importDomain(request: ImportRequest): Promise<DomainImport> {
  requireImportOptions(request)
  await using session = await openDomain(request)
  const { domain } = session
  // An upload is parsed on the server, so even its dry run needs permission.
  if (!request.dryRun || request.content !== undefined) await session.author()
  const parent = await parentForSigning(session, text => request.onWarning?.(text))
  const imported =
    readExportOf(request, domain)?.zone ??
    (await askForZone(domain, serversToAsk(domain, parent, request), request))
  const review = await reviewImport(session, imported, request)
  request.onPlan?.(review.plan)
  const result = await storeImport(session, parent, review, request)
  return result.stored?.signing ? { ...result, parentZone: await describeParentZone(session) } : result
}

/** Fault input/invalid. */
export function requireImportOptions(
  request: Pick<ImportRequest, 'file' | 'from' | 'caFile' | 'proxied'>,
): void {
  if (request.file !== undefined && request.from !== undefined)
    throw new Fault('input/invalid', 'the records come from a file or from --from, not from both')
  if (request.caFile !== undefined && request.proxied !== 'origin')
    throw new Fault('input/invalid', '--ca needs --proxied origin')
}

export interface ImportReview extends Pick<PlannedEdit, 'edit' | 'origins'> {
  readonly plan: ImportPlan
  /** The provider's records, before any host gets a site. */
  readonly source: readonly RecordSet[]
  /** The records after the import. */
  readonly sets: readonly RecordSet[]
  readonly bound: ZoneReview['bound']
}

/** Works out what an import would change. `isExact` as in `ImportChoices`. Faults: input/invalid, bytes/too-large. */
export async function reviewImport(
  session: DomainSession,
  imported: ImportedZone,
  request: ImportRequest,
  isExact = false,
): Promise<ImportReview> {
  const { zone, domain } = session
  const planned = await planFor(session, imported, request, isExact)
  const draft = new Draft(zone.log)
  planned.edit(draft)
  draft.requireValid()
  zone.requireRoom(draft)
  const { label } = await session.claim()
  const lines = differenceLines(draft.writes().filter(({ type }) => type !== 'SOA'))
  const difference = label === undefined ? withoutImpliedLines(lines) : lines
  const changed = [...planned.changed, ...addedRecords(domain, draft, label)]
  const sets = draft.recordSets()
  const implied = impliedRecords(draft, label).map(({ name }) => name)
  const { bound, warnings: mistakes } = await reviewZone(domain, sets, implied)
  const warnings = [...new Set([...planned.warnings, ...bound.map(({ text }) => text), ...mistakes])]
  const { edit, origins } = planned
  return {
    plan: { domain, difference, changed, routine: imported.routine, warnings },
    edit,
    origins,
    source: imported.sets,
    sets,
    bound,
  }
}

/** Refuses what would break the domain, and stores the records unless it is a dry run. Faults as `importDomain`. */
export async function storeImport(
  session: DomainSession,
  parent: Parent,
  { plan, edit, origins, source, sets, bound }: ImportReview,
  request: ImportRequest,
): Promise<DomainImport> {
  const { zone, domain } = session
  const author = request.dryRun ? undefined : await session.author()
  // Until the edges serve the domain, its old provider serves the same mistakes, and the plan's warning is enough.
  if (request.file !== undefined && parent.isDelegated && zone.log.hasZone)
    requireNewRecordsLegible(zone.log.recordSets(), sets, name => hostOf(name, domain))
  if (!request.dropMx) {
    requireMailKept({ domain, network: session.network, before: source, after: sets })
    await requireMailOfOthers(session, source, sets)
    const served = await recordsOf(session)
    await requireMailInLog(session, served, parent, sets)
    if (served.sets.some(isOwnSet) && !sets.some(isOwnSet))
      throw new Fault('input/invalid', `the import has no records, so ${domain} would lose all of its own`, {
        hint: 'Check that the export is complete.',
        terminalHint: 'With --drop-mx, the zone becomes empty.',
      })
    requireOwnMail(domain, bound)
  }
  const later: string[] = []
  // A later step may fail, and then there is no result to carry these.
  const warn = (text: string): void => {
    later.push(text)
    request.onWarning?.(text)
  }
  const edges = await admissionOf(session, request.edges, warn, parent.ds.length > 0 && !request.unsigned)
  const { label } = await session.claim()
  if (sets.some(({ type, entries }) => type === 'SITE' && entries[0]!.data === label))
    await session.requireTrust(label!)
  const isToSign =
    !zone.log.settings.signing || !zone.log.hasZone
      ? await wantsSigning(session, parent, edges !== undefined, request)
      : false
  const staysSigned = zone.log.hasZone && zone.log.settings.signing
  if (request.unsigned && parent.ds.length > 0 && !staysSigned) warn(unsignedWarning(domain))
  const lostRules = await describeLostRules(session, sets)
  if (author !== undefined) await confirmWeakening(request, lostRules, keepRulesHint)
  else if (lostRules.length > 0) warn(lostRules.join('\n'))
  if (author === undefined) return { ...plan, warnings: [...plan.warnings, ...later], stored: undefined }
  await publishOrigins(session, origins, { ...request, onWarning: warn })
  let prepared = isToSign ? await prepareSigning(session, parent, edges!, request) : undefined
  const result = await zone.change(author, 'import', next => {
    edit(next)
    const { signing } = next.log.settings
    // A colleague may have signed the zone meanwhile, and may be entering that DS record.
    if (signing && next.log.hasZone && `${signing.keys}` !== `${prepared?.signing.keys}`) prepared = undefined
    if (prepared !== undefined || request.edges !== undefined || edges?.admitted) admit(next, edges)
    if (prepared !== undefined) next.extras.signing = prepared.signing
    else if (signing && !next.log.hasZone)
      Object.assign(next.extras, { signing: null, unusedKeys: signing.team })
  })
  for (const text of unconfirmedWarnings(result)) warn(text)
  await prepared?.commit()
  await keepOldDs(session, parent, warn)
  const steps = await moveStepsOf(session, parent, warn, prepared?.signing)
  const stored: StoredImport = { ...recordChangeOf(domain, result), warnings: later, ...steps }
  return { ...plan, warnings: [...plan.warnings, ...later], stored }
}

/** `fresh` is set if the zone has just been signed. A repeated import shows the records that the move still needs. */
export async function moveStepsOf(
  session: DomainSession,
  parent: Parent,
  warn: (text: string) => void,
  fresh?: Signing,
): Promise<MoveSteps> {
  const { claim } = await session.claim()
  const signing = fresh ?? (parent.isDelegated ? undefined : session.zone.log.settings.signing)
  const servers = await nameServersFor(session)
  return {
    claim,
    servers,
    glue: servers.filter(server => needsGlue(session.domain, server)),
    isDelegated: parent.isDelegated,
    confirmation: { host: confirmationHost(session.domain), text: claim.token },
    isServed: parent.isServed || claim.isAdded === true,
    ...(parent.isDelegated
      ? { certificates: [], certificateWarnings: [] }
      : await certificatesBeforeMove(session, warn)),
    signing: signing ? signingRecords(session, parent, signing) : undefined,
  }
}

function siteOwners(session: DomainSession, request: ImportRequest): SiteOwners {
  return {
    readRules: site => readLiveVersion({ ...request, site }, RuleFiles.read),
    read: async label => readRights(await session.chain(), label),
    mayShow: label =>
      requireOwnSite(session, label).then(
        () => true,
        error => (isFault(error, 'input/invalid') ? false : Promise.reject(error)),
      ),
    importer: async () => (await session.wallet()).address.toLowerCase(),
  }
}

async function planFor(
  session: DomainSession,
  imported: ImportedZone,
  request: ImportRequest,
  isExact: boolean,
) {
  const { domain, zone, network } = session
  const { label, claim } = await session.claim()
  const named = imported.sets.flatMap(({ type, entries }) => (type === 'SITE' ? entries[0]!.data : []))
  for (const site of new Set(named)) await requireOwnSite(session, site)
  const addresses = (await listEdges(await session.chain())).flatMap(edge => edge.addresses)
  const shown = sitesByName(domain, zone.log.recordSets())
  return planImport(imported, {
    domain,
    token: claim.token,
    label,
    sites: (request.sites ?? []).map(text => typedName(text, zone.log.apex)),
    proxied: request.proxied,
    ca: request.caFile === undefined ? undefined : await readTextFile(request.caFile),
    isEdge: server => addresses.includes(server) || server.endsWith(`.${network.suffix}`),
    isExact,
    place: site => placeOriginSite(site, siteOwners(session, request), shown),
  })
}

async function publishOrigins(session: DomainSession, sites: readonly PlacedSite[], request: ImportRequest) {
  if (sites.length === 0) return
  await publishOriginSites(sites, request)
  await requireShowable(sites, holderOf((await session.claim()).claim), siteOwners(session, request))
}

function serversToAsk(domain: string, parent: Parent, { from }: ImportRequest): ListenAddress[] {
  const servers = from === undefined ? otherServersOf(parent) : [parseListenAddress('--from', from, 53)]
  if (servers.length > 0) return servers
  throw new Fault('input/invalid', `no name server of another provider is found for ${domain}`, {
    hint: 'Specify a file with its records, or a server with --from ADDRESS.',
  })
}

/** Gets the records from the name servers of a provider. Faults: net/unreachable, access/denied, config/*. */
export async function askForZone(
  domain: string,
  servers: readonly ListenAddress[],
  request: Pick<ImportRequest, 'tsigFile' | 'names'>,
): Promise<ImportedZone> {
  const apex = parseName(domain)
  const { tsigFile } = request
  const key = tsigFile === undefined ? undefined : parseTsigKeys(await readTextFile(tsigFile), tsigFile)[0]
  const names = (request.names ?? []).map(text => typedName(text, apex))
  const { records, isComplete } = await scanZone(servers, apex, { key, names })
  const imported = importRecords(records, apex)
  if (isComplete) return imported
  const warning =
    'the name servers do not list the zone, so only common names were asked for: other names are missing. ' +
    'Add them with --name, or import an export of the provider'
  return { ...imported, warnings: [...imported.warnings, warning] }
}

/** Decides for a zone that the edges do not sign yet. Faults: dns/bogus. */
async function wantsSigning(
  session: DomainSession,
  parent: Parent,
  hasEdges: boolean,
  { unsigned }: ImportRequest,
) {
  if (hasEdges && !unsigned) return true
  if (parent.ds.length > 0 && !unsigned) {
    throw new Fault('dns/bogus', `${session.domain} has a DS record, so its zone must stay signed`, {
      hint: `${admissionHint} Or use \`inxt domain zone publish\`, or remove the DS record and use --unsigned.`,
    })
  }
  requireStillValid(session.domain, parent, {
    served: await servedKeys(session),
    entryKeys: [],
    zoneKeys: [],
  })
  return false
}
