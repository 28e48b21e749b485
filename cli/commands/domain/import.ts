// `inxt domain import|check`: moves the records of a domain to the edges, and compares the answers before its name
// servers change.

import { dirname, resolve } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { readTextFile } from '../../../base/io/file.ts'
import type { ListenAddress } from '../../../base/io/listen.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { addedRecords } from '../../../client/domains/added-records.ts'
import { askParent, otherServersOf, type Parent } from '../../../client/domains/ask-parent.ts'
import { checkMove } from '../../../client/domains/check-move.ts'
import { setRecords } from '../../../client/domains/edit-records.ts'
import { admissionHint } from '../../../client/domains/give-secrets.ts'
import { hostOf, requireMailKept, requireStillValid } from '../../../client/domains/guard-domain.ts'
import { type OriginSite, planOriginSites, publishOriginSites } from '../../../client/domains/origin-sites.ts'
import {
  namesWithoutServer,
  providerRecords,
  requireOwnMail,
} from '../../../client/domains/provider-records.ts'
import { type ImportedZone, importRecords, readExport } from '../../../client/domains/read-export.ts'
import { scanZone } from '../../../client/domains/scan-zone.ts'
import { aliasWarnings, zoneWarnings } from '../../../client/domains/zone-warnings.ts'
import { listEdges } from '../../../client/registry-from-edges.ts'
import { confirmationHost } from '../../../registry-contract/names/name-servers.ts'
import { beginZone } from '../../../resolver/changes/begin-zone.ts'
import { Draft, differenceLines } from '../../../resolver/changes/draft.ts'
import { addressKinds, type RecordSet, typedName } from '../../../resolver/changes/record-sets.ts'
import { parseTsigKeys } from '../../../resolver/transfer/tsig-key-file.ts'
import { zoneFileContent } from '../../../resolver/zone/io/zone-file-with-includes.ts'
import { printJson, printWarning } from '../../terminal.ts'
import { admissionOf, admit, nameServersFor } from '../dns/admit-edges.ts'
import { requireOwnSite } from '../dns/records.ts'
import { mailElsewhere, recordsOf } from '../dns/served-records.ts'
import {
  type DnsOptions,
  openSession,
  printDifference,
  printOutcome,
  resultJson,
  type Session,
  warnOfUnconfirmed,
} from '../dns/session.ts'
import { prepareSigning, printSigningSteps, type SignOptions, servedKeys, signingJson } from '../dns/sign.ts'
import { sessionOptions } from '../publication-options.ts'
import { certificateNotes, certificatesAt, certificatesOf, printAliases } from './print-certificates.ts'
import { printServers } from './print-servers.ts'

export interface ImportOptions extends SignOptions {
  readonly from?: string
  readonly tsigFile?: string
  readonly name: readonly string[]
  readonly site: readonly string[]
  readonly proxied?: 'site' | 'direct' | 'origin' | 'origin-http'
  readonly ca?: string
  readonly yes: boolean
  readonly unsigned: boolean
  readonly dropMx: boolean
  readonly dryRun: boolean
}

const siteTtlS = 300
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
  const { edit, changed, origins } = await planImport(session, imported, options)
  const served = await recordsOf(session)
  const draft = new Draft(zone.log)
  edit(draft)
  draft.requireValid()
  zone.requireRoom(draft)
  const difference = differenceLines(draft.writes().filter(({ type }) => type !== 'SOA'))
  const { apex, settings } = zone.log
  const entriesOf = draft.entriesOf.bind(draft)
  changed.push(...addedRecords(session.domain, { apex, settings, entriesOf }, (await session.claim()).label))
  const bound = providerRecords(session.domain, draft.recordSets())
  const warnings = [
    ...imported.warnings,
    ...origins.warnings,
    ...bound.map(({ text }) => text),
    ...(await mistakesIn(session, draft.recordSets())),
  ]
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
  await publishOrigins(session, origins.sites, options)
  const prepared = isToSign ? await prepareSigning(session, parent, edges!, options) : undefined
  const result = await zone.change(author, 'import', next => {
    edit(next)
    if (prepared !== undefined || options.edges !== undefined) admit(next, edges)
    if (prepared !== undefined) next.extras.signing = prepared.signing
    else if (next.log.settings.signing && !next.log.hasZone) next.extras.signing = null
  })
  await prepared?.commit()
  warnOfUnconfirmed(result)
  const { claim } = await session.claim()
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
  printAliases(session, certificates)
  terminal.line(`\n  Then run \`inxt domain check ${session.domain}\` until it finds no problem.`)
  printServers(terminal, claim, servers)
  terminal.line()
}

async function publishOrigins(session: Session, sites: readonly OriginSite[], options: ImportOptions) {
  if (sites.length === 0) return
  const publishing = sessionOptions(
    { ...options, timeout: publishTimeoutS },
    session.network,
    session.terminal,
  )
  let passphrase: Promise<string> | undefined
  session.terminal.line()
  const warnings = await publishOriginSites(
    sites,
    await session.chain(),
    { ...publishing, passphrase: file => (passphrase ??= publishing.passphrase!(file)) },
    label => requireOwnSite(session, label),
  )
  for (const text of warnings) printWarning(text)
}

async function planOrigins(
  domain: string,
  { sets, proxied }: Pick<ImportedZone, 'sets' | 'proxied'>,
  shown: ReadonlySet<string>,
  options: ImportOptions,
) {
  if (!options.proxied?.startsWith('origin')) return { sites: [], warnings: [] }
  const scheme = options.proxied === 'origin' ? 'https' : 'http'
  const { sites, warnings } = planOriginSites({
    domain,
    sets,
    proxied: proxied.filter(name => !shown.has(name)),
    shown: [...shown],
    scheme,
    ca: options.ca === undefined ? undefined : await readTextFile(options.ca),
  })
  const unknown =
    scheme === 'https'
      ? 'each origin needs a valid certificate for its hosts: use --ca for the origin certificates of Cloudflare, ' +
        'or --proxied origin-http for servers without TLS'
      : 'edges reach the origins without TLS, so others can read the requests on the way'
  const open =
    'the origins must accept connections from the edges, and their addresses are in the public files of the sites'
  return { sites, warnings: sites.length > 0 ? [...warnings, unknown, open] : warnings }
}

async function mistakesIn({ domain }: Session, sets: readonly RecordSet[]): Promise<string[]> {
  return [...zoneWarnings(domain, sets), ...(await aliasWarnings(domain, sets))]
}

async function readFile({ zone }: Session, file: string): Promise<ImportedZone> {
  const read = (path: string) => ({ file: path, text: zoneFileContent(path).toString('latin1') })
  return readExport(read(file), zone.log.apex, (path, from) => read(resolve(dirname(from ?? file), path)))
}

function oldServers(parent: Parent, from: string | undefined): ListenAddress[] {
  return from === undefined ? otherServersOf(parent) : [parseListenAddress('--from', from, 53)]
}

async function askFor(
  { zone, domain }: Session,
  parent: Parent,
  options: ImportOptions,
): Promise<ImportedZone> {
  const { apex } = zone.log
  const servers = oldServers(parent, options.from)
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

/** Returns the edit that makes the imported records the zone, and what it changes in them. */
async function planImport(session: Session, imported: ImportedZone, options: ImportOptions) {
  const { domain, zone } = session
  const { label, claim } = await session.claim()
  const { proxied } = imported
  // An export has the addresses of the edges' name servers, which must go on following the parent.
  const sets = imported.sets.filter(({ name }) => !name.split('.').includes(claim.token))
  if (proxied.length > 0 && options.proxied === undefined) {
    throw new Fault(
      'input/invalid',
      `Cloudflare's proxy hides the servers of ${proxied.map(name => hostOf(name, domain)).join(', ')}`,
      {
        meaning: 'The export contains their addresses, which would become public.',
        hint:
          'Use --proxied origin to put these servers behind the edges, ' +
          '--proxied site to show your site at these hosts, or --proxied direct to publish the addresses.',
      },
    )
  }
  const typed = options.site.map(text => typedName(text, zone.log.apex))
  const shown = new Set([...typed, ...(options.proxied === 'site' ? proxied : [])])
  if (shown.size > 0 && label === undefined)
    throw new Fault('input/invalid', `the site of ${domain} is not registered`)
  for (const site of new Set(sets.flatMap(({ type, entries }) => (type === 'SITE' ? entries[0]!.data : []))))
    await requireOwnSite(session, site)
  const targetsOf = (name: string): string[] =>
    sets.flatMap(set =>
      set.name === name && addressKinds.includes(set.type) ? set.entries.map(({ data }) => data) : [],
    )
  const origins = await planOrigins(domain, { sets, proxied }, shown, options)
  const forwarded = new Set(origins.sites.flatMap(({ names }) => names))
  const kept = ['@', 'www'].filter(
    name => !shown.has(name) && !forwarded.has(name) && targetsOf(name).length > 0,
  )
  const serverless = namesWithoutServer(domain, sets)
  const changed = [
    ...imported.changed,
    ...[...shown].map(
      name =>
        `${name} shows the site ${label}${targetsOf(name).length > 0 ? `, not ${targetsOf(name).join(', ')}` : ''}`,
    ),
    ...origins.sites.map(
      site => `the site ${site.label} forwards ${site.names.join(', ')} to ${site.origins.join(' and ')}`,
    ),
    ...(options.proxied === 'direct'
      ? proxied.filter(name => !shown.has(name) && !serverless.has(name))
      : []
    ).map(name => `${name} was proxied, and now names its server directly`),
    ...(kept.length > 0
      ? [
          `nothing at ${kept.join(' and ')}: to show the site, run \`inxt dns set ${domain} ${kept[0]} SITE ${label}\``,
        ]
      : []),
  ]
  const edit = (draft: Draft): void => {
    draft.replaceAll([...sets, { name: '@', type: 'SOA', entries: draft.entriesOf('@', 'SOA') }])
    beginZone(draft, imported.serial)
    for (const name of shown)
      setRecords(draft, { name, type: 'SITE', entries: [{ ttlS: siteTtlS, data: label! }] })
    for (const { label, names } of origins.sites)
      for (const name of names)
        setRecords(draft, { name, type: 'SITE', entries: [{ ttlS: siteTtlS, data: label }] })
    if (draft.log.settings.published) draft.extras.published = null
  }
  return { edit, changed, origins }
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
      hint: `${admissionHint} Or use \`inxt zone publish\`, or remove the DS record and use --unsigned.`,
    })
  }
  requireStillValid(session.domain, parent, {
    served: await servedKeys(session),
    entryKeys: [],
    zoneKeys: [],
  })
  return false
}

/** Ends with exit code 1 if there is a problem. */
export async function domainCheck(domain: string, options: DnsOptions & { from?: string }): Promise<void> {
  await using session = await openSession(domain, options)
  const { zone, terminal } = session
  const [parent, { sets }, edges, { claim, label }] = await Promise.all([
    askParent(zone.answering, zone.log.id),
    recordsOf(session),
    listEdges(await session.chain()),
    session.claim(),
  ])
  const edgeAt = (address: string) => edges.find(({ addresses }) => addresses.includes(address))
  const hosts = parent.isDelegated
    ? parent.hosts.filter(({ host }) => host.includes(claim.token))
    : await nameServersFor(session)
  const newServers = hosts.flatMap(({ addresses }) =>
    addresses
      .filter(address => !address.includes(':'))
      .map(address => ({ address, port: edgeAt(address)?.dnsPort ?? 53 })),
  )
  const report = await checkMove({
    domain: session.domain,
    parent,
    sets,
    ownKeys: await servedKeys(session),
    oldServers: oldServers(parent, options.from),
    newServers,
    isEdge: address => edgeAt(address) !== undefined,
  })
  const record = `${confirmationHost(session.domain)} TXT "${claim.token}"`
  const waits =
    parent.isServed || parent.isDelegated
      ? []
      : [`add ${record} at the present provider; edges find it within a minute`]
  // A domain that leaves may be going to the provider of these services.
  const isLeaving = parent.isDelegated && options.from !== undefined
  const bound = Object.groupBy(providerRecords(session.domain, sets), ({ loss }) =>
    (loss === 'mail' || loss === 'host') && !isLeaving ? 'problems' : 'notes',
  )
  const problems = [...waits, ...report.problems, ...(bound.problems ?? []).map(({ text }) => text)]
  const notes = [
    ...report.notes,
    ...(zone.log.hasZone ? addedRecords(session.domain, zone.log, label) : []),
    ...(bound.notes ?? []).map(({ text }) => text),
    ...(await mistakesIn(session, sets)),
  ]
  const certificates = parent.isServed && !parent.isDelegated ? await certificatesAt(session, hosts) : []
  notes.push(...certificateNotes(session, certificates))
  if (problems.length > 0) process.exitCode = 1
  if (options.json)
    return printJson({ domain: session.domain, compared: report.compared, problems, notes, certificates })
  terminal.line()
  for (const text of notes) terminal.line(`  ${terminal.paint('yellow', 'note')}    ${text}`)
  for (const text of problems) terminal.line(`  ${terminal.paint('red', 'problem')} ${text}`)
  const compared = report.compared > 0 ? `${report.compared} record sets were compared. ` : ''
  if (problems.length > 0)
    return terminal.line(
      `\n  ${compared}Fix the problems${parent.isDelegated ? '' : ' before you change the name servers'}.\n`,
    )
  terminal.line(`  ${terminal.paint('green', '✔')} ${compared}No problem was found.`)
  if (parent.isDelegated) return terminal.line()
  if (parent.ds.length > 0)
    terminal.line(
      '  Resolvers must know the new DS and DNSKEY records: wait for their TTLs after you add them.',
    )
  printServers(terminal, claim, hosts)
  terminal.line()
}
