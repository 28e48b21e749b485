// `inxt domain import`: moves the records of a domain to the edges.

import { dirname, resolve } from 'node:path'
import { Fault, isFault } from '../../../base/fault.ts'
import { readTextFile } from '../../../base/io/file.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { addedRecords } from '../../../client/domains/added-records.ts'
import { askParent, otherServersOf, type Parent } from '../../../client/domains/ask-parent.ts'
import { admissionHint } from '../../../client/domains/give-secrets.ts'
import { requireMailKept, requireStillValid } from '../../../client/domains/guard-domain.ts'
import { type ImportChoices, planImport } from '../../../client/domains/plan-import.ts'
import { requireOwnMail } from '../../../client/domains/provider-records.ts'
import {
  type PlacedSite,
  placeOriginSite,
  publishOriginSites,
  requireShowable,
  type SiteOwners,
} from '../../../client/domains/publish-origin-sites.ts'
import { type ImportedZone, importRecords, readExport } from '../../../client/domains/read-export.ts'
import { reviewZone } from '../../../client/domains/review-zone.ts'
import { scanZone } from '../../../client/domains/scan-zone.ts'
import { listEdges } from '../../../client/registry-from-edges.ts'
import { readRights } from '../../../client/rights.ts'
import { confirmationHost } from '../../../registry-contract/names/name-servers.ts'
import { holderOf } from '../../../registry-contract/names/team.ts'
import { Draft, differenceLines } from '../../../resolver/changes/draft.ts'
import { typedName } from '../../../resolver/changes/record-sets.ts'
import { parseTsigKeys } from '../../../resolver/transfer/tsig-key-file.ts'
import { zoneFileContent } from '../../../resolver/zone/io/zone-file-with-includes.ts'
import { printJson, printWarning } from '../../terminal.ts'
import { admissionOf, admit, nameServersFor } from '../dns/admit-edges.ts'
import { requireOwnSite } from '../dns/records.ts'
import { mailElsewhere, recordsOf } from '../dns/served-records.ts'
import {
  openSession,
  printDifference,
  printOutcome,
  resultJson,
  type Session,
  warnOfUnconfirmed,
} from '../dns/session.ts'
import { prepareSigning, printSigningSteps, type SignOptions, servedKeys, signingJson } from '../dns/sign.ts'
import { sessionOptions } from '../publication-options.ts'
import { certificatesOf, printAliases } from './print-certificates.ts'
import { printServers } from './print-servers.ts'

export interface ImportOptions extends SignOptions {
  readonly from?: string
  readonly tsigFile?: string
  readonly name: readonly string[]
  readonly site: readonly string[]
  readonly proxied?: ImportChoices['proxied']
  readonly ca?: string
  readonly yes: boolean
  readonly unsigned: boolean
  readonly dropMx: boolean
  readonly dryRun: boolean
}

/** This is the default of `inxt publish`. */
const publishTimeoutS = 120

export async function domainImport(
  domain: string,
  file: string | undefined,
  options: ImportOptions,
): Promise<void> {
  if (file !== undefined && options.from !== undefined)
    throw new Fault('input/invalid', 'the records come from a file or from --from, not from both')
  if (options.ca !== undefined && options.proxied !== 'origin')
    throw new Fault('input/invalid', '--ca needs --proxied origin')
  await using session = await openSession(domain, options)
  const { zone, terminal } = session
  const author = options.dryRun ? undefined : await session.author()
  const parent = await askParent(zone.answering, zone.log.id)
  const imported = await (file === undefined ? askFor(session, parent, options) : readFile(session, file))
  const plan = await planFor(session, imported, options)
  const served = await recordsOf(session)
  const draft = new Draft(zone.log)
  plan.edit(draft)
  draft.requireValid()
  zone.requireRoom(draft)
  const difference = differenceLines(draft.writes().filter(({ type }) => type !== 'SOA'))
  const { apex, settings } = zone.log
  const entriesOf = draft.entriesOf.bind(draft)
  const { claim, label } = await session.claim()
  const changed = [...plan.changed, ...addedRecords(session.domain, { apex, settings, entriesOf }, label)]
  const { bound, warnings: mistakes } = await reviewZone(session.domain, draft.recordSets())
  const warnings = [...new Set([...plan.warnings, ...bound.map(({ text }) => text), ...mistakes])]
  terminal.line()
  printDifference(terminal, difference, options.dryRun)
  if (changed.length + warnings.length > 0) terminal.line()
  for (const text of changed) terminal.line(`  ${terminal.paint('cyan', 'changed')} ${text}`)
  for (const text of warnings) terminal.line(`  ${terminal.paint('yellow', 'warning')} ${text}`)
  const before = [...served.sets, ...(await mailElsewhere(session.domain, parent))]
  try {
    if (!options.dropMx) {
      requireMailKept(session.domain, before, draft.recordSets())
      requireOwnMail(session.domain, bound)
    }
  } catch (error) {
    // The JSON of an error has no warnings.
    if (options.json) for (const text of warnings) printWarning(text)
    throw error
  }
  const edges = await admissionOf(session, options.edges)
  const isToSign =
    !zone.log.settings.signing || !zone.log.hasZone
      ? await wantsSigning(session, parent, edges !== undefined, options)
      : false
  if (author === undefined) {
    if (options.json) printJson({ domain: session.domain, change: null, difference, changed, warnings })
    return terminal.line(
      '\n  Nothing was changed. Run the command without --dry-run to import these records.\n',
    )
  }
  await publishOrigins(session, plan.origins, options)
  const prepared = isToSign ? await prepareSigning(session, parent, edges!, options) : undefined
  const result = await zone.change(author, 'import', next => {
    plan.edit(next)
    if (prepared !== undefined || options.edges !== undefined) admit(next, edges)
    if (prepared !== undefined) next.extras.signing = prepared.signing
    else if (next.log.settings.signing && !next.log.hasZone) next.extras.signing = null
  })
  await prepared?.commit()
  warnOfUnconfirmed(result)
  const servers = await nameServersFor(session)
  const confirmation = { host: confirmationHost(session.domain), text: claim.token }
  // A repeated import shows the records that the move still needs.
  const signing = prepared?.signing ?? (parent.isDelegated ? undefined : zone.log.settings.signing)
  const certificates = parent.isDelegated ? [] : await certificatesOf(session)
  if (options.json) {
    const keys = signing && signingJson(session, signing)
    return printJson({
      ...resultJson(session, result),
      changed,
      warnings,
      servers,
      confirmation,
      certificates,
      ...keys,
    })
  }
  terminal.line()
  printOutcome(session, result)
  if (signing) printSigningSteps(session, parent, signing)
  if (parent.isDelegated) return terminal.line()
  if (!parent.isServed) {
    terminal.line(
      '\n  Add this record at the present provider, so that the edges answer before the name servers change:\n',
    )
    terminal.line(`  ${confirmation.host}. IN TXT "${confirmation.text}"`)
  }
  await printAliases(session, certificates)
  terminal.line(`\n  Then run \`inxt domain check ${session.domain}\` until it finds no problem.`)
  printServers(terminal, claim, servers)
  terminal.line()
}

function siteOwners(session: Session): SiteOwners {
  return {
    read: async label => readRights(await session.chain(), label),
    mayShow: label =>
      requireOwnSite(session, label).then(
        () => true,
        error => (isFault(error, 'input/invalid') ? false : Promise.reject(error)),
      ),
    importer: async () => (await session.wallet()).address.toLowerCase(),
  }
}

async function planFor(session: Session, imported: ImportedZone, options: ImportOptions) {
  const { domain, zone, network } = session
  const { label, claim } = await session.claim()
  const named = imported.sets.flatMap(({ type, entries }) => (type === 'SITE' ? entries[0]!.data : []))
  for (const site of new Set(named)) await requireOwnSite(session, site)
  const addresses = (await listEdges(await session.chain())).flatMap(edge => edge.addresses)
  return planImport(imported, {
    domain,
    token: claim.token,
    label,
    sites: options.site.map(text => typedName(text, zone.log.apex)),
    proxied: options.proxied,
    ca: options.ca === undefined ? undefined : await readTextFile(options.ca),
    isEdge: server => addresses.includes(server) || server.endsWith(`.${network.suffix}`),
    place: site => placeOriginSite(site, siteOwners(session)),
  })
}

async function publishOrigins(session: Session, sites: readonly PlacedSite[], options: ImportOptions) {
  if (sites.length === 0) return
  const { network, terminal } = session
  const publishing = sessionOptions({ ...options, timeout: publishTimeoutS }, network, terminal)
  let passphrase: Promise<string> | undefined
  terminal.line()
  const warnings = await publishOriginSites(sites, {
    ...publishing,
    passphrase: file => (passphrase ??= publishing.passphrase!(file)),
  })
  for (const text of warnings) printWarning(text)
  await requireShowable(sites, holderOf((await session.claim()).claim), siteOwners(session))
}

async function readFile({ zone }: Session, file: string): Promise<ImportedZone> {
  const read = (path: string) => ({ file: path, text: zoneFileContent(path).toString('latin1') })
  return readExport(read(file), zone.log.apex, (path, from) => read(resolve(dirname(from ?? file), path)))
}

async function askFor(
  { zone, domain }: Session,
  parent: Parent,
  options: ImportOptions,
): Promise<ImportedZone> {
  const { apex } = zone.log
  const servers =
    options.from === undefined ? otherServersOf(parent) : [parseListenAddress('--from', options.from, 53)]
  if (servers.length === 0) {
    throw new Fault('input/invalid', `no name server of another provider is found for ${domain}`, {
      hint: 'Name a file with its records, or a server with --from ADDRESS.',
    })
  }
  const { tsigFile } = options
  const key = tsigFile === undefined ? undefined : parseTsigKeys(await readTextFile(tsigFile), tsigFile)[0]
  const names = options.name.flatMap(text => text.split(',')).map(text => typedName(text, apex))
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
  session: Session,
  parent: Parent,
  hasEdges: boolean,
  { unsigned }: ImportOptions,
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
