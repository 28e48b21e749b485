// The zone of a domain as the edges have it: reads its changes, and sends new ones.
//
// The changes come from several edges and are verified here, so one edge can neither invent nor hide a change. A new
// change goes to one edge first, the same for all clients, which refuses it if another change came in between. The
// edit is then repeated on the new state.
//
// A change needs two edges, so that it outlives one disk. It is refused while a silent edge may have changes that all
// others have lost, because it would not replace those.
//
// With the option `part`, the log is an excerpt for as long as that is enough, and else the whole log.

import { isEdgeFailure } from '../../base/api/response.ts'
import type { ResponseOf } from '../../base/api/route.ts'
import { sizeText } from '../../base/bytes.ts'
import { within } from '../../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { delay, realClock } from '../../base/io/clock.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { poll, retry } from '../../base/io/poll.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { zoneSettings } from '../../config/zone-settings.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { type Change, type LogId, readChange, stampOf } from '../../resolver/changes/change.ts'
import type { Author } from '../../resolver/changes/change-key.ts'
import { ChangeLog, type IsOwner } from '../../resolver/changes/change-log.ts'
import { isLogLong, isZoneSmall } from '../../resolver/changes/compaction.ts'
import { Draft } from '../../resolver/changes/draft.ts'
import { isProved, logOfExcerpt, logOfProof } from '../../resolver/changes/excerpt.ts'
import { readPages } from '../../resolver/changes/read-pages.ts'
import type { SignedChange } from '../../resolver/changes/signed-change.ts'
import { domainApi } from '../../services/domains/api/domains.ts'
import type { OnProgress } from '../operations/progress.ts'
import { outdatedPartnerWarning } from '../partners/outdated-partner.ts'
import { copiesNeeded } from '../publish/store-copies.ts'
import { graceMs, timeoutMs, withGrace } from './ask-with-grace.ts'
import { awaitCertificates } from './await-certificates.ts'
import { readExcerpts, readProof, type ZonePart } from './read-excerpt.ts'

export interface ChangeResult {
  /** Undefined if nothing had to change. For a multi-part change, the last part with all writes. */
  readonly change: Change | undefined
  /** Edges that stored the change. */
  readonly confirmed: readonly string[]
  /** Edges that did not confirm. An edge that was down fetches the change when it is back. */
  readonly unconfirmed: readonly string[]
  readonly warnings?: readonly string[]
}

export type Edit = (draft: Draft) => void | Promise<void>

export interface ZoneOptions {
  /** Time allowed for edges to see a new claim. */
  readonly claimMs?: number
  /** With 1, any edge that answers is enough for a change. */
  readonly copies?: number | undefined
  /** The owners that the caller knows already. */
  readonly isOwner?: IsOwner | undefined
  /** Called when a change has an unknown signer. If omitted, only the claimant counts. */
  readonly readOwners?: () => Promise<IsOwner>
  /** Limits `log` to what one change needs. */
  readonly part?: ZonePart | undefined
  readonly onProgress?: OnProgress | undefined
  /** Lets one edge answer first, so that the others send only what it lacks. */
  readonly savesBytes?: boolean
}

/** What an edge says about itself with the changes of a domain. */
type EdgeState = Pick<ResponseOf<typeof domainApi.read>, 'unheard' | 'bytesMax' | 'room'>

/** A read of several pages. */
interface Download {
  readonly edge: EdgeEndpoint
  /** Ids of the changes that the edge reports having. */
  readonly ids: readonly string[]
  readonly pages: readonly (readonly SignedChange[])[]
  readonly done: Promise<unknown>
}

const readFromMax = 8
/** Maximum edges that the client sends a change to. They propagate it to the rest. */
const sentToMax = 32
/** An edge that stalls in the middle of a large log delays the others by this time. */
const headStartMs = 3000
/** With `savesBytes`, a silent edge delays the others by this time. */
const firstAnswerMs = 400
/** After this time, a slow edge counts as silent if another one has answered. */
const downloadMsMax = 120_000
const claimPauseMs = 500
const attemptsMax = 10
const logBytesMax = zoneSettings['zones.bytesMax'].max

export class RemoteZone {
  #log: ChangeLog
  #edges: readonly EdgeEndpoint[] = []
  #isOwner: IsOwner | undefined
  /** Change ids of each edge that answered the last read. */
  #held = new Map<EdgeEndpoint, readonly string[]>()
  /** Edges that missed the last read, and that no answering edge has heard from since its own start. */
  #unheard: readonly string[] = []
  /** In the last read, an edge did not know the claim. */
  #isClaimMissing = false
  /** The lowest limit of the edges that state one. */
  #bytesMax = Number.POSITIVE_INFINITY
  #room = Number.POSITIVE_INFINITY
  /** Whether all edges answered the last read. */
  #isInStep = false
  /** Undefined once the whole log is read. */
  #part: ZonePart | undefined
  /** Whether the author of `#part` has to compact the log, and so needs all of it. */
  #isCompactionDue = false
  readonly #options: ZoneOptions

  private constructor(id: LogId, edges: readonly EdgeEndpoint[], options: ZoneOptions) {
    this.#options = options
    this.#part = options.part
    this.#isOwner = options.isOwner
    this.#log = new ChangeLog(id)
    this.useEdges(edges)
  }

  /** Faults: name/invalid, net/unreachable, edge/failed. */
  static async open(
    id: LogId,
    edges: readonly EdgeEndpoint[],
    options: ZoneOptions = {},
  ): Promise<RemoteZone> {
    const zone = new RemoteZone(id, edges, options)
    await retry(
      { withinMs: options.claimMs ?? 0, pauseMs: claimPauseMs },
      () => zone.read(),
      error => isFault(error, 'name/invalid'),
    )
    return zone
  }

  get log(): ChangeLog {
    return this.#log
  }

  /** Edges that answered the last read. */
  get answering(): EdgeEndpoint[] {
    return this.#edges.filter(edge => this.#held.has(edge))
  }

  /** Sets the edges for the next read. */
  useEdges(edges: readonly EdgeEndpoint[]): void {
    const known = (edge: EdgeEndpoint): EdgeEndpoint =>
      this.#edges.find(one =>
        (['address', 'httpPort', 'peerKey'] as const).every(key => one[key] === edge[key]),
      ) ?? edge
    const byAddress = new Map(edges.map(edge => [edge.address, known(edge)]))
    const chosen = rendezvous(this.#log.id.domain, [...byAddress.keys()], sentToMax)
    this.#edges = chosen.map(address => byAddress.get(address)!)
    this.#held = new Map([...this.#held].filter(([edge]) => this.#edges.includes(edge)))
  }

  async read(): Promise<void> {
    if (this.#part === undefined || !(await this.#readPart(this.#part))) await this.#readAll()
  }

  /** Returns false if the excerpts of the edges cannot replace the whole log. */
  async #readPart(part: ZonePart): Promise<boolean> {
    const { id } = this.#log
    const found = await readExcerpts(id, this.#edges.slice(0, readFromMax), part)
    if (found === undefined) return false
    const { answers, failures } = found
    const [first] = answers.values()
    if (first === undefined) throw readFailure(failures)
    try {
      this.#log = logOfExcerpt(id, first.changes, first.count)
    } catch (error) {
      return withoutFault(error) ?? false
    }
    // The first change of a zone depends on more than its names.
    if (!this.#log.hasZone) return false
    this.#held = new Map([...answers.keys()].map(edge => [edge, this.#log.ids()]))
    this.#noteAnswers(answers, failures)
    const hasAll = part.by === 'owner' ? this.#hasAllAnswers() : this.#isInStep
    const due = [...answers.values()].map(({ compaction }) => compaction)
    this.#isCompactionDue = due.includes('due') || (hasAll && due.includes('due in step'))
    return true
  }

  async #readAll(): Promise<void> {
    if (this.#part !== undefined) this.#log = new ChangeLog(this.#log.id)
    this.#part = undefined
    this.#isCompactionDue = false
    const held = new Map<EdgeEndpoint, readonly string[]>()
    const answers = new Map<EdgeEndpoint, EdgeState>()
    const failures: Fault[] = []
    let owners: Promise<IsOwner> | undefined
    const readOwners = () => (owners ??= this.#options.readOwners?.())
    const downloads: Download[] = []
    const grace = async (signal: AbortSignal): Promise<void> => {
      await delay(graceMs, signal)
      if (downloads.length === 0) return
      // An edge that has missed a large import answers long before the others.
      await within(realClock, downloadMsMax, this.#whenNothingIsLacking(downloads, signal))
    }
    let first: Promise<unknown> | undefined
    await withGrace(this.#edges.slice(0, readFromMax), grace, async (edge, signal) => {
      if (first && this.#options.savesBytes) await within(realClock, firstAnswerMs, first)
      try {
        const reading = this.#readFrom(edge, signal, readOwners, downloads)
        first ??= Promise.allSettled([reading])
        const found = await reading
        held.set(edge, found.ids)
        answers.set(edge, found)
      } catch (error) {
        if (isFault(error)) failures.push(error)
        throw error
      }
    })
    if (held.size === 0) throw readFailure(failures)
    for (const download of downloads)
      if (!held.has(download.edge)) await this.#requireKnown(download, readOwners)
    this.#held = held
    this.#noteAnswers(answers, failures)
  }

  #noteAnswers(answers: ReadonlyMap<EdgeEndpoint, EdgeState>, failures: readonly Fault[]): void {
    const states = [...answers.values()]
    const limits = states.flatMap(({ bytesMax }) => bytesMax ?? [])
    const silent = this.#edges.length <= readFromMax ? this.#edges.filter(edge => !answers.has(edge)) : []
    this.#bytesMax = Math.min(...limits)
    this.#room = Math.min(...states.flatMap(({ room }) => room ?? []))
    this.#isInStep = limits.length === this.#edges.length
    this.#unheard = silent
      .map(({ address }) => address)
      .filter(address => states.every(({ unheard }) => unheard?.includes(address)))
    this.#isClaimMissing = failures.some(({ code }) => code === 'name/invalid')
  }

  /** Returns a draft with the edit, which may run twice. Its writes rely on no unverified data of other operators. */
  async draft(edit: Edit): Promise<Draft> {
    const [draft, part] = [new Draft(this.#log), this.#part]
    await edit(draft)
    if (part === undefined || (this.#part && (await this.#isConfirmed(part, draft)))) return draft
    await this.wholeLog()
    return this.draft(edit)
  }

  /** Reads what an excerpt lacks. An edit that calls it runs again. Faults as `open`. */
  async wholeLog(): Promise<ChangeLog> {
    if (this.#part !== undefined) await this.#readAll()
    return this.#log
  }

  /** A write repeats the records that stay, so an invented record in an excerpt would get the author's signature. */
  async #isConfirmed({ areEdgesOwn }: ZonePart, draft: Draft): Promise<boolean> {
    if (Object.keys(draft.extras).length > 0) return false
    const sets = draft.writes()
    if (sets.length === 0 || (areEdgesOwn && this.#held.size === this.#edges.length)) return true
    const { id } = this.#log
    try {
      const proof = await readProof(id, this.answering[0]!, sets)
      const proved = await this.#withOwners(
        () => this.#options.readOwners?.(),
        isOwner => logOfProof(id, proof, sets, { signerOf: signerOfText, date: Date.now(), isOwner }),
      )
      return isProved(this.#log, proved, sets)
    } catch (error) {
      return withoutFault(error) ?? false
    }
  }

  /**
   * Faults: those of `edit` and of `Draft.sign`, dns/conflict, dns/too-few-copies, publish/too-few-copies,
   * certificate/refused, and those of the edge that refused the change. A change of more than `changeBytesMax` is
   * sent in parts.
   */
  async change(author: Author, note: string, edit: Edit): Promise<ChangeResult> {
    const stored: Change[] = []
    try {
      return await this.#change(author, note, edit, stored)
    } catch (cause) {
      if (stored.length === 0 || !isFault(cause)) throw cause
      throw new Fault(cause.code, cause.message, {
        cause,
        meaning: `The change is made in parts, and is incomplete: the edges have stored ${stored.length} of them.`,
        hint: 'Try again to apply the rest.',
      })
    }
  }

  /** Throws Fault `bytes/too-large` if the edges have no room for the owner's change. */
  requireRoom(draft: Draft): void {
    this.#requireRoom(runToEnd(draft.bodies({ author: { by: 'owner' }, note: '', date: Date.now() })))
  }

  /** Adds the changes of an edge, and returns its last page. A read of several pages joins `downloads`. */
  async #readFrom(
    edge: EdgeEndpoint,
    signal: AbortSignal,
    readOwners: () => Promise<IsOwner> | undefined,
    downloads: Download[],
  ) {
    const pages: (readonly SignedChange[])[] = []
    const ask = async (from: number) => {
      const page = await this.#askPage(edge, from, signal)
      pages.push(page.changes)
      return page
    }
    const readAll = async (first?: Awaited<ReturnType<typeof ask>>) => {
      const found = await readPages(logBytesMax, async from => (from === 0 && first) || ask(from))
      await this.#add(found.changes, readOwners)
      return found
    }
    const first = await ask(0)
    if (first.next === undefined) return readAll(first)
    // The quickest edge sends a large log. The others then send what it lacks.
    const turn = within(realClock, headStartMs, Promise.allSettled(downloads.map(({ done }) => done)))
    const done = turn.then(() => readAll(first))
    downloads.push({ edge, ids: first.ids, pages, done })
    await done
    // A change with a low sequence may have reached the edge between two pages.
    return readAll()
  }

  #promisesMore({ ids }: Download): boolean {
    return !new Set(ids).isSubsetOf(new Set(this.#log.ids()))
  }

  /** Waits for the downloads that list unknown changes, and then `graceMs`. Repeats that if another has begun. */
  async #whenNothingIsLacking(downloads: readonly Download[], signal: AbortSignal): Promise<void> {
    const ended = new Set<Download>()
    const needed = (): Download[] => downloads.filter(one => !ended.has(one) && this.#promisesMore(one))
    do {
      while (needed().length > 0)
        ended.add(await Promise.race(needed().map(one => Promise.allSettled([one.done]).then(() => one))))
      await delay(graceMs, signal)
    } while (needed().length > 0)
  }

  /** Only signed changes prove that a broken download had more, so that a lying edge cannot stop every read. */
  async #requireKnown(download: Download, readOwners: () => Promise<IsOwner> | undefined): Promise<void> {
    if (!this.#promisesMore(download)) return
    const { edge, pages } = download
    const before = this.#log
    // This page begins with the first unknown change.
    const again = await this.#askPage(edge, 0).catch(withoutFault)
    for (const changes of [again?.changes ?? [], ...pages]) {
      await this.#add(changes, readOwners).catch(withoutFault)
      if (this.#log.digest === before.digest) continue
      this.#log = before
      const what = `${edge.address} did not answer with all records of ${before.id.domain}`
      throw new Fault('net/unreachable', what, {
        meaning: 'The other edges lack some of them, so the zone would be incomplete.',
        hint: 'Try again.',
        terminalHint: '`inxt status` shows whether that edge runs.',
      })
    }
  }

  #askPage(edge: EdgeEndpoint, from: number, signal?: AbortSignal) {
    const { domain, owner } = this.#log.id
    const body = { owner, known: this.#log.ids(), from }
    const call = { params: { domain }, body, timeoutMs, waitsIfLimited: true }
    return callEdge(edge, domainApi.read, { ...call, ...(signal && { signal }) })
  }

  /** Adds to `stored` each part that another one must follow. */
  async #change(author: Author, note: string, edit: Edit, stored: Change[]): Promise<ChangeResult> {
    const abandoned: string[] = []
    const warnings = new Set<string>()
    for (let attempt = 1; ; attempt++) {
      if (this.#obstacle() !== undefined) await this.#readUntilClaimIsKnown()
      if (attempt === 1 && this.#isCompactionDue) await this.#readAll()
      this.#requireEnoughEdges()
      if (attempt === 1) await this.#compact(author)
      const draft = await this.draft(edit)
      // The draft may have needed another read.
      this.#requireEnoughEdges()
      if (author.by === 'owner' && this.#isToCompact(draft)) draft.extras.isComplete = true
      const bodies = runToEnd(draft.bodies({ author, note, date: Date.now(), abandoned }))
      if (bodies.length === 0) return { change: undefined, confirmed: [], unconfirmed: [] }
      if (bodies.length > 1) this.#requireRoom(bodies)
      for (const body of bodies) {
        const change = readChange(await draft.signBody(body, author))
        for (const text of await this.#prepare(change)) warnings.add(text)
        const result = await this.#store(change).catch(error => {
          if (!isFault(error, 'dns/conflict') || attempt === attemptsMax) throw error
        })
        if (result === undefined) {
          abandoned.push(stampOf(change))
          break
        }
        for (const text of result.warnings ?? []) warnings.add(text)
        if (body === bodies.at(-1))
          return {
            ...result,
            ...(warnings.size > 0 && { warnings: [...warnings] }),
            change: { ...change, writes: [...stored, change].flatMap(({ writes }) => writes) },
          }
        stored.push(change)
      }
      await delay(Math.random() * 50 * attempt)
      await this.read()
    }
  }

  async #prepare(change: Change): Promise<string[]> {
    if (!this.#log.hasZone) return []
    // An edge that has missed a change would judge by old records.
    const lag = (edge: EdgeEndpoint): number => this.#log.beyond(this.#held.get(edge)!).length
    const edges = this.answering.sort((a, b) => lag(a) - lag(b))
    return awaitCertificates(this.#log.id, change, edges, this.#options.onProgress)
  }

  /** If edges refuse a compaction, the change after it may still fit, or fails with its own reason. */
  async #compact(author: Author): Promise<void> {
    if (this.#part !== undefined || this.#bytesMax === Number.POSITIVE_INFINITY) return
    const draft = new Draft(this.#log)
    const terms = { bytesMax: this.#bytesMax, isInStep: this.#isInStep }
    const body = runToEnd(draft.compactionBody(author, terms, Date.now()))
    if (body !== undefined)
      await this.#store(readChange(await draft.signBody(body, author))).catch(withoutFault)
  }

  async #store(change: Change): Promise<ChangeResult> {
    const result = await this.#spread(change, ...(await this.#propose(change)))
    if (result.confirmed.length >= this.#needed()) return result
    const what = `only ${result.confirmed.join(', ')} stored the change, and not ${result.unconfirmed.join(', ')}`
    throw new Fault('dns/too-few-copies', what)
  }

  #requireRoom(bodies: readonly string[]): void {
    let log = this.#log
    const sum = bodies.reduce((sum, { length }) => sum + length, log.bytes)
    if (sum <= Math.min(this.#bytesMax, this.#room)) return
    let bytes = 0
    let bytesWithAdded = 0
    for (const body of bodies) {
      const next = runToEnd(log.withVerified([readChange({ body, signature: '' })]))
      if (next.bytes > log.bytes) {
        bytes = Math.max(bytes, next.bytes)
        if (next.hasMoreRecordsThan(log)) bytesWithAdded = Math.max(bytesWithAdded, next.bytes)
      }
      log = next
    }
    const refusal = (limit: string, hint: string): Fault =>
      new Fault('bytes/too-large', `the records of ${log.id.domain} need ${sizeText(bytes)}, and ${limit}`, {
        meaning: 'Nothing was changed.',
        hint,
      })
    if (bytes > this.#bytesMax) {
      const hint = 'Delegate a part of the zone, or ask the operators of the edges to raise zones.bytesMax.'
      throw refusal(`edges store ${sizeText(this.#bytesMax)}`, hint)
    }
    if (bytesWithAdded > this.#room) {
      const hint = 'Ask the operators of the edges for more memory, or to raise zones.totalBytesMax.'
      throw refusal(`an edge has room for ${sizeText(this.#room)}`, hint)
    }
  }

  async #add(
    changes: readonly SignedChange[],
    readOwners: () => Promise<IsOwner> | undefined,
  ): Promise<void> {
    await this.#withOwners(readOwners, isOwner => {
      this.#log = runToEnd(this.#log.add(changes, signerOfText, Date.now(), isOwner))
    })
  }

  /** Reads the owners from the chain only if `verify` meets a signer that it does not know. */
  async #withOwners<T>(
    readOwners: () => Promise<IsOwner> | undefined,
    verify: (isOwner: IsOwner | undefined) => T,
  ): Promise<T> {
    try {
      return verify(this.#isOwner)
    } catch (error) {
      if (!isFault(error, 'access/denied')) throw error
      this.#isOwner = await readOwners()
      return verify(this.#isOwner)
    }
  }

  #requireEnoughEdges(): void {
    const obstacle = this.#obstacle()
    if (obstacle !== undefined) throw tooFew(obstacle)
  }

  #needed(): number {
    return copiesNeeded(this.#edges.length, this.#options.copies)
  }

  /** Edges read a new claim from the chain at different times. */
  async #readUntilClaimIsKnown(): Promise<void> {
    await poll({ withinMs: this.#options.claimMs ?? 0, pauseMs: claimPauseMs }, async () => {
      await this.read()
      return !this.#isClaimMissing || this.#obstacle() === undefined
    })
  }

  #obstacle(): string | undefined {
    if (this.#held.size < Math.min(this.#needed(), readFromMax)) {
      const missing = this.#edges.flatMap(edge => (this.#held.has(edge) ? [] : edge.address)).sort()
      const why = this.#isClaimMissing ? 'do not answer or do not know the claim' : 'do not answer'
      return `a change needs ${this.#needed()} edges, and these ${why}: ${missing.join(', ')}`
    }
    if (this.#unheard.length === 0 || this.#options.copies === 1) return undefined
    return (
      `${this.#unheard.join(', ')} does not answer, and may have later records of ${this.#log.id.domain}: ` +
      'all other edges have started since they last heard from it'
    )
  }

  /** A complete change supersedes all earlier writes, so no edge may have a write that is unknown here. */
  #isToCompact(draft: Draft): boolean {
    if (this.#part !== undefined || !this.#hasAllAnswers()) return false
    return isLogLong(this.#log) && isZoneSmall(this.#log, draft.writes())
  }

  #hasAllAnswers(): boolean {
    return this.#held.size === Math.min(readFromMax, this.#edges.length)
  }

  /** Returns the edge that accepted the change, and its answer. */
  async #propose({ signed }: Change): Promise<[EdgeEndpoint, ChangeAnswer]> {
    let failure: unknown
    for (const edge of this.answering) {
      try {
        const changes = this.#log.beyond(this.#held.get(edge)!)
        return [edge, await this.#send(edge, { changes, proposed: signed })]
      } catch (error) {
        const isOfEdge =
          isEdgeFailure(error) || isFault(error, 'store/full') || isFault(error, 'state/unwritten')
        if (!isOfEdge) throw error
        failure = error
      }
    }
    throw failure
  }

  async #spread(change: Change, first: EdgeEndpoint, answer: ChangeAnswer): Promise<ChangeResult> {
    const before = this.#log
    const confirmed = new Set([first])
    const answers = [answer]
    this.#log = runToEnd(before.withVerified([change]))
    await withGrace(
      this.#edges,
      signal => delay(3 * graceMs, signal),
      async (edge, signal) => {
        // A compaction must arrive together with the changes before it.
        if (edge === first || (change.compaction && !this.#held.has(edge))) return
        const changes = [...before.beyond(this.#held.get(edge) ?? before.ids()), change.signed]
        const answer = await this.#send(edge, { changes }, signal)
        answers.push(answer)
        if (answer.ids.includes(change.id)) confirmed.add(edge)
      },
    )
    for (const edge of confirmed) this.#held.set(edge, this.#log.ids())
    const addresses = (isConfirmed: boolean): string[] =>
      this.#edges.flatMap(edge => (confirmed.has(edge) === isConfirmed ? edge.address : [])).sort()
    return {
      change,
      confirmed: addresses(true),
      unconfirmed: addresses(false),
      ...(answers.some(one => one.hasOutdatedPartner) && { warnings: [outdatedPartnerWarning] }),
    }
  }

  #send(edge: EdgeEndpoint, body: Omit<ChangeBody, 'owner'>, signal?: AbortSignal) {
    const { domain, owner } = this.#log.id
    const call = {
      params: { domain },
      body: { owner, ...body, isBrief: true },
      timeoutMs,
      waitsIfLimited: true,
    }
    return callEdge(edge, domainApi.change, { ...call, ...(signal && { signal }) })
  }
}

type ChangeAnswer = ResponseOf<typeof domainApi.change>
type ChangeBody = { owner: string; changes: readonly Change['signed'][]; proposed?: Change['signed'] }

const tooFew = (what: string): Fault =>
  new Fault('publish/too-few-copies', what, {
    meaning: 'Nothing was changed.',
    hint: 'Start the missing edges, or remove them from the network.',
    terminalHint: '--copies 1 continues without them.',
  })

function readFailure(failures: readonly Fault[]): Fault {
  const telling = failures.find(failure => !isEdgeFailure(failure))
  if (telling !== undefined) return telling
  const invalid = failures.find(({ code }) => code === 'edge/failed')
  return invalid ?? failures[0] ?? new Fault('net/unreachable', 'the network has no edges')
}
