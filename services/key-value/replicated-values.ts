// What edges store on behalf of sites, such as secrets and cached responses, where availability counts more than order.
// A site's own keys are here only if release 0.2.0 stored them, until its store takes them over. No edge can convert
// them alone, because the newest version of a key may be at any replica.
//
// Every site has a few replicas, chosen by rendezvous hashing. A value is written to all of them and read from the
// nearest that answers, so a dead edge costs one deadline once, and no value. The highest version of a key wins,
// and a write goes above the versions that the replicas have, whatever the clocks said. If none answers, this edge
// takes their place until they have returned or have been replaced, except for the keys of private code.

import { boundedCache } from '../../base/cache-bound.ts'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import { type Answer, answerFrom, type KeyedValue, type Question } from './edge-messages.ts'
import { FormerReplicas, type FormerReplicasOptions, type IncompleteSite } from './former-edges.ts'
import { HotCopies } from './hot-copies.ts'
import { isSpaceOf, sharedNameOf } from './value-spaces.ts'
import {
  type Change,
  type ListedKey,
  type NextValue,
  type StoredValue,
  type ValueStore,
  valueId,
} from './value-store.ts'

export interface ReplicatedValuesOptions {
  readonly store: ValueStore
  readonly self: string
  /** Returns the edges that serve a site. They may change at any time. */
  readonly edgesOf: (site: string) => readonly string[]
  /**
   * Returns false for an edge that has withdrawn from storing a site's values. It still uses them through the replicas.
   */
  readonly stores?: (edge: string, site: string) => boolean
  /** Returns further edges that may have values, while this one does not know yet which are alive. */
  readonly unseenOf?: (site: string) => readonly string[]
  /** With a wrong clock, this edge would write versions that are out of order, so it refuses every request. */
  readonly isClockRight?: () => boolean
  /** Whether values belong to a former owner. They are not copied. */
  readonly isFormer?: (site: string) => boolean
  /** Throws Fault net/unreachable if damage has cost this edge values of the site. */
  readonly requireIntact?: (site: string) => void
  /** Returns undefined if the round trip is unknown. */
  readonly rttMs?: (edge: string) => number | undefined
  /** Called when a replica may have missed a value of this edge: `copyToNewReplicas` gives it to that replica. */
  readonly onReplaced?: () => void
  /** Stores `incompleteSites` across a restart. */
  readonly formerReplicas?: Pick<FormerReplicasOptions, 'restored' | 'onChange' | 'clockHistory'>
  /** Faults: net/unreachable, store/full. */
  readonly ask: (edge: string, question: Question) => Promise<Answer>
  /** Returns the system time, which is the same on all edges within seconds. */
  readonly now: () => number
}

export type ValueOptions = Pick<StoredValue, 'metadata' | 'expiresAt'>

type Reading = Promise<StoredValue | undefined>

interface Copies {
  readonly copies: readonly (StoredValue | undefined)[]
  /** Holds the copies that a write would replace. */
  readonly atReplicas: readonly (StoredValue | undefined)[]
  readonly isBehind: boolean
  readonly answered: readonly string[]
}

interface KeyPage {
  readonly keys: readonly ListedKey[]
  /** Key after which the next page begins; undefined on the last page. */
  readonly next: string | undefined
}

export const replicasMax = 3
const replicasMs = 1000
const sitesMax = 10_000
/** Retry limit. An attempt fails only if a concurrent change succeeded. */
const attemptsMax = 100
/** How long an unresponsive edge is queried last. */
const silentMs = 10_000
/** Longer than any edge is likely to miss a deletion. */
const deletionMs = 7 * 86_400_000
/** Keys compared per batch when the replicas change. */
const copiedMax = 500

export class ReplicatedValues {
  /** Counts how often edges have appeared. What was read before may lack their values. */
  returns = 0
  readonly #options: ReplicatedValuesOptions
  readonly #store: ValueStore
  readonly #former: FormerReplicas
  readonly #copies: HotCopies
  /** Concurrent reads of a key share one question to another edge. */
  readonly #reads = { nearest: new Map<string, Reading>(), any: new Map<string, Reading>() }
  readonly #inTurn = createKeyedMutex()
  readonly #silentUntil = new Map<string, number>()
  /** Replicas that have received all of a site's values from this edge. */
  readonly #copiedTo = new Map<string, Set<string>>()
  readonly #replicas = boundedCache<
    string,
    { readonly replicas: readonly string[]; readonly untilAt: number }
  >(sitesMax)
  /** Holds the site and the replica of each running copy. */
  readonly #copying = new Set<string>()
  #lastVersion = 0

  constructor(options: ReplicatedValuesOptions) {
    this.#options = options
    this.#store = options.store
    this.#former = new FormerReplicas({
      ...options.formerReplicas,
      store: this.#store,
      now: options.now,
      isSilent: edge => this.#isSilent(edge),
      ask: (edge, question) => this.#ask(edge, question),
    })
    this.#copies = new HotCopies(options.now)
  }

  /** Answers another edge from the values of this one. Faults store/full, net/unreachable. */
  async answer(question: Question): Promise<Answer> {
    this.#options.requireIntact?.(question.site)
    if (this.#former.has(question.site)) await this.#former.prepare(question)
    const answer = await answerFrom(this.#store, question)
    // The sender may keep no copy for the replicas that it did not reach.
    if (storesCodeKey(question)) this.#copyAgain(question.site)
    return answer
  }

  /**
   * Undefined also if no edge with the value answers. What this edge often reads from others may be a second old. Fault
   * net/unreachable if this edge does not serve the site. With `nearest`, only the first replica that answers is asked.
   */
  async get(site: string, key: string, reach: 'nearest' | 'any' = 'any'): Promise<StoredValue | undefined> {
    this.#requireClock()
    const id = valueId(site, key)
    const known = this.rankOf(site) < 0 ? this.#copies.get(id) : undefined
    if (known !== undefined) return known.value && known
    const reads = this.#reads[reach]
    let reading = reads.get(id)
    if (reading === undefined) {
      reading = this.#read(site, key, reach).finally(() => {
        if (reads.get(id) === reading) reads.delete(id)
      })
      reads.set(id, reading)
    }
    const found = await reading
    return found?.value && found
  }

  /** Undefined only if every replica says that it lacks the value. Fault net/unreachable. */
  async getOrConfirmAbsent(site: string, key: string): Promise<StoredValue | undefined> {
    const found = await this.#read(site, key, 'all')
    return found?.value && found
  }

  /**
   * Returns what this edge and each reachable replica have. `isBehind` says that an edge has a higher version, but does
   * not give it to this one yet. Edges that were silent are asked only to reach `countMin`.
   * Fault net/unreachable if none answers.
   */
  async copiesOf(site: string, key: string, countMin = 1): Promise<Copies> {
    const { self } = this.#options
    const replicas = this.#rankedReplicasOf(site)
    const others = this.sourcesOf(site)
    const awake = others.filter(edge => !this.#isSilent(edge))
    const copies: (StoredValue | undefined)[] = []
    const atReplicas: (StoredValue | undefined)[] = []
    const answered: string[] = []
    let withheld = 0
    const read = async (edge: string): Promise<void> => {
      try {
        const { value } = await this.#ask(edge, { kind: 'get', site, key })
        answered.push(edge)
        if (replicas.includes(edge)) atReplicas.push(value)
        if (value !== undefined || replicas.includes(edge)) copies.push(value)
      } catch (error) {
        if (!isFault(error)) throw error
        if (!isFault(error.cause, 'access/denied')) return
        const range = { prefix: key, after: '', countMax: 1 }
        const listed = await this.#ask(edge, { kind: 'list', site, range }).catch(withoutFault)
        withheld = Math.max(withheld, listed?.keys?.[0]?.version ?? 0)
      }
    }
    await Promise.all((this.#isOwn(site) ? [self, ...awake] : awake).map(read))
    if (copies.length < countMin) await Promise.all(others.filter(edge => !awake.includes(edge)).map(read))
    const isBehind = withheld > Math.max(0, ...copies.map(copy => copy?.version ?? 0))
    if (copies.length === 0) this.#options.requireIntact?.(site)
    if (copies.length === 0 && !isBehind && !this.#isOwn(site)) throw noReplica(site)
    return { copies, atReplicas, isBehind, answered }
  }

  /** Returns the other edges whose values `copiesOf` considers. */
  sourcesOf(site: string): string[] {
    const { self, unseenOf } = this.#options
    const edges = new Set([...this.#rankedReplicasOf(site), ...(unseenOf?.(site) ?? [])])
    return [...edges].filter(edge => edge !== self)
  }

  /** An edge that returns may have been restored, so it is compared with this one again. */
  edgeReturned(edge: string): void {
    this.returns++
    this.#replicas.clear()
    this.#silentUntil.delete(edge)
    for (const copied of this.#copiedTo.values()) copied.delete(edge)
  }

  /** The result may be a deletion. */
  async #read(site: string, key: string, reach: 'nearest' | 'any' | 'all' = 'any'): Reading {
    this.#requireClock()
    let isAnswered = false
    let fault: unknown
    for (const replica of this.#replicasOf(site)) {
      try {
        const { value } = await this.#ask(replica, { kind: 'get', site, key })
        isAnswered = true
        if (value === undefined && reach === 'nearest') break
        // A replica that is new may lack the value.
        if (value === undefined) continue
        if (replica !== this.#options.self) this.#copies.note(valueId(site, key), value)
        return value
      } catch (error) {
        if (!isFault(error)) throw error
        fault = error
      }
    }
    if (reach === 'all' && fault !== undefined) throw fault
    if (isAnswered) return undefined
    this.#options.requireIntact?.(site)
    if (!this.#isOwn(site)) throw fault ?? noReplica(site)
    return this.rankOf(site) < 0 ? this.#store.get(site, key) : undefined
  }

  /** Returns when every replica that answers has the value. Faults: net/unreachable, store/full. */
  async put(site: string, key: string, value: Uint8Array, options: ValueOptions): Promise<void> {
    await this.#replace(site, key, { value, ...options })
  }

  async delete(site: string, key: string): Promise<void> {
    const expiresAt = this.#options.now() + deletionMs
    await this.#replace(site, key, { value: undefined, metadata: undefined, expiresAt })
  }

  async #replace(site: string, key: string, value: NextValue): Promise<void> {
    const kept = await this.#write(site, [[key, { ...value, version: this.#nextVersion() }]])
    // Only a concurrent write can supersede this second one.
    if (kept > 0) await this.#write(site, [[key, { ...value, version: kept + 1 }]])
  }

  /**
   * Replaces a value by what `next` makes of it, as one step: the site's first replica compares versions, so that no
   * change of another edge is lost. `next` returns undefined to change nothing, and may be called several times.
   * Faults: net/unreachable, store/full.
   */
  change(site: string, key: string, next: Change): Promise<void> {
    return this.#inTurn(valueId(site, key), () => this.#change(site, key, next))
  }

  async #change(site: string, key: string, next: Change): Promise<void> {
    let current = await this.#read(site, key)
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const wanted = next(current?.value === undefined ? undefined : current)
      if (wanted === undefined) return
      const version = Math.max(this.#nextVersion(), (current?.version ?? 0) + 1)
      const deleted = wanted.value === undefined && { expiresAt: this.#options.now() + deletionMs }
      const value: KeyedValue = [key, { ...wanted, ...deleted, version }]
      const expected = current?.version ?? 0
      const { replica, answer } = await this.#askFirst(site, { kind: 'swap', site, expected, value })
      if (answer.isSwapped) return void (await this.#write(site, [value], replica))
      const isAhead = current !== undefined && (answer.value?.version ?? 0) < current.version
      // A replica that is new, or was down, lacks the latest changes.
      if (isAhead && !this.#isOver(current!)) await this.#write(site, [[key, current!]])
      else current = answer.value
    }
    throw new Fault('net/unreachable', `too many edges change ${key} at once`)
  }

  /** Returns this edge's rank among a site's replicas, or -1 if it is not one. */
  rankOf(site: string): number {
    return this.#rankedReplicasOf(site).indexOf(this.#options.self)
  }

  /** Whether any live edge may store the values. None may after a sale, until the buyer has chosen edges. */
  hasEdges(site: string): boolean {
    return this.#options.edgesOf(site).length > 0
  }

  /** Leaves deleted keys out. Fault net/unreachable. */
  async list(site: string, range: { prefix: string; after: string; countMax: number }): Promise<KeyPage> {
    this.#requireClock()
    const answers = await this.#askAll(site, { kind: 'list', site, range })
    const newest = new Map<string, ListedKey>()
    /** Key beyond which an edge may have keys that it did not list. */
    let end: Buffer | undefined
    for (const { keys = [] } of answers) {
      for (const one of keys) if ((newest.get(one.key)?.version ?? -1) < one.version) newest.set(one.key, one)
      const last = keys.length < range.countMax ? undefined : Buffer.from(keys.at(-1)!.key)
      if (last !== undefined && (end === undefined || Buffer.compare(last, end) < 0)) end = last
    }
    const sorted = [...newest.values()]
      .map(one => ({ one, bytes: Buffer.from(one.key) }))
      .filter(({ bytes }) => end === undefined || Buffer.compare(bytes, end) <= 0)
      .sort((a, b) => Buffer.compare(a.bytes, b.bytes))
      .map(({ one }) => one)
    const page = sorted.slice(0, range.countMax)
    const isLast = end === undefined && page.length === sorted.length
    return { keys: page.filter(({ isDeleted }) => !isDeleted), next: isLast ? undefined : page.at(-1)?.key }
  }

  /** Yields the newest version of each key that any replica has. Fault net/unreachable. */
  async *all(site: string): AsyncGenerator<KeyedValue> {
    for (let after: string | undefined = ''; after !== undefined;) {
      const page: KeyPage = await this.list(site, { prefix: '', after, countMax: copiedMax })
      for (const { key, version, expiresAt } of page.keys) {
        let newest = await this.#store.get(site, key)
        if (newest === undefined || newest.version < version)
          for (const { value } of await this.#askAll(site, { kind: 'get', site, key }))
            if (value !== undefined && value.version >= version) newest = value
        if (newest !== undefined && newest.version >= version) yield [key, newest]
        else if (expiresAt === undefined) throw new Fault('net/unreachable', 'a replica stopped answering')
      }
      after = page.next
    }
  }

  /**
   * The owner of a site admitted `edges` until now. If none of them that stored the values is admitted any more, and
   * this edge is a new replica, `copyToNewReplicas` gets them from there.
   */
  admissionChanged(site: string, edges: readonly string[]): void {
    this.#replicas.delete(site)
    const former = rendezvous(sharedNameOf(site), edges, replicasMax)
    const admitted = this.#options.edgesOf(site)
    if (this.rankOf(site) >= 0 && !former.some(replica => admitted.includes(replica)))
      this.#former.add(site, former)
  }

  /** Returns the sites whose former edges may have values that this edge lacks. */
  incompleteSites(): IncompleteSite[] {
    return this.#former.incomplete()
  }

  /** Whether another replica has received all that this edge stores of a site. */
  isShared(site: string): boolean {
    return [...(this.#copiedTo.get(site) ?? [])].some(replica => !this.#copying.has(valueId(site, replica)))
  }

  /** Gives new replicas what this edge stores. Returns whether all of them have it. */
  async copyToNewReplicas(): Promise<boolean> {
    const { self } = this.#options
    let isComplete = await this.#former.copy()
    for (const site of this.#store.sites()) {
      if (this.#options.isFormer?.(site)) continue
      const replicas = this.#replicasOf(site)
      // Its edges are not known yet.
      if (replicas.length === 0) isComplete = false
      const copied = this.#copiedTo.getOrInsert(site, new Set())
      for (const replica of replicas.filter(replica => replica !== self && !copied.has(replica))) {
        // The mark comes first, so that a write that fails during the copy can remove it.
        copied.add(replica)
        this.#copying.add(valueId(site, replica))
        if (await this.#copyTo(replica, site).finally(() => this.#copying.delete(valueId(site, replica))))
          continue
        copied.delete(replica)
        isComplete = false
      }
    }
    return isComplete
  }

  /** Takes what the other replicas have, after damage. Returns false if none of them could give all its values. */
  async copyFromReplicas(site: string): Promise<boolean> {
    const others = this.#rankedReplicasOf(site).filter(replica => replica !== this.#options.self)
    if (others.length === replicasMax) return true
    const copyFrom = async (replica: string): Promise<true> => {
      for (let after: string | undefined = ''; after !== undefined;) {
        const range = { prefix: '', after, countMax: copiedMax }
        const { keys = [] }: Answer = await this.#ask(replica, { kind: 'list', site, range })
        for (const { key } of keys) {
          const { value } = await this.#ask(replica, { kind: 'get', site, key })
          if (value !== undefined) await this.#store.put(site, key, value)
        }
        after = keys.length < copiedMax ? undefined : keys.at(-1)!.key
      }
      return true
    }
    return (await Promise.all(others.map(replica => copyFrom(replica).catch(withoutFault)))).includes(true)
  }

  async #copyTo(replica: string, site: string): Promise<boolean> {
    const store = this.#store
    try {
      for (let after: string | undefined = ''; after !== undefined;) {
        const keys = await store.list(site, { prefix: '', after, countMax: copiedMax })
        const range = { prefix: '', after, countMax: 2 * copiedMax }
        const { keys: theirs = [] } = await this.#ask(replica, { kind: 'list', site, range })
        const versions = new Map(theirs.map(({ key, version }) => [key, version]))
        for (const { key, version } of keys) {
          // Replicas merge secrets, so a copy with a lower version may have something new.
          const isLacking = isSpaceOf('secrets', site) || (versions.get(key) ?? -1) < version
          const value = isLacking ? await store.get(site, key) : undefined
          if (value !== undefined) await this.#ask(replica, { kind: 'put', site, values: [[key, value]] })
        }
        after = keys.length < copiedMax ? undefined : keys.at(-1)?.key
      }
      return true
    } catch (error) {
      if (isFault(error)) return false
      throw error
    }
  }

  /** `except` has the values already. Returns the highest version that a replica kept instead, or 0. */
  async #write(site: string, values: readonly KeyedValue[], except?: string): Promise<number> {
    const forget = (): void => {
      for (const [key] of values) {
        this.#copies.delete(valueId(site, key))
        for (const reads of Object.values(this.#reads)) reads.delete(valueId(site, key))
      }
    }
    forget()
    const answers = await this.#askAll(site, { kind: 'put', site, values }, except)
    forget()
    return Math.max(0, ...answers.map(({ kept }) => kept ?? 0))
  }

  /** Asks the first replica that answers. The order is the same on all edges that reach the same replicas. */
  async #askFirst(site: string, question: Question): Promise<{ replica: string; answer: Answer }> {
    let fault: unknown
    const ranked = this.#rankedReplicasOf(site)
    const isSilent = (replica: string): number => Number(this.#isSilent(replica))
    const order = this.#silentUntil.size === 0 ? ranked : ranked.toSorted((a, b) => isSilent(a) - isSilent(b))
    for (const replica of order) {
      try {
        return { replica, answer: await this.#ask(replica, question) }
      } catch (error) {
        if (!isFault(error, 'net/unreachable')) throw error
        fault = error
      }
    }
    return { replica: this.#options.self, answer: await this.#replaceReplicas(site, question, fault) }
  }

  /** Returns the answers of all replicas that answer. If none does, it throws the fault of one. */
  async #askAll(site: string, question: Question, except?: string): Promise<Answer[]> {
    const replicas = this.#replicasOf(site).filter(replica => replica !== except)
    if (replicas.length === 0 && except !== undefined) return []
    // Silent replicas are asked too, as they may have come back, but nobody waits for them again.
    const silent = replicas
      .filter(replica => this.#isSilent(replica))
      .map(replica => this.#ask(replica, question))
    const awake = replicas
      .filter(replica => !this.#isSilent(replica))
      .map(replica => this.#ask(replica, question))
    const late = Promise.allSettled(silent)
    let outcomes = await Promise.allSettled(awake)
    if (except === undefined && !outcomes.some(({ status }) => status === 'fulfilled'))
      outcomes = [...outcomes, ...(await late)]
    const answers = outcomes.flatMap(one => (one.status === 'fulfilled' ? [one.value] : []))
    const errors = outcomes.flatMap(one => (one.status === 'rejected' ? [one.reason] : []))
    const bug = errors.find(error => !isFault(error) || error.code === 'store/full')
    if (bug !== undefined) throw bug
    if (answers.length > 0 || except !== undefined) return answers
    return [await this.#replaceReplicas(site, question, errors[0])]
  }

  /** Answers from the store of this edge because no replica answers. Throws `fault` if it cannot take their place. */
  async #replaceReplicas(site: string, question: Question, fault: unknown): Promise<Answer> {
    // A version goes live as soon as its key is confirmed, and edges look for that key only at the replicas.
    if (storesCodeKey(question) || !this.#isOwn(site) || this.rankOf(site) >= 0)
      throw fault ?? noReplica(site)
    const answer = await answerFrom(this.#store, question)
    if (question.kind === 'put' || question.kind === 'swap') this.#copyAgain(site)
    return answer
  }

  #copyAgain(site: string): void {
    this.#copiedTo.delete(site)
    this.#options.onReplaced?.()
  }

  /** Whether this edge serves the site, and so may store its values. */
  #isOwn(site: string): boolean {
    return this.#options.edgesOf(site).includes(this.#options.self)
  }

  async #ask(replica: string, question: Question): Promise<Answer> {
    const { self, ask, now } = this.#options
    if (replica === self) return this.answer(question)
    try {
      const answer = await ask(replica, question)
      this.#silentUntil.delete(replica)
      return answer
    } catch (error) {
      if (!isFault(error, 'net/unreachable')) throw error
      this.#silentUntil.set(replica, now() + silentMs)
      const { kind, site } = question
      if (kind === 'put' && (this.#copiedTo.get(site)?.delete(replica) ?? this.rankOf(site) >= 0))
        this.#options.onReplaced?.()
      throw error
    }
  }

  /** Orders the replicas: this one (no round trip), then by distance, with unresponsive ones last. */
  #replicasOf(site: string): string[] {
    const { self, rttMs } = this.#options
    const silentRank = 1e9
    const rank = (replica: string): number => {
      if (replica === self) return -1
      const distance = rttMs?.(replica) ?? 0
      return this.#isSilent(replica) ? silentRank + distance : distance
    }
    return this.#rankedReplicasOf(site).toSorted((a, b) => rank(a) - rank(b))
  }

  #isSilent(replica: string): boolean {
    return this.#isAhead(this.#silentUntil.get(replica) ?? 0, silentMs)
  }

  /** Whether a deadline that was set `spanMs` ahead is still to come. It is over if the clock was set back since. */
  #isAhead(untilAt: number, spanMs: number): boolean {
    const leftMs = untilAt - this.#options.now()
    return leftMs > 0 && leftMs <= spanMs
  }

  #requireClock(): void {
    if (this.#options.isClockRight?.() === false)
      throw new Fault('net/unreachable', 'the clock of this edge is wrong; use another edge')
  }

  #isOver({ expiresAt }: StoredValue): boolean {
    return expiresAt !== undefined && expiresAt <= this.#options.now()
  }

  /** All edges agree on this order. It is computed once a second, because it takes a hash for each edge. */
  #rankedReplicasOf(site: string): readonly string[] {
    const { edgesOf, stores, now } = this.#options
    const known = this.#replicas.get(site)
    if (known !== undefined && this.#isAhead(known.untilAt, replicasMs)) return known.replicas
    const edges = edgesOf(site)
    const storing = edges.filter(edge => stores?.(edge, site) ?? true)
    const replicas = rendezvous(sharedNameOf(site), storing.length > 0 ? storing : edges, replicasMax)
    // An edge that is no longer a replica misses all further writes.
    const copied = this.#copiedTo.get(site)
    for (const edge of copied ?? []) if (!replicas.includes(edge)) copied!.delete(edge)
    this.#replicas.set(site, { replicas, untilAt: now() + replicasMs })
    return replicas
  }

  /** A version counts microseconds, so that two writes of one edge never have the same one. */
  #nextVersion(): number {
    this.#requireClock()
    this.#lastVersion = Math.max(this.#lastVersion + 1, Math.floor(1000 * this.#options.now()))
    return this.#lastVersion
  }
}

const storesCodeKey = ({ kind, site }: Question): boolean => kind === 'put' && isSpaceOf('code-keys', site)

const noReplica = (site: string): Fault =>
  new Fault('net/unreachable', `no edge stores the values of ${site}`)
