// Creates zones without a site, each with the records of its export (docs/decisions/0095).
//
// All files are read and checked first. Then one transaction adds the domains, and each is imported as by
// import-domain.ts, parents before their subdomains. A domain that fails does not stop the others.

import { resolve } from 'node:path'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import { typedLine } from '../../base/io/shell.ts'
import { counted } from '../../base/text/counted.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { noSite } from '../../registry-contract/names/domain-claims.ts'
import { impliedRecords } from '../../resolver/changes/implied-records.ts'
import { isMadeByEdges, type RecordSet } from '../../resolver/changes/record-sets.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type ClaimAdder, openClaimAdder } from './add-claims.ts'
import type { Parent } from './ask-parent.ts'
import { requireForeign } from './domain-lookup.ts'
import type { DomainSession } from './domain-session.ts'
import { exportsIn, exportsMax } from './export-files.ts'
import { nameInFileName } from './export-name.ts'
import { hostOf } from './guard-domain.ts'
import { hiddenRecords, hiddenText, requireNothingHidden } from './hidden-records.ts'
import {
  askForZone,
  type ImportRequest,
  type ImportReview,
  type MoveSteps,
  moveStepsOf,
  requireImportOptions,
  reviewImport,
  storeImport,
} from './import-domain.ts'
import { parentForSigning } from './moving-parent.ts'
import {
  type DomainError,
  domainErrorOf,
  domainsAtOnce,
  type OwnDomain,
  ownDomains,
  parentAmong,
  sessionOn,
} from './own-domains.ts'
import { keepOldDs } from './parent-zone.ts'
import { requireImportable } from './plan-import.ts'
import { type ImportedZone, importRecords, notableChanges } from './read-export.ts'
import { readExportOf } from './read-upload.ts'
import { recordsOf } from './served-records.ts'
import { zoneOf } from './zone-keys.ts'

/** Without `domain`, the file tells the name of its zone. Without `file` and `from`, the zone is empty. */
export interface DomainSource {
  readonly domain?: string | undefined
  readonly file?: string | undefined
  /** The content of an uploaded export. With it, `file` is only a name, and nothing is read from the disk. */
  readonly content?: Uint8Array | undefined
}

export interface AddDomainsRequest
  extends Omit<ImportRequest, 'domain' | 'file' | 'content' | 'keyFile' | 'sites' | 'onPlan'> {
  readonly domains?: readonly DomainSource[] | undefined
  /** A folder with one export for each zone. */
  readonly folder?: string | undefined
  /** On an open network, the name to claim the domains for. The default is the owner's name that expires last. */
  readonly site?: string | undefined
}

export interface AddedDomain {
  /** Undefined if the file does not name its zone. */
  readonly domain: string | undefined
  readonly file: string | undefined
  /** A domain is `unchanged` if it had these records already, and `ready` if a dry run found no obstacle. */
  readonly status: 'added' | 'unchanged' | 'ready' | 'failed'
  readonly recordCount: number
  /** The zone above it, if the edges serve that too. The domain then needs nothing at a registrar. */
  readonly parent: string | undefined
  /** Notes on where the edges will answer differently from the provider. */
  readonly changed: readonly string[]
  readonly warnings: readonly string[]
  /** What remains to do. Undefined after a failure or a dry run. */
  readonly steps: MoveSteps | undefined
  readonly error: DomainError | undefined
}

export interface AddedDomains {
  /** Parents come before their subdomains. */
  readonly domains: readonly AddedDomain[]
  /** On an open network, the name for which new domains were claimed. Their claims end with it. */
  readonly site: string | undefined
}

type Outcome = { -readonly [Field in keyof AddedDomain]: AddedDomain[Field] }

interface Job {
  readonly domain: string
  /** Undefined for a domain without a source. */
  readonly zone: ImportedZone | undefined
  readonly outcome: Outcome
  isNew?: boolean
}

/**
 * Adds domains and imports their records. Each domain has its own result, and only an obstacle for all of them is
 * thrown. Faults: input/invalid, config/unreadable, edge/failed, wallet/*, chain/*.
 */
export async function addDomains(request: AddDomainsRequest): Promise<AddedDomains> {
  const { jobs, unread } = await readSources(request)
  const domains = [...jobs.map(({ outcome }) => outcome), ...unread]
  if (domains.every(({ status }) => status === 'failed')) return { domains, site: undefined }
  await using chain = await openChainOf(request, request.network.edges)
  const site = await new Addition(chain, request, jobs).run()
  return { domains, site }
}

function fail(outcome: Outcome, error: unknown): void {
  outcome.error = domainErrorOf(error)
  outcome.status = 'failed'
}

const depthOf = ({ domain }: Job): number => domain.split('.').length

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
    outcome.recordCount = zone.sets.reduce((sum, { entries }) => sum + entries.length, 0)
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

class Addition {
  readonly #chain: OpenChain
  readonly #request: AddDomainsRequest
  readonly #jobs: readonly Job[]
  #own = new Map<string, OwnDomain>()

  constructor(chain: OpenChain, request: AddDomainsRequest, jobs: readonly Job[]) {
    this.#chain = chain
    this.#request = request
    this.#jobs = jobs
  }

  /** Returns the name for which new domains were claimed. */
  async run(): Promise<string | undefined> {
    await this.#readClaims()
    for (const job of this.#jobs) job.isNew = !this.#own.has(job.domain)
    const hasNew = this.#pending().some(({ isNew }) => isNew)
    const adder = hasNew ? await openClaimAdder(this.#chain, this.#request) : undefined
    await this.#forEach(job => this.#checkPlace(job, adder))
    if (adder !== undefined && !this.#request.dryRun) await this.#addClaims(adder)
    try {
      await this.#forEach(job => this.#import(job))
    } finally {
      if (adder !== undefined) await this.#takeBack(adder)
    }
    return adder?.site
  }

  #pending(): Job[] {
    return this.#jobs.filter(({ outcome }) => outcome.status !== 'failed')
  }

  async #readClaims(): Promise<void> {
    const all = await ownDomains(this.#chain, (await this.#chain.usedWallet()).address)
    this.#own = new Map(all.map(one => [one.claim.name, one]))
  }

  /** Finishes the parents before it begins their subdomains. */
  async #forEach(action: (job: Job) => Promise<void>): Promise<void> {
    // The sites for origins need transactions, which a wallet sends one by one.
    const atOnce = this.#request.proxied?.startsWith('origin') ? 1 : domainsAtOnce
    for (const level of Map.groupBy(this.#pending(), depthOf).values())
      await mapConcurrently(level, atOnce, job => action(job).catch(error => fail(job.outcome, error)))
  }

  /** Compares a zone with those above and below it. */
  async #checkPlace(job: Job, adder: ClaimAdder | undefined): Promise<void> {
    const { domain, outcome } = job
    const zones = new Set([...this.#own.keys(), ...this.#pending().map(one => one.domain)])
    const own = { domain, sets: job.zone?.sets ?? [] }
    const warn = (...texts: string[]): void => {
      outcome.warnings = [...outcome.warnings, ...texts]
    }
    outcome.parent = parentAmong(domain, zones)
    if (job.isNew) adder!.requireRight(domain)
    for (const child of job.isNew ? this.#own.keys() : []) {
      const hidden =
        parentAmong(child, zones) === domain ? hiddenRecords(own, { domain: child, sets: [] }) : []
      if (hidden.length > 0) warn(hiddenText(domain, child, hidden))
    }
    if (outcome.parent === undefined || !(job.isNew || (await this.#isUnfinished(domain)))) return
    const sets = await this.#setsOf(outcome.parent)
    if (sets === undefined)
      return warn(`you may not read ${outcome.parent}: its records for ${domain} and below are hidden now`)
    warn(...requireNothingHidden({ domain: outcome.parent, sets }, own))
  }

  /** An interrupted run leaves a domain without a zone, which hides nothing of its parent yet. */
  async #isUnfinished(domain: string): Promise<boolean> {
    const claimed = this.#own.get(domain)!
    if (claimed.claim.site !== noSite) return false
    const { log } = (await sessionOn(this.#chain, this.#request, claimed)).zone
    return !log.hasZone && !log.settings.published
  }

  /** Returns the records that a zone has, or is about to get. Undefined if the account may not read them. */
  async #setsOf(domain: string) {
    const planned = this.#pending().find(job => job.domain === domain)?.zone?.sets ?? []
    const claimed = this.#own.get(domain)
    if (claimed === undefined) return planned
    try {
      const { sets } = await recordsOf(await sessionOn(this.#chain, this.#request, claimed))
      return sets.some(isOwnSet) ? sets : planned
    } catch (error) {
      if (isFault(error, 'access/denied')) return undefined
      throw error
    }
  }

  async #addClaims(adder: ClaimAdder): Promise<void> {
    const fresh = this.#pending().filter(({ isNew }) => isNew)
    if (fresh.length === 0) return
    let failure: unknown = new Fault('chain/unreachable', 'the chain does not show the new domain yet', {
      hint: 'Run the command again.',
    })
    await adder.add(fresh.map(({ domain }) => domain)).catch(error => {
      failure = error
    })
    await this.#readClaims()
    const missing = fresh.filter(({ domain }) => !this.#own.has(domain))
    if (missing.length === fresh.length) throw failure
    for (const { outcome } of missing) fail(outcome, failure)
  }

  async #import({ domain, zone, outcome, isNew }: Job): Promise<void> {
    const claimed = this.#own.get(domain)
    if (claimed === undefined) return
    const session = await sessionOn(this.#chain, this.#request, claimed)
    const { log } = session.zone
    const later: string[] = []
    const parent = await parentForSigning(session, text => later.push(text))
    const request: ImportRequest = {
      ...this.#request,
      domain,
      openWallet: () => this.#chain.usedWallet(),
      onWarning: text => later.push(text),
      // The user asked for an empty zone.
      ...(zone === undefined && { dropMx: true }),
    }
    const imported = zone ?? importRecords([], zoneOf(domain))
    // The records of a released domain outlast its claim.
    const isToKeep = zone === undefined ? log.hasZone || !isNew : !isNew
    if (isToKeep && (await isInUse(session, parent, imported.sets.length > 0))) {
      if (zone !== undefined)
        requireSameRecords(
          await reviewImport(session, this.#withKeptCuts(session, zone), request),
          outcome.file,
        )
      else
        outcome.recordCount = log
          .recordSets()
          .filter(isOwnSet)
          .flatMap(({ entries }) => entries).length
      if (!request.dryRun) await keepOldDs(session, parent, request.onWarning!)
      outcome.steps = await moveStepsOf(session, parent, request.onWarning!)
      outcome.changed = []
      outcome.status = isNew ? 'added' : 'unchanged'
      outcome.warnings = isNew ? ['it has the records that it had before its release', ...later] : later
      return
    }
    const review = await reviewImport(session, imported, request, true)
    const { stored } = await storeImport(session, parent, review, request)
    outcome.changed = notableChanges(review.plan)
    outcome.warnings = [...new Set([...outcome.warnings, ...review.plan.warnings, ...later])]
    outcome.steps = stored
    outcome.status = stored === undefined ? 'ready' : 'added'
  }

  /** The steps of a move change the NS and DS records of subdomains, so these do not count as a difference. */
  #withKeptCuts({ domain, zone }: DomainSession, imported: ImportedZone): ImportedZone {
    const isCut = ({ name, type }: RecordSet): boolean =>
      name !== '@' && (type === 'NS' || type === 'DS') && this.#own.has(hostOf(name, domain))
    const kept = zone.log.recordSets().filter(isCut)
    return { ...imported, sets: [...imported.sets.filter(set => !isCut(set)), ...kept] }
  }

  async #takeBack(adder: ClaimAdder): Promise<void> {
    const failed = this.#jobs.filter(({ isNew, outcome }) => isNew && outcome.status === 'failed')
    const claims = failed.flatMap(({ domain }) => this.#own.get(domain) ?? [])
    await adder.takeBack(claims).catch(error => {
      const names = claims.map(({ claim }) => claim.name).join(', ')
      this.#request.onWarning?.(
        `These domains may be left without their records: ${names} (${domainErrorOf(error).message}). ` +
          'Run the command again, or release them with `inxt domain release`.',
      )
    })
  }
}

/** Leaves out what the edges make or keep for themselves. */
const isOwnSet = (set: RecordSet): boolean => set.type !== 'SOA' && !isMadeByEdges(set)

/** Whether the domain has answers that an import would replace. Without `hasRecords`, an empty zone is kept too. */
async function isInUse(session: DomainSession, parent: Parent, hasRecords: boolean): Promise<boolean> {
  const [{ sets, file }, { claim, label }] = await Promise.all([recordsOf(session), session.claim()])
  const { hasZone } = session.zone.log
  if (file !== undefined || sets.some(isOwnSet) || (hasZone && !hasRecords)) return true
  if (claim.site === noSite || (hasZone && impliedRecords(session.zone.log, label).length === 0)) return false
  // On an open network, an interrupted run leaves such a claim too, but nobody asks the edges for it yet.
  return parent.isServed || parent.isDelegated || (await session.chain()).addresses.builtIn !== undefined
}

function requireSameRecords({ plan }: ImportReview, file = 'FILE'): void {
  const { domain, difference } = plan
  if (difference.length === 0) return
  const command = typedLine(['inxt', 'domain', 'import', domain, file])
  throw new Fault(
    'input/invalid',
    `${domain} exists already, and differs in ${counted(difference.length, 'record')}`,
    {
      meaning: 'Its records were not changed.',
      hint: `\`${command} --dry-run\` lists the differences, and replaces the records without that option.`,
    },
  )
}
