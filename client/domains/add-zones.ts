// Creates zones, for `inxt domain add` and its short forms (docs/design/dns.md). Each domain passes these steps:
//
//   1. It is compared with the zones above and below it, and with the zone that it had before a release.
//   2. It is recorded on the chain (add-claims.ts). A claim ends here, because it implies its SITE records.
//   3. It gets its records (import-domain.ts). An import is this step alone.

import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { retry } from '../../base/io/poll.ts'
import { typedLine } from '../../base/io/shell.ts'
import { counted } from '../../base/text/counted.ts'
import { noSite } from '../../registry-contract/names/domain-claims.ts'
import { needsNoToken } from '../../registry-contract/names/name-servers.ts'
import { impliedRecords } from '../../resolver/changes/implied-records.ts'
import type { RecordSet } from '../../resolver/changes/record-sets.ts'
import { securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { withRegisteredEdges } from '../edges/registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { ClaimAdder, type WantedClaim } from './add-claims.ts'
import type { AddDomainsRequest, AddedDomain, ClaimRequest } from './add-request.ts'
import { askParent, type Parent } from './ask-parent.ts'
import { planClaim } from './claim-calls.ts'
import type { DomainSession } from './domain-session.ts'
import { dependsOnEdges, hostOf } from './guard-domain.ts'
import { hiddenRecords, hiddenText, isOwnSet, requireNothingHidden } from './hidden-records.ts'
import {
  type ImportRequest,
  type ImportReview,
  moveStepsOf,
  reviewImport,
  storeImport,
} from './import-domain.ts'
import { requireAcceptedKeys } from './known-keys.ts'
import { parentForSigning } from './moving-parent.ts'
import {
  domainErrorOf,
  mapDomains,
  type OwnDomain,
  ownDomains,
  parentAmong,
  sessionOn,
} from './own-domains.ts'
import { keepOldDs } from './parent-zone.ts'
import { previewImport } from './plan-import.ts'
import { type ImportedZone, importRecords, notableChanges } from './read-export.ts'
import { findReleasedZone, type ReleasedZone } from './released-zones.ts'
import { recordsOf, servedKeys } from './served-records.ts'
import { zoneOf } from './zone-keys.ts'

export type Outcome = { -readonly [Field in keyof AddedDomain]: AddedDomain[Field] }

export interface Job {
  readonly domain: string
  /** Undefined for a domain without a source. */
  readonly zone: ImportedZone | undefined
  readonly outcome: Outcome
  /** Undefined if the domain has a claim already. */
  wanted?: WantedClaim
}

/** Edges see a claim with the next block. */
const claimWait = { withinMs: 30_000, pauseMs: 500 }

export function fail(outcome: Outcome, error: unknown): void {
  outcome.error = domainErrorOf(error)
  outcome.status = 'failed'
}

export const depthOf = ({ domain }: Job): number => domain.split('.').length

export class Addition {
  readonly #chain: OpenChain
  readonly #request: AddDomainsRequest
  readonly #jobs: readonly Job[]
  #own = new Map<string, OwnDomain>()

  constructor(chain: OpenChain, request: AddDomainsRequest, jobs: readonly Job[] = []) {
    this.#chain = chain
    this.#request = request
    this.#jobs = jobs
  }

  /** Returns the name for which new domains were claimed. */
  async run(): Promise<string | undefined> {
    await this.#readClaims()
    const adder = await ClaimAdder.open(this.#chain, this.#request)
    const hasNew = this.#pending().some(({ domain }) => !this.#own.has(domain))
    const site = hasNew ? await adder.requireSupport(this.#request.site) : undefined
    await this.#forEach('check the domains', job => this.#plan(job, adder, site))
    if (!this.#request.dryRun) await this.#addClaims(adder)
    try {
      await this.#forEach('import the records', job => this.#import(job))
    } finally {
      await this.#takeBack(adder)
    }
    return site
  }

  /** If the team cannot add the domain, the claim is made anyway, and counts once its token is in the DNS. */
  async claim({ domain, site: label, ...request }: ClaimRequest) {
    const adder = await ClaimAdder.open(this.#chain, request)
    const { team, wallet } = adder
    const site = await planClaim(this.#chain, wallet, request, domain, label)
    // An existing claim keeps its rules: it ends with its TXT record or delegation, and may show any site of the team.
    const isNew = site.before === undefined && team !== undefined
    const released = isNew ? await findReleasedZone(this.#chain, request.network, team, domain) : undefined
    const check = async (): Promise<true> => {
      adder.requireRight(domain)
      if (!released?.claim.isAdded) await adder.requireSupport()
      await this.#readClaims()
      for (const text of await this.#checkPlace(domain, released?.sets ?? [], true)) request.onWarning?.(text)
      return true
    }
    const isAdded = isNew && !request.cname && !wallet.print && (await check().catch(withoutFault)) === true
    const transaction = await adder.add([{ domain, site, isAdded, released }])
    return { ...site, released, transaction }
  }

  #pending(): Job[] {
    return this.#jobs.filter(({ outcome }) => outcome.status !== 'failed')
  }

  async #readClaims(): Promise<void> {
    const all = await ownDomains(this.#chain, (await this.#chain.usedWallet()).address)
    this.#own = new Map(all.map(one => [one.claim.name, one]))
  }

  /** Finishes the parents before it begins their subdomains. */
  async #forEach(title: string, action: (job: Job) => Promise<void>): Promise<void> {
    // The sites for origins need transactions, which a wallet sends one by one.
    const atOnce = this.#request.proxied?.startsWith('origin') ? 1 : undefined
    const attempt = (job: Job) => action(job).catch(error => fail(job.outcome, error))
    for (const level of Map.groupBy(this.#pending(), depthOf).values())
      await mapDomains(level, title, this.#request, attempt, atOnce)
  }

  async #plan(job: Job, adder: ClaimAdder, name: string | undefined): Promise<void> {
    const { domain, zone, outcome } = job
    outcome.parent = this.#parentOf(domain)
    if (!this.#own.has(domain)) job.wanted = await this.#planClaim(job, adder, name)
    else if (outcome.parent === undefined || !(await this.#isUnfinished(domain))) return
    const notes = await this.#checkPlace(domain, plannedSets(job))
    const { released, site } = job.wanted ?? {}
    if (zone !== undefined && released?.sets?.length)
      notes.push('the file replaces the records that it had before its release, which stay in its history')
    if (zone === undefined && released !== undefined && (released.sets ?? site) !== undefined) {
      outcome.isRestored = true
      outcome.recordCount = countRecords(released.sets ?? [])
      if (!this.#request.released)
        notes.push(
          `it has the records ${site ? `and the site ${site.label} ` : ''}that it had before its release`,
        )
    }
    if (released?.label !== undefined && site === undefined)
      notes.push(
        `it no longer belongs to its former site: \`inxt domain claim ${domain} ${released.label}\` changes that`,
      )
    outcome.warnings = [...outcome.warnings, ...notes]
  }

  /** `name` is the site to claim for on an open network. */
  async #planClaim({ domain, zone }: Job, adder: ClaimAdder, name: string | undefined): Promise<WantedClaim> {
    const { network, released: isUndo } = this.#request
    adder.requireRight(domain)
    const released = await this.#zoneToRestore(domain, zone !== undefined, adder)
    // Any publisher can claim a domain, and must not get the right to it because an administrator adds it later.
    const former = zone === undefined && (isUndo || released?.claim.isAdded) ? released : undefined
    const label = name ?? former?.label
    const site =
      label === undefined ? undefined : await planClaim(this.#chain, adder.wallet, { network }, domain, label)
    const isAdded = site === undefined || former?.claim.isAdded === true
    return { domain, site, isAdded, released }
  }

  /** A file can take the place of a zone that must not or cannot return. */
  async #zoneToRestore(
    domain: string,
    hasFile: boolean,
    adder: ClaimAdder,
  ): Promise<ReleasedZone | undefined> {
    const { network, released: isUndo, dropMx } = this.#request
    const found = await findReleasedZone(this.#chain, network, adder.team, domain)
    if (found === undefined) return undefined
    if (isUndo && (found.sets ?? found.label) === undefined) throw nothingToRestore(found)
    if (!isUndo && found.sets !== undefined && !needsNoToken(adder.team!, found.claim)) {
      if (hasFile || dropMx) return undefined
      throw new Fault(
        'input/invalid',
        `${domain} was released with records of a member with limited rights`,
        {
          hint: 'Restore them with --released, or name an export. With --drop-mx, the domain gets an empty zone.',
        },
      )
    }
    return found
  }

  #parentOf(domain: string): string | undefined {
    return parentAmong(domain, {
      has: name => this.#own.has(name) || this.#pending().some(one => one.domain === name),
    })
  }

  /** Returns warnings. With `mustRead`, the parent must be readable. Fault input/invalid if answers would be lost. */
  async #checkPlace(domain: string, sets: readonly RecordSet[], mustRead = false): Promise<string[]> {
    const children = [...this.#own.keys()].filter(
      one => one.endsWith(`.${domain}`) && this.#parentOf(one) === domain,
    )
    const warnings = children.flatMap(child => {
      const hidden = hiddenRecords({ domain, sets }, { domain: child, sets: [] })
      return hidden.length > 0 ? hiddenText(domain, child, hidden) : []
    })
    const parent = this.#parentOf(domain)
    if (parent === undefined) return warnings
    try {
      return [
        ...warnings,
        ...requireNothingHidden({ domain: parent, sets: await this.#setsOf(parent) }, { domain, sets }),
      ]
    } catch (error) {
      if (mustRead || !isFault(error, 'access/denied')) throw error
      return [...warnings, `you may not read ${parent}: its records for ${domain} and below are hidden now`]
    }
  }

  /** An interrupted run leaves a domain without a zone, which hides nothing of its parent yet. */
  async #isUnfinished(domain: string): Promise<boolean> {
    const claimed = this.#own.get(domain)!
    if (claimed.claim.site !== noSite) return false
    const { log } = (await sessionOn(this.#chain, this.#request, claimed)).zone
    return !log.hasZone && !log.settings.published
  }

  /** Returns the records that a zone has, or is about to get. */
  async #setsOf(domain: string) {
    const planned = plannedSets(this.#pending().find(job => job.domain === domain))
    const claimed = this.#own.get(domain)
    if (claimed === undefined) return planned
    const network = await withRegisteredEdges(this.#request.network)
    const { sets } = await recordsOf(await sessionOn(this.#chain, { network }, claimed))
    return sets.some(isOwnSet) ? sets : planned
  }

  async #addClaims(adder: ClaimAdder): Promise<void> {
    const fresh = this.#pending().filter(({ wanted }) => wanted)
    if (fresh.length === 0) return
    let failure: unknown = new Fault('chain/unreachable', 'the registry does not show the new domain yet', {
      hint: 'Try again.',
    })
    await adder.add(fresh.map(({ wanted }) => wanted!)).catch(error => {
      failure = error
    })
    await this.#readClaims()
    if (!fresh.some(({ domain }) => this.#own.has(domain))) throw failure
    for (const { domain, wanted, outcome } of fresh) {
      const claim = this.#own.get(domain)?.claim
      if (claim === undefined || (wanted!.isAdded && !claim.isAdded)) fail(outcome, failure)
    }
  }

  /** A dry run claims nothing, but must show the warnings that decide between the choices. */
  async #preview({ domain, zone, outcome, wanted }: Job): Promise<void> {
    if (zone === undefined) return
    const { proxied, network } = this.#request
    const isEdge = (server: string): boolean =>
      network.edges.some(({ address }) => address === server) || server.endsWith(`.${network.suffix}`)
    const plan = await previewImport(zone, { domain, label: wanted?.site?.label, proxied, isEdge })
    outcome.changed = notableChanges({ ...zone, changed: plan.changed })
    outcome.warnings = [...new Set([...outcome.warnings, ...plan.warnings])]
  }

  async #import(job: Job): Promise<void> {
    const { domain, zone, outcome, wanted } = job
    const claimed = this.#own.get(domain)
    if (claimed === undefined) return this.#preview(job)
    const session = await sessionOn(this.#chain, this.#request, claimed)
    const { log } = session.zone
    const isNew = wanted !== undefined
    if (isNew && log.count > 0) await untilClaimIsKnown(session)
    const later: string[] = []
    const parent = await parentForSigning(session, text => later.push(text))
    // The registrar may have got another DS record since the release. Edges look it up only for a claimed domain.
    if (wanted?.released)
      requireAcceptedKeys(log.apex, parent, { served: [], entryKeys: await servedKeys(session) })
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
    if (outcome.isRestored || (isToKeep && (await isInUse(session, parent, imported.sets.length > 0)))) {
      if (zone !== undefined)
        requireSameRecords(
          await reviewImport(session, this.#withKeptCuts(session, zone), request),
          claimed,
          outcome.file,
        )
      else outcome.recordCount = countRecords(log.recordSets().filter(isOwnSet))
      if (isNew) later.push(...(await rejectedKeys(session, parent)))
      if (!request.dryRun) await keepOldDs(session, parent, request.onWarning!)
      outcome.steps = await moveStepsOf(session, parent, request.onWarning!)
      outcome.changed = []
      outcome.status = isNew ? 'added' : 'unchanged'
      if (isNew && !outcome.isRestored) later.unshift('it has the records that it had before its release')
      outcome.warnings = isNew ? [...outcome.warnings, ...later] : later
      return
    }
    if (zone === undefined && wanted?.released && !this.#request.dropMx && dependsOnEdges(parent))
      throw nothingToRestore(wanted.released)
    const review = await reviewImport(session, imported, request, true)
    const { stored } = await storeImport(session, parent, review, request)
    if (wanted?.released?.sets) later.push(...(await rejectedKeys(session, parent)))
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
    const failed = this.#jobs.filter(
      ({ wanted, outcome }) =>
        wanted && (outcome.isRestored ? outcome.error?.code === 'dns/bogus' : outcome.status === 'failed'),
    )
    const claims = failed.flatMap(({ domain }) => this.#own.get(domain) ?? [])
    await adder.takeBack(claims).catch(error => {
      const names = claims.map(({ claim }) => claim.name).join(', ')
      this.#request.onWarning?.(
        `These domains may be left without their records: ${names} (${domainErrorOf(error).message}). ` +
          'Try again, or release them with `inxt domain release`.',
      )
    })
  }
}

const plannedSets = (job: Job | undefined) => job?.zone?.sets ?? job?.wanted?.released?.sets ?? []

export const countRecords = (sets: readonly RecordSet[]): number =>
  sets.reduce((sum, { entries }) => sum + entries.length, 0)

/** The log of a released claim can be read before the edges have the block with its new claim. */
async function untilClaimIsKnown({ domain, zone }: DomainSession): Promise<void> {
  const ask = async (): Promise<void> => {
    if ((await askParent(zone.answering, zone.log.id)).isUnanswered)
      throw new Fault('net/unreachable', `no edge answers for ${domain} yet`)
  }
  await retry(claimWait, ask, error => isFault(error))
}

/** Warns of a returning zone that `requireAcceptedKeys` does not stop, such as an unsigned one. */
async function rejectedKeys(session: DomainSession, parent: Parent): Promise<string[]> {
  if (
    !parent.isDelegated ||
    securityOf(session.zone.log.apex, parent.ds, await servedKeys(session)) !== 'bogus'
  )
    return []
  return [
    `no DS record matches its keys, so validating resolvers reject it: see \`inxt domain dns sign ${session.domain}\``,
  ]
}

function nothingToRestore({ claim: { name }, label }: ReleasedZone): Fault {
  const way =
    label === undefined
      ? 'Add it with an export or a zone file from a backup'
      : `\`inxt domain claim ${name} ${label}\` shows its site again`
  return new Fault('dns/drops-mail', `${name} was released, and the edges have no records of it`, {
    meaning: 'Resolvers may still ask the edges, and an empty zone would deny its mail and its hosts.',
    hint: `${way}. \`inxt domain add ${name} --drop-mx\` gives it an empty zone.`,
  })
}

/** Whether the domain has answers that an import would replace. Without `hasRecords`, an empty zone is kept too. */
async function isInUse(session: DomainSession, parent: Parent, hasRecords: boolean): Promise<boolean> {
  const [{ sets, file }, { claim, label }] = await Promise.all([recordsOf(session), session.claim()])
  const { hasZone } = session.zone.log
  if (file !== undefined || sets.some(isOwnSet) || (hasZone && !hasRecords)) return true
  if (claim.site === noSite || (hasZone && impliedRecords(session.zone.log, label).length === 0)) return false
  // On an open network, an interrupted run leaves such a claim too, but nobody asks the edges for it yet.
  return parent.isServed || parent.isDelegated || (await session.chain()).addresses.builtIn !== undefined
}

function requireSameRecords({ plan }: ImportReview, { claim, label }: OwnDomain, file = 'FILE'): void {
  const { domain, difference } = plan
  if (difference.length === 0) return
  const command = typedLine(['inxt', 'domain', 'import', domain, file])
  const claimed = ` It is claimed for the site ${label}, whose publishers can change it until you release it.`
  throw new Fault(
    'input/invalid',
    `${domain} exists already, and differs in ${counted(difference.length, 'record')}`,
    {
      meaning: `Its records were not changed.${label === undefined || claim.isAdded ? '' : claimed}`,
      hint: `\`${command} --dry-run\` lists the differences, and replaces the records without that option.`,
    },
  )
}
