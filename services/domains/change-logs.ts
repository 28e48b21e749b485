// The change logs of all claimed domains on this edge, each in a file of its own.
//
// A log is the only copy of a zone beside those on other edges, so none is evicted while its claim lasts, or while a
// team can undo its release. Anybody can claim a domain, so logs of unconfirmed claims may use only half of the space.

import { hash } from 'node:crypto'
import { join } from 'node:path'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { isListed, type ListableEdge } from '../../base/edge-list.ts'
import { Fault, isFault, unlessFault } from '../../base/fault.ts'
import type { DamagedFiles } from '../../base/io/damaged-files.ts'
import { errorCodeOf } from '../../base/io/file.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { Team } from '../../registry-contract/names/team.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { admittedList, type Change, idOfSigned, readChangeInSteps } from '../../resolver/changes/change.ts'
import { ChangeLog } from '../../resolver/changes/change-log.ts'
import { keyShares } from '../../resolver/changes/compaction.ts'
import { keyRefused } from '../../resolver/changes/draft.ts'
import { accountOfKeyLog } from '../../resolver/changes/key-log.ts'
import { memoryOfChanges } from '../../resolver/changes/memory-of-change.ts'
import type { SignedChange } from '../../resolver/changes/signed-change.ts'
import type { Access, BaseHost } from '../host.ts'
import { ChangeRights, type Claimant } from './change-rights.ts'
import { domainOfLogFile, LogFile, logFilesIn } from './io/log-file.ts'
import type { AdmittedBy } from './zone-admission.ts'
import { growthShare, memoryHint, memoryOfLog, noMemoryFor, zoneMemoryMax } from './zone-memory.ts'

export type { Claimant }

export interface ChangeLogsOptions
  extends Pick<BaseHost, 'settings' | 'folder' | 'log' | 'meter' | 'date' | 'clockHistory'> {
  readonly network: string
  readonly isPrivateNetwork?: boolean
  readonly damage: DamagedFiles
  /** Returns how far the claim has come, or undefined if there is none. */
  readonly standingOf: (claimant: Claimant) => 'claimed' | 'served' | undefined
  readonly rights?: ChangeRights
  /** Absent in a private network, where the list of the zone decides. */
  readonly admittedBy?: AdmittedBy | undefined
  readonly access?: Pick<Access, 'confirmRights' | 'noteUse'> | undefined
  /** Memory for all logs. Default: what this machine has. */
  readonly memoryMax?: number
}

const noTeam = new Team()

/** Quota guaranteed to each served domain, whatever others store. Also the limit of a key's log. */
const assuredBytes = 64 * 1024

const bytesOf = (logs: readonly ChangeLog[]): number => logs.reduce((sum, { bytes }) => sum + bytes, 0)

export const logKey = ({ domain, owner }: Claimant): string => `${domain} ${owner}`

export class ChangeLogs {
  readonly rights: ChangeRights
  readonly memoryMax: number
  readonly #options: ChangeLogsOptions
  readonly #logs = new Map<string, ChangeLog>()
  /** Files by path. */
  readonly #files = new Map<string, LogFile>()
  /** Entries of `#logs` that belong to API tokens. */
  readonly #ofKeys = new Set<string>()
  /** Files for which other edges have changes that this edge has no room for. */
  readonly #unstored = new Set<string>()
  /** Files whose logs did not fit into the memory at the start. They stay as they are. */
  readonly #unloaded = new Set<string>()
  readonly #subscribers: ((claimant: Claimant) => void)[] = []
  readonly #mutex = createKeyedMutex()
  #memoryBytes = 0
  /** Memory of the changes that are being added. */
  #reservedBytes = 0

  private constructor(options: ChangeLogsOptions) {
    this.#options = options
    this.memoryMax = options.memoryMax ?? zoneMemoryMax()
    this.rights =
      options.rights ??
      new ChangeRights(
        () => noTeam,
        () => undefined,
        options,
      )
  }

  /** Fault config/unreadable. */
  static async open(options: ChangeLogsOptions): Promise<ChangeLogs> {
    const logs = new ChangeLogs(options)
    for (const file of await logFilesIn(join(options.folder, 'domains'))) await logs.#restore(file)
    return logs
  }

  /** Size limit of a log for the owner's changes. */
  get bytesMax(): number {
    return this.#options.settings['zones.bytesMax']
  }

  get memoryBytes(): number {
    return this.#memoryBytes
  }

  /** Returns the size up to which `zones.totalBytesMax` lets the log of a served domain grow. */
  roomFor(log: ChangeLog): number {
    const others = this.all().filter(one => one !== log && this.isKept(one.id))
    return Math.max(assuredBytes, this.#options.settings['zones.totalBytesMax'] - bytesOf(others))
  }

  date(): number {
    return this.#options.date()
  }

  /** A claim without changes has an empty log. */
  get(claimant: Claimant): ChangeLog {
    const { domain, owner } = claimant
    return (
      this.#logs.get(logKey(claimant)) ?? new ChangeLog({ network: this.#options.network, domain, owner })
    )
  }

  find(claimant: Claimant): ChangeLog | undefined {
    return this.#logs.get(logKey(claimant))
  }

  /** Returns the edges that get the secrets of a zone; undefined for all, and for a zone without secrets. */
  admittedBy(log: ChangeLog): readonly string[] | undefined {
    return log.settings.edges && (this.#options.admittedBy?.(log) ?? admittedList(log.settings))
  }

  /** Whether the owner trusts an edge with the secrets of a zone. */
  admits(log: ChangeLog, edge: ListableEdge): boolean {
    return log.settings.edges !== undefined && this.mayHaveTlsKeys(log, edge)
  }

  mayHaveTlsKeys(log: ChangeLog, edge: ListableEdge): boolean {
    const items = this.#options.admittedBy?.(log) ?? admittedList(log.settings)
    return items === undefined || isListed(items, edge)
  }

  all(): ChangeLog[] {
    return [...this.#logs.values()]
  }

  /** Returns the logs of the API tokens that may change a domain now. */
  keyLogsFor(claimant: Claimant): ChangeLog[] {
    const logs = [...this.#ofKeys].flatMap(key => this.#logs.get(key) ?? [])
    return logs.filter(({ id }) => {
      const account = accountOfKeyLog(id)
      const isOfTeam = id.owner === account || id.owner === claimant.owner
      return isOfTeam && this.rights.refusalOfAccount(claimant, account) === undefined
    })
  }

  isClaimed(claimant: Claimant): boolean {
    return this.isKept(claimant) && this.#standingOf(claimant) !== 'released'
  }

  /** Whether edges store and copy this log. That of a released claim is read-only. */
  isKept(claimant: Claimant): boolean {
    return this.#standingOf(claimant) !== undefined
  }

  isUnstored(claimant: Claimant): boolean {
    if (this.isDamaged(claimant) || this.isUnloaded(claimant)) return true
    return this.#unstored.size > 0 && this.#unstored.has(this.#fileOf(logKey(claimant)))
  }

  isUnloaded(claimant: Claimant): boolean {
    return this.#unloaded.size > 0 && this.#unloaded.has(this.#fileOf(logKey(claimant)))
  }

  get areAllLoaded(): boolean {
    return this.#unloaded.size === 0 && !this.hasDamage
  }

  /** Returns the zone files that kept logs name, also those of released domains. */
  publishedRoots(): string[] {
    return this.all().flatMap(({ id, settings: { published } }) =>
      published && this.isKept(id) ? published : [],
    )
  }

  get hasDamage(): boolean {
    return this.#options.damage.list().some(({ file }) => file.startsWith('domains/'))
  }

  isDamaged(claimant: Claimant): boolean {
    const { damage } = this.#options
    return damage.list().length > 0 && damage.has(this.#fileOf(logKey(claimant)))
  }

  /** Fault net/unreachable. */
  requireIntact(claimant: Claimant): void {
    this.#options.damage.requireIntact(this.#fileOf(logKey(claimant)), `the records of ${claimant.domain}`)
    if (!this.isUnloaded(claimant)) return
    // With this code, clients try another edge.
    throw new Fault('net/unreachable', `this edge has too little memory to load ${claimant.domain}`, {
      meaning: 'The records are on its disk. Nothing was deleted.',
      hint: memoryHint,
    })
  }

  /** Replaces a damaged log by all changes that another edge has. Faults as `add`. */
  async repair(claimant: Claimant, changes: readonly SignedChange[]): Promise<ChangeLog> {
    const log = await this.#add(claimant, changes, before => this.#with(before, changes))
    if (log.changes.length > 0) this.#options.damage.resolve(this.#fileOf(logKey(claimant)))
    for (const subscriber of this.#subscribers) subscriber(claimant)
    return log
  }

  /** Resolves damage to the log of an ended claim or key, which another edge can supply if it is needed again. */
  dismissDamage(claimant: Claimant): void {
    if (this.isDamaged(claimant)) this.#options.damage.resolve(this.#fileOf(logKey(claimant)))
  }

  onChange(subscriber: (claimant: Claimant) => void): void {
    this.#subscribers.push(subscriber)
  }

  /** Fault name/invalid. */
  requireClaim(claimant: Claimant): void {
    if (this.isClaimed(claimant)) return
    const key = accountOfKeyLog(claimant)
    if (key !== undefined)
      throw new Fault('name/invalid', `the edge knows no valid key ${key} with the scope dns`)
    throw new Fault('name/invalid', `${claimant.domain} is not claimed by ${claimant.owner}`, {
      meaning: 'The edge knows no such claim.',
      hint: 'Add the domain with `inxt domain add`. An edge sees a new domain with the next block.',
    })
  }

  /** Fault name/invalid. */
  requireKept(claimant: Claimant): void {
    if (!this.isKept(claimant)) this.requireClaim(claimant)
  }

  /** The right to read goes by the domain, so a new claim must not open the log of a former one. Fault name/invalid. */
  requireReadable(claimant: Claimant): void {
    if (this.find(claimant) === undefined || this.rights.hasClaimTo(claimant.domain))
      this.requireClaim(claimant)
  }

  /**
   * Resolves when the changes are on disk. `proposed` is refused unless its author knew the present state. Faults:
   * name/invalid, access/denied, dns/conflict, store/full, state/unwritten, net/unreachable, bytes/*.
   */
  async add(
    claimant: Claimant,
    changes: readonly SignedChange[],
    proposed?: SignedChange,
  ): Promise<ChangeLog> {
    const { access } = this.#options
    this.requireIntact(claimant)
    const own = this.find(claimant)
    // Other edges take a change from this one on trust.
    if (proposed !== undefined || changes.some(one => !own?.has(idOfSigned(one))))
      await access?.confirmRights()
    this.requireClaim(claimant)
    const log = await this.#add(claimant, changes, before => this.#withPermitted(before, changes), proposed)
    const id = proposed && !accountOfKeyLog(claimant) && idOfSigned(proposed)
    const change = id ? log.changes.findLast(one => one.id === id) : undefined
    const account = change && log.accountOf(change, signerOfText)
    if (account !== undefined) access?.noteUse(claimant.owner, account)
    return log
  }

  /**
   * Works like `add` for changes that another edge of the network has stored. That edge checked their authors when it
   * got them, so those of former members and their keys count.
   */
  async addFromEdge(claimant: Claimant, changes: readonly SignedChange[]): Promise<ChangeLog> {
    this.requireIntact(claimant)
    return this.#add(claimant, changes, before => this.#with(before, changes))
  }

  #standingOf(claimant: Claimant): ReturnType<ChangeLogsOptions['standingOf']> | 'released' {
    if (accountOfKeyLog(claimant) === undefined)
      return (
        this.#options.standingOf(claimant) ?? (this.rights.isRestorable(claimant) ? 'released' : undefined)
      )
    // A claim of a domain with such a name must not open the log of a key.
    return this.rights.isKeyLog(claimant) ? 'served' : undefined
  }

  /** Writes a log again from memory if its file is damaged. */
  #verify(key: string): Promise<void> {
    return this.#mutex(key, async () => {
      const log = this.#logs.get(key)
      const file = this.#fileOf(key)
      if (log !== undefined && (await this.#open(file).repair(log))) this.#options.damage.noteRepaired(file)
    })
  }

  #keep(log: ChangeLog): void {
    const key = logKey(log.id)
    if (!this.#logs.has(key)) this.#options.damage.watch(this.#fileOf(key), () => this.#verify(key))
    this.#memoryBytes += memoryOfLog(log) - memoryOfLog(this.get(log.id))
    this.#logs.set(key, log)
    if (accountOfKeyLog(log.id) !== undefined) this.#ofKeys.add(logKey(log.id))
  }

  #with(log: ChangeLog, changes: readonly SignedChange[]): Promise<ChangeLog> {
    return runInSlices(log.add(changes, signerOfText, this.#options.date(), this.rights.ownersOf(log.id)))
  }

  /** Leaves out what may no longer be signed. A client also passes on old changes, which other edges will send. */
  async #withPermitted(log: ChangeLog, changes: readonly SignedChange[]): Promise<ChangeLog> {
    const all = await this.#with(log, changes)
    const refused = new Set(
      all.since(log).added.flatMap(one => (this.rights.refusalOf(all, one, log) === undefined ? [] : one.id)),
    )
    return refused.size === 0
      ? all
      : this.#withPermitted(
          log,
          changes.filter(one => !refused.has(idOfSigned(one))),
        )
  }

  #add(
    claimant: Claimant,
    changes: readonly SignedChange[],
    extend: (log: ChangeLog) => Promise<ChangeLog>,
    proposed?: SignedChange,
  ): Promise<ChangeLog> {
    return this.#mutex(logKey(claimant), async () => {
      this.requireKept(claimant)
      const before = this.get(claimant)
      using _ = await this.#reserveMemory(before, changes)
      let after = await extend(before)
      const isHeldElsewhere = after !== before
      const change = proposed && (await runInSlices(readChangeInSteps(proposed)))
      if (change !== undefined && !after.has(change.id)) {
        await requireAcceptable(after, change)
        const refusal = this.rights.refusalOf(after, change)
        if (refusal !== undefined) throw denied(claimant.domain, refusal)
        after = await runInSlices(
          after.addRead([change], signerOfText, this.#options.date(), this.rights.ownersOf(after.id)),
        )
      }
      if (after !== before) await this.#store(before, after, isHeldElsewhere)
      return after
    })
  }

  /** Another edge may send a log that is too large even to be parsed. Faults: store/full, and those of `add`. */
  async #reserveMemory(log: ChangeLog, changes: readonly SignedChange[]): Promise<Disposable> {
    const fresh = changes.filter(one => !log.has(idOfSigned(one)))
    const bytes = memoryOfChanges(fresh)
    // The changes may supersede all that the log has.
    const used = (): number => this.#memoryBytes + this.#reservedBytes - memoryOfLog(log)
    if (bytes > 0 && !this.#fitsAfterEviction(() => used() + bytes <= this.memoryMax)) {
      // Only a valid change shows that the domain has records which this edge lacks.
      if ((await this.#with(log, fresh.slice(0, 1))) !== log) {
        this.#unstored.add(this.#fileOf(logKey(log.id)))
        for (const subscriber of this.#subscribers) subscriber(log.id)
      }
      throw noMemoryFor(log.id.domain)
    }
    this.#reservedBytes += bytes
    return { [Symbol.dispose]: () => void (this.#reservedBytes -= bytes) }
  }

  /** A refused proposal is held nowhere, so the domain keeps the zone that it has. */
  async #store(before: ChangeLog, after: ChangeLog, isHeldElsewhere: boolean): Promise<void> {
    const file = this.#fileOf(logKey(after.id))
    try {
      this.#makeRoom(before, after)
      await this.#open(file).write(before, after)
      this.#keep(after)
      this.#unstored.delete(file)
      this.#options.meter.count('domains.changes')
    } catch (error) {
      if (isFault(error) && isHeldElsewhere) this.#unstored.add(file)
      throw error
    } finally {
      for (const subscriber of this.#subscribers) subscriber(after.id)
    }
  }

  #makeRoom(before: ChangeLog, after: ChangeLog): void {
    const { settings } = this.#options
    const standingOf = (id: Claimant) => this.#standingOf(id)
    const { domain } = after.id
    this.#requireMemory(before, after)
    if (after.bytes <= before.bytes) return
    const { added } = after.since(before)
    const isByOwner = added.some(({ by }) => by === 'owner')
    const keyShare = added.some(({ compaction }) => compaction) ? keyShares.compaction : keyShares.change
    const bytesMax = accountOfKeyLog(after.id)
      ? assuredBytes
      : settings['zones.bytesMax'] * (isByOwner ? 1 : keyShare)
    if (after.bytes > bytesMax) {
      throw new Fault('bytes/too-large', `the changes of ${domain} would have more than ${bytesMax} bytes`, {
        hint: 'Remove records, delegate a part of the zone, or ask the operators of the edges to raise zones.bytesMax.',
      })
    }
    const isServed = standingOf(after.id) !== 'claimed'
    // In an open network, one owner could fill the memory of all others by replacing records.
    const isExempt = this.#options.isPrivateNetwork && !after.hasMoreRecordsThan(before)
    if (isServed && (after.bytes <= assuredBytes || isExempt)) return
    const totalMax = settings['zones.totalBytesMax']
    const fits = (): boolean => {
      const others = this.all().filter(log => log !== before)
      const unserved = isServed
        ? []
        : [after, ...others.filter(({ id }) => (standingOf(id) ?? 'claimed') === 'claimed')]
      return bytesOf(others) + after.bytes <= totalMax && bytesOf(unserved) <= totalMax / 2
    }
    if (this.#fitsAfterEviction(fits)) return
    this.#options.meter.count('zones.full')
    throw new Fault('store/full', `this edge has no room for the records of ${domain}`, {
      hint: 'Its operator can raise zones.totalBytesMax. A confirmed domain gets room first.',
    })
  }

  #requireMemory(before: ChangeLog, after: ChangeLog): void {
    const growth = memoryOfLog(after) - memoryOfLog(before)
    const ofServed = after.hasMoreRecordsThan(before) ? growthShare : 1
    const share = this.#standingOf(after.id) === 'claimed' ? 1 / 2 : ofServed
    const fits = (): boolean => this.#memoryBytes + growth <= share * this.memoryMax
    if (growth > 0 && !this.#fitsAfterEviction(fits)) throw noMemoryFor(after.id.domain)
  }

  /** Removes the logs of ended claims if their room is needed. */
  #fitsAfterEviction(fits: () => boolean): boolean {
    if (fits()) return true
    for (const log of this.all().filter(({ id }) => !this.isKept(id))) {
      const key = logKey(log.id)
      this.#memoryBytes -= memoryOfLog(log)
      this.#logs.delete(key)
      this.#ofKeys.delete(key)
      this.#files.delete(this.#fileOf(key))
      // A file that stays is read at the next start, and removed again when its room is needed.
      unlessFault(() => this.#options.damage.remove(this.#fileOf(key)))
    }
    return fits()
  }

  /** A domain may be too long for the name of a file. */
  #fileOf(key: string): string {
    return join(this.#options.folder, 'domains', `${hash('sha256', key).slice(0, 32)}.json`)
  }

  #open(file: string): LogFile {
    return this.#files.getOrInsertComputed(file, () => new LogFile(file))
  }

  async #restore(file: string): Promise<void> {
    const { damage, network } = this.#options
    try {
      const log = await this.#open(file).readWithin(network, this.memoryMax - this.#memoryBytes)
      if (log === undefined) {
        this.#unloaded.add(file)
        const domain = await domainOfLogFile(file)
        return this.#options.log.error({ domain }, 'the records of a domain do not fit into the memory')
      }
      this.#keep(log)
      if (log.changes.length > 0) damage.resolve(file)
    } catch (error) {
      if (!isFault(error)) throw error
      const what = `records of ${(await domainOfLogFile(file)) ?? 'a domain'}: ${error.message}`
      // A file with a wrong owner or mode is intact, and the next start tries it again.
      if (error.code === 'config/unreadable' && errorCodeOf(error) !== 'EIO') damage.mark(file, what)
      else await damage.setAside(file, what)
    }
  }
}

function denied(domain: string, refusal: string): Fault {
  return new Fault('access/denied', refusal, {
    meaning: 'Nothing was changed.',
    hint: `\`inxt domain show ${domain}\` says whose it is, and \`inxt key dns list\` which keys are valid.`,
  })
}

async function requireAcceptable(log: ChangeLog, change: Change): Promise<void> {
  const refusal = log.refusalOf(change)
  if (refusal !== undefined) throw keyRefused(refusal, log.id.domain)
  const conflict = await runInSlices(log.conflictOf(change))
  if (conflict !== undefined)
    throw new Fault('dns/conflict', `${conflict} of ${log.id.domain} was changed at the same time`)
}
