// The one message with which edges keep their copies of the built-in chain equal, and what an edge learns from it.
//
// A request says how far its sender's copy reaches and which term it has promised; the response has the missing blocks.
// A request to the sequencer also confirms the sender's newest block.

import { type KeyObject, randomUUID } from 'node:crypto'
import * as v from 'valibot'
import type { Envelope } from '../../../base/api/chain.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import type { Log } from '../../../base/io/log.ts'
import { otherKeyIn } from '../../../base/io/pinned/dial.ts'
import { hex, type Infer, wholeNumber } from '../../../base/schema.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { RpcAnswer } from '../../io/rpc-endpoint.ts'
import {
  blockSchema,
  type ChainPeer,
  commonHeight,
  compareTerms,
  isAhead,
  noHash,
  type SealedBlock,
  type Term,
  type TermEnd,
  termEndSchema,
  termSchema,
  termsUpTo,
} from '../blocks.ts'
import { CatchUp } from '../catch-up.ts'
import { openEnvelope, peerKeyOf, sealEnvelope } from '../signatures.ts'
import { addressList, type Obstacle, type OtherChain, sideAgainst } from '../split.ts'
import { isSameAddress, type ServerAddress, Whereabouts } from '../whereabouts.ts'
import type { ChainCopy } from './chain-copy.ts'
import type { LedgerCalls } from './ledger.ts'

interface Limits {
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

/** Both methods throw Faults. */
export interface Transport {
  sync(
    to: ServerAddress & { readonly ownKey?: KeyObject },
    request: Envelope,
    limits: Limits,
  ): Promise<Envelope>
  forward(to: ChainPeer, transaction: string, limits: Limits): Promise<RpcAnswer>
}

export interface ExchangeOptions {
  readonly copy: ChainCopy
  readonly ledger: Pick<LedgerCalls, 'blocksAfter' | 'hashAt'>
  readonly key: KeyObject
  /** Current address of this edge, which may differ from the registered one. */
  readonly place: ServerAddress
  readonly transport: Transport
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>
  readonly times: { readonly holdMs: number; readonly answerMs: number; readonly goneMs: number }
  readonly stopped: AbortSignal
  /** Returns why changes are blocked, which the sequencer reports to the other edges. */
  readonly obstacle: () => Obstacle | undefined
  readonly resigns: () => boolean
}

/** Number of maximum-size blocks that fit in a request. */
const pushedMax = 5

const sentence = v.pipe(v.string(), v.maxLength(8000))
const position = {
  /** Echoed in the response, so that an old response cannot be replayed. */
  id: v.pipe(v.string(), v.maxLength(100)),
  terms: v.array(termEndSchema),
  promise: termSchema,
  /** Time on the sender's monotonic clock. */
  at: v.optional(v.number()),
  /** The sender keeps blocks that the receiver's chain has replaced. */
  isSplit: v.optional(v.boolean()),
  /** Why the sequencer adds no block, or a witness confirms none. */
  obstacle: v.optional(v.object({ what: sentence, hint: sentence, awaitsWitness: v.optional(v.boolean()) })),
  place: v.optional(
    v.object({ address: v.pipe(v.string(), v.ipv4()), httpPort: v.pipe(wholeNumber, v.maxValue(65_535)) }),
  ),
  /** The sender agrees that another edge replaces the sequencer of its last term. */
  missesSequencer: v.optional(v.boolean()),
  /** The sender does not want to be the sequencer: it is stopping, or is a sequencer that cannot write. */
  resigns: v.optional(v.boolean()),
}
const syncRequest = v.object({
  ...position,
  /** Hash of the newest block, or zeros if the sender confirms nothing. */
  hash: hex(32),
  holdMs: wholeNumber,
  /** Pushed, because a receiver that is too far behind to know the sender would not fetch them. */
  blocks: v.pipe(v.array(blockSchema), v.maxLength(pushedMax)),
  isTakingOver: v.optional(v.boolean()),
})
const syncResponse = v.object({
  ...position,
  blocks: v.array(blockSchema),
  knowsSender: v.boolean(),
  /** Block that both copies should have, judging by their terms. */
  common: v.optional(v.object({ number: wholeNumber, hash: hex(32) })),
  hasHeardSequencer: v.optional(v.boolean()),
  /** Why the response lacks later blocks. */
  refusal: v.optional(sentence),
})
type SyncRequest = Infer<typeof syncRequest>
export type SyncResponse = Infer<typeof syncResponse>

type Message = Pick<SyncRequest, 'at' | 'terms' | 'obstacle' | 'place' | 'missesSequencer' | 'resigns'>

/** Returns undefined if the caller may read all blocks. A removed edge reads up to its removal, and so learns of it. */
export type BlockRefusal = () => Promise<{ what: string; lastBlock?: number | undefined } | undefined>

interface RequestOptions {
  readonly holdMs?: number
  readonly signal?: AbortSignal
  readonly isTakingOver?: boolean
}

const heightOf = (terms: readonly TermEnd[]): number => terms.at(-1)?.lastBlock ?? -1

export class Exchange {
  readonly catchUp: CatchUp
  /** Another edge has shown that it has later blocks. */
  isBehind = false
  /** Why another edge's blocks could not be written to disk. */
  unstored: Fault | undefined
  /** Why the last test write failed. */
  diskFault: Fault | undefined
  readonly #options: ExchangeOptions
  readonly #copy: ChainCopy
  readonly #self: string
  /** Time of the last exchange with the sequencer or, on the sequencer, with each witness. */
  readonly #contactAt = new Map<string, number>()
  readonly #lastMessages = new Map<string, Message & { at: number }>()
  readonly #whereabouts = new Whereabouts()
  readonly #splits = new Map<string, OtherChain>()
  /** Sender's timestamp of the message behind each entry of `#splits`. */
  readonly #splitTimes = new WeakMap<OtherChain, number>()
  readonly #conflicts = new Map<string, string>()
  #unknown: readonly OtherChain[] = []
  /** Edges of `#unknown` that answered in the last comparison. */
  #answeringUnknown: readonly OtherChain[] = []

  constructor(options: ExchangeOptions) {
    const { copy } = options
    this.#options = options
    this.#copy = copy
    this.#self = peerKeyOf(options.key)
    this.catchUp = new CatchUp(() => ({
      others: copy.tip.edges.filter(({ peerKey }) => peerKey !== this.#self),
      sequencer: copy.term.sequencer,
    }))
  }

  isInContact(key: string): boolean {
    return this.#isRecent(this.#contactAt.get(key))
  }

  setContact(key: string, isInContact: boolean): void {
    if (isInContact) this.#contactAt.set(key, realClock.now())
    else this.#contactAt.delete(key)
  }

  /** Returns whether a message of the edge has arrived in the last seconds. */
  isAnswering(key: string): boolean {
    const isUnknown = this.#answeringUnknown.some(({ peer }) => peer.peerKey === key)
    return isUnknown || this.#isRecent(this.#lastMessages.get(key)?.at)
  }

  /** Takes `at` on the monotonic clock. */
  isHeardSince(key: string, at: number): boolean {
    return (this.#lastMessages.get(key)?.at ?? at) > at
  }

  /** Returns whether the edge has answered the last request, in the last seconds. */
  isReached(key: string): boolean {
    return this.isAnswering(key) && !this.#whereabouts.isFailing(key)
  }

  /** Returns whether requests of the edge arrive, while those to it fail. */
  isOneWay(key: string): boolean {
    return this.isAnswering(key) && this.#whereabouts.hasCalledSinceFailure(key)
  }

  /** Returns whether requests to the edge fail, and none of its own arrive. */
  isSilent(key: string): boolean {
    return this.#whereabouts.isFailing(key) && !this.isOneWay(key)
  }

  /** Returns whether the edge is silent, and another registered edge runs at its address. */
  isStaleRegistration(peer: ChainPeer): boolean {
    const answerer = this.#whereabouts.answererFor(peer.peerKey)
    const successor = isSameAddress(peer, this.#options.place) ? this.#self : answerer
    const isSuccessor = (edge: ChainPeer): boolean => edge.peerKey === successor && isSameAddress(edge, peer)
    return this.isSilent(peer.peerKey) && this.#copy.confirmed.edges.some(isSuccessor)
  }

  /** Returns the edge with the address at which it is asked first. */
  locate(peer: ChainPeer): ChainPeer {
    return { ...peer, ...this.#whereabouts.addressesOf(peer)[0] }
  }

  /** Returns whether this edge, or another one by its last message, agrees to replace the sequencer. */
  missesSequencer(key = this.#self): boolean {
    const { term } = this.#copy
    if (key !== this.#self) {
      const { missesSequencer = false, terms = [], at } = this.#lastMessages.get(key) ?? {}
      const last = terms.at(-1)
      return missesSequencer && this.#isRecent(at) && last !== undefined && compareTerms(last, term) === 0
    }
    const isGone = this.untilGoneMs() <= 0
    const isSound = (this.unstored ?? this.diskFault) === undefined && this.splits().length === 0
    return (isGone || this.resigns(term.sequencer)) && isSound && this.catchUp.hasHeard(term.sequencer)
  }

  resigns(key: string): boolean {
    if (key === this.#self) return this.#options.resigns()
    return this.isAnswering(key) && this.#lastMessages.get(key)?.resigns === true
  }

  /** Returns how long the sequencer must stay silent before it is replaced. Negative if that time is over. */
  untilGoneMs(): number {
    return this.#options.times.goneMs - this.#whereabouts.silentMs(this.#copy.term.sequencer, realClock.now())
  }

  /** Returns whether an edge that answers has later blocks. */
  isAnyAhead(): boolean {
    const { terms } = this.#copy.tip
    return [...this.#lastMessages].some(
      ([key, last]) => this.#isRecent(last.at) && isAhead(last.terms, terms) && !this.#splits.has(key),
    )
  }

  obstacleAt(key: string): Obstacle | undefined {
    return this.isAnswering(key) ? this.#lastMessages.get(key)?.obstacle : undefined
  }

  /** Returns the edges whose chain has split from this one. */
  splits(): OtherChain[] {
    const isEdge = ({ peer }: OtherChain): boolean => this.#copy.isEdge(peer.peerKey)
    return [...[...this.#splits.values()].filter(isEdge), ...this.#unknown.filter(other => !isEdge(other))]
  }

  /** Replaces the splits with edges that the chain does not name. A lost split outlasts the silence of its winner. */
  noteUnknown(others: readonly OtherChain[]): void {
    const hasWon = (other: OtherChain): boolean => sideAgainst(this.#copy.term, other) === 'losing'
    this.#unknown = others.some(hasWon) ? others : [...this.#unknown.filter(hasWon), ...others]
    this.#answeringUnknown = others
  }

  forgetUnknown(): void {
    this.#unknown = this.#answeringUnknown = []
  }

  /** Returns why this edge confirms no block as a witness, or undefined. */
  witnessObstacle(): Obstacle | undefined {
    const own = this.#copy.addressOf(this.#self)
    const fault = this.diskFault ?? this.unstored
    if (fault !== undefined) return diskObstacle(own, fault)
    const awaited = this.#awaited()
    if (awaited.length === 0) return undefined
    const { sequencer } = this.#copy.term
    if (awaited[0]!.peerKey === sequencer)
      return { what: `${own} is comparing its chain with the sequencer`, hint: 'Try again in a few seconds.' }
    return {
      awaitsWitness: true,
      what: `${own} has restarted, and confirms no change until it has heard from ${addressList(awaited, ' or ')}`,
      hint:
        `Start that edge. If it is permanently lost, run \`inxt network remove ${awaited[0]!.address}\` ` +
        `on ${this.#copy.addressOf(sequencer)}.`,
    }
  }

  /**
   * Answers the request of another edge, or of anybody who wants the blocks. The work for others than edges runs
   * through `limited`. Faults: access/denied, bytes/malformed.
   */
  async answer(
    envelope: Envelope,
    aborted: AbortSignal,
    limited: <T>(work: () => Promise<T>) => Promise<T>,
    refusalOf?: BlockRefusal,
  ): Promise<Envelope> {
    const request = openEnvelope(envelope, 'sync-request', syncRequest)
    const { ledger, times, stopped, obstacle } = this.#options
    const [{ id, terms, promise }, { key }, copy] = [request, envelope, this.#copy]
    if (request.blocks.length > 0) await limited(() => this.#adopt(request.blocks))
    const peer = copy.confirmed.edges.find(({ peerKey }) => peerKey === key)
    if (peer !== undefined) {
      const state = (): string => `${obstacle()?.what} ${this.#options.resigns()}`
      const before = state()
      await this.#noteRequest(peer, request)
      copy.notify()
      const hasNews = (): boolean =>
        isAhead(copy.tip.terms, terms) || compareTerms(copy.promise, promise) > 0 || state() !== before
      await copy.until(hasNews, Math.min(request.holdMs, times.holdMs), AbortSignal.any([aborted, stopped]))
      if (aborted.aborted && copy.isSequencer) this.setContact(key, false)
    }
    const own = this.#position(key)
    const refusal = isAhead(own.terms, terms) ? await refusalOf?.() : undefined
    const last = refusal === undefined ? Number.POSITIVE_INFINITY : (refusal.lastBlock ?? -1)
    const number = commonHeight(own.terms, terms)
    const read = async () => {
      const hash = await ledger.hashAt(number)
      const later = isAhead(own.terms, terms) && number < last ? await ledger.blocksAfter(number) : []
      const blocks = later.filter(block => block.number <= last)
      return { blocks, refusal: refusal?.what, ...(hash !== undefined && { common: { number, hash } }) }
    }
    const newest = (isAhead(terms, own.terms) ? terms : own.terms).at(-1)
    return sealEnvelope(this.#options.key, 'sync-response', {
      id,
      ...own,
      ...(await (peer === undefined ? limited(read) : read())),
      knowsSender: copy.isEdge(key),
      hasHeardSequencer: newest !== undefined && this.catchUp.hasHeard(newest.sequencer),
    })
  }

  /** Fetches blocks until the peer has no later ones, and returns its last response. Throws Faults. */
  async fetch(peer: ChainPeer, options: RequestOptions = {}): Promise<SyncResponse> {
    for (;;) {
      const response = await this.exchange(peer, options)
      if (!isAhead(response.terms, this.#copy.tip.terms)) return response
    }
  }

  /** Exchanges one message with the peer, or as many as it needs to learn that this edge is registered. */
  async exchange(peer: ChainPeer, options: RequestOptions): Promise<SyncResponse> {
    const copy = this.#copy
    let response = await this.#request(peer, [], options)
    const isUnknown = (): boolean =>
      !response.knowsSender && copy.isEdge(this.#self) && !this.#splits.has(peer.peerKey)
    while (isUnknown() && isAhead(copy.tip.terms, response.terms)) {
      const { terms } = response
      const blocks = await this.#options.ledger.blocksAfter(commonHeight(copy.tip.terms, terms))
      response = await this.#request(peer, blocks.slice(0, pushedMax), { ...options, holdMs: 0 })
      if (!isAhead(response.terms, terms)) break
    }
    return response
  }

  /** Returns blocks of the peer from this number on, without storing them. The terms before it must agree. */
  async blocksOf(peer: ChainPeer, from: number): Promise<readonly SealedBlock[]> {
    const terms = termsUpTo(this.#copy.tip.terms, from - 1)
    return (await this.#send(peer, { terms, hash: noHash, holdMs: 0, blocks: [] })).blocks
  }

  /** Asks a server for its key and its position, and stores nothing. Throws Faults. */
  greet(place: ServerAddress): Promise<SyncResponse & { readonly peer: ChainPeer }> {
    return this.#send(place, { terms: this.#copy.tip.terms, hash: noHash, holdMs: 0, blocks: [] })
  }

  async #noteRequest(peer: ChainPeer, request: SyncRequest): Promise<void> {
    const [{ terms, hash, promise }, { peerKey: key }, copy] = [request, peer, this.#copy]
    this.#noteMessage(key, request)
    // An edge that cannot write still answers, and its response shows that it has not promised.
    await this.#notePromise(promise).catch(withoutFault)
    if (request.isTakingOver && promise.sequencer === key && compareTerms(promise, copy.promise) === 0)
      this.catchUp.noteFailover('other')
    const number = heightOf(terms)
    const isComparable = hash !== noHash && commonHeight(copy.tip.terms, terms) === number
    const isSame = isComparable ? (await this.#options.ledger.hashAt(number)) === hash : undefined
    const knowsSender = this.#splits.get(key)?.knowsThisEdge ?? true
    this.#noteChain(peer, { ...request, knowsSender }, isSame)
    if (isAhead(terms, copy.tip.terms) && !this.#splits.has(key)) this.isBehind = true
    if (!copy.isSequencer || this.catchUp.awaitedToSeal().length > 0) return
    const isWitness = await copy.acknowledge(key, { number, hash }, promise)
    if (request.obstacle !== undefined) this.setContact(key, false)
    else if (isWitness) this.setContact(key, true)
  }

  async #request(peer: ChainPeer, blocks: SealedBlock[], options: RequestOptions): Promise<SyncResponse> {
    const copy = this.#copy
    await copy.vouch(() => this.#awaited().length === 0).catch(withoutFault)
    const { terms, hash } = copy.tip
    const mayConfirm = this.#awaited().length === 0
    const { signal, isTakingOver, holdMs = 0 } = options
    const fields = { terms, blocks, isTakingOver, hash: mayConfirm ? hash : noHash }
    const response = await this.#send(peer, { ...fields, holdMs: mayConfirm ? holdMs : 0 }, signal)
    if (copy.isEdge(peer.peerKey)) this.#noteMessage(peer.peerKey, response)
    try {
      await this.#takeBlocks(peer, response, hash)
    } finally {
      if (copy.isEdge(peer.peerKey)) await this.#notePromise(response.promise)
    }
    if (copy.isEdge(peer.peerKey) && !isAhead(response.terms, copy.tip.terms)) this.catchUp.hear(peer.peerKey)
    copy.notify()
    return response
  }

  /** Throws Fault proof/invalid if the peer's chain has split from this one, and has not lost. */
  async #takeBlocks(peer: ChainPeer, response: SyncResponse, sentHash: string): Promise<void> {
    const [{ common, terms }, copy] = [response, this.#copy]
    const isComparable = common !== undefined && common.number <= commonHeight(copy.tip.terms, terms)
    let isSame = isComparable ? (await this.#options.ledger.hashAt(common.number)) === common.hash : undefined
    if (isSame !== false && isAhead(terms, copy.tip.terms)) {
      try {
        await this.#adopt(response.blocks)
        const cause = response.refusal === undefined ? '' : `: ${printableText(response.refusal)}`
        if (copy.tip.hash === sentHash)
          throw new Fault('edge/failed', `${peer.address} does not send its blocks${cause}`)
        isSame = true
      } catch (error) {
        if (isFault(error)) this.#logConflict(peer, error)
        if (!isFault(error, 'proof/invalid') || !copy.isEdge(peer.peerKey)) throw error
        isSame = false
      }
    } else if (peer.peerKey === copy.term.sequencer) this.unstored = undefined
    this.#noteChain(peer, response, isSame)
    const split = this.#splits.get(peer.peerKey)
    if (split !== undefined && sideAgainst(copy.term, split) !== 'winning')
      throw new Fault('proof/invalid', `the chain of ${peer.address} has split from this one`)
  }

  /** `isSame` says whether the last block that both should have has the same hash, if that is known. */
  #noteChain(
    peer: ChainPeer,
    { terms, isSplit, knowsSender, at }: Pick<SyncResponse, 'terms' | 'isSplit' | 'knowsSender' | 'at'>,
    isSame: boolean | undefined,
  ): void {
    const [{ tip, term: own }, term] = [this.#copy, terms.at(-1)]
    if (term === undefined || this.#isOvertaken(peer.peerKey, at)) return
    const isForked = commonHeight(tip.terms, terms) < Math.min(tip.number, term.lastBlock)
    if (isSame && !isForked) this.#splits.delete(peer.peerKey)
    // Only the edge with the earlier term knows whether it may discard its last blocks by itself.
    else if (isSame === false || (isSplit && compareTerms(own, term) >= 0)) {
      const split = { peer, terms, knowsThisEdge: knowsSender }
      this.#splits.set(peer.peerKey, split)
      if (at !== undefined) this.#splitTimes.set(split, at)
    }
  }

  /** Detects reordered messages. A clock that is behind by more than any message delay has restarted. */
  #isOvertaken(key: string, at: number | undefined): boolean {
    const split = this.#splits.get(key)
    const notedAt = split && this.#splitTimes.get(split)
    if (at === undefined || notedAt === undefined) return false
    return at < notedAt && notedAt - at < this.#options.times.answerMs
  }

  async #adopt(blocks: readonly SealedBlock[]): Promise<void> {
    const copy = this.#copy
    const { hash } = copy.tip
    const wasCurrent = copy.isSequencer && this.catchUp.awaitedToSeal().length === 0
    await copy.adopt(blocks, this.#awaited().length === 0).catch(error => {
      if (isFault(error, 'store/full') || isFault(error, 'state/unwritten')) this.unstored = error
      throw error
    })
    if (copy.tip.hash === hash) return
    this.unstored = undefined
    // A sequencer that lacked its own blocks comes from a backup, which knew too few edges.
    if (wasCurrent && copy.isSequencer) this.catchUp.startAgain()
  }

  async #send(
    peer: ServerAddress & { readonly peerKey?: string },
    fields: Pick<SyncRequest, 'hash' | 'holdMs' | 'blocks' | 'isTakingOver'> & { terms: readonly TermEnd[] },
    signal = this.#options.stopped,
  ): ReturnType<Exchange['greet']> {
    const { key, transport, times } = this.#options
    const id = randomUUID()
    const request = sealEnvelope(key, 'sync-request', {
      id,
      ...this.#position(peer.peerKey ?? ''),
      ...fields,
    })
    const { peerKey } = peer
    const whereabouts = this.#whereabouts
    const isKnown = peerKey !== undefined && this.#copy.isEdge(peerKey)
    let failure: unknown
    for (const place of isKnown ? whereabouts.addressesOf({ ...peer, peerKey }) : [peer]) {
      let answerer: string | undefined
      try {
        const limits = { timeoutMs: fields.holdMs + times.answerMs, signal }
        const envelope = await transport.sync(place, request, limits)
        const response = openEnvelope(envelope, 'sync-response', syncResponse)
        if (response.id === id) answerer = envelope.key
        if (answerer !== (peerKey ?? envelope.key))
          throw new Fault('edge/failed', `${place.address} does not have the expected key`)
        if (isKnown) whereabouts.noteRequest(peerKey, realClock.now(), true)
        return { ...response, peer: { ...peer, peerKey: envelope.key } }
      } catch (error) {
        if (!isFault(error) || signal.aborted) throw error
        answerer ??= otherKeyIn(error)
        failure = error
      } finally {
        if (isKnown && isSameAddress(place, peer) && !signal.aborted)
          whereabouts.noteAnswerer(peerKey, answerer)
      }
    }
    if (isKnown) whereabouts.noteRequest(peerKey, realClock.now(), false)
    throw failure
  }

  #position(receiver: string) {
    const copy = this.#copy
    const obstacle = copy.isSequencer ? this.#options.obstacle() : this.witnessObstacle()
    return {
      terms: copy.tip.terms,
      promise: copy.promise,
      at: realClock.now(),
      isSplit: this.#splits.has(receiver),
      obstacle: copy.isEdge(receiver) ? obstacle : undefined,
      place: this.#options.place,
      missesSequencer: this.missesSequencer(),
      resigns: this.#options.resigns(),
    }
  }

  #noteMessage(key: string, { at, terms, obstacle, place, missesSequencer, resigns }: Message): void {
    const now = realClock.now()
    this.#lastMessages.set(key, { at: now, terms, obstacle, missesSequencer, resigns })
    this.#whereabouts.noteMessage(key, now, place)
    if (at !== undefined && this.catchUp.noteClock(key, at - now))
      this.#options.log.warn('time has passed without this edge: it compares its chain with the others again')
  }

  #awaited(): ChainPeer[] {
    const isOwnTerm = this.#copy.term.sequencer === this.#self
    return isOwnTerm ? this.catchUp.awaitedToSeal() : this.catchUp.awaitedToConfirm()
  }

  async #notePromise(promise: Term): Promise<void> {
    if (this.#copy.isEdge(promise.sequencer)) await this.#copy.promiseTo(promise)
  }

  #logConflict({ peerKey, address }: ChainPeer, { message: what }: Fault): void {
    if (this.#conflicts.get(peerKey) === what) return
    this.#conflicts.set(peerKey, what)
    this.#options.log.error({ edge: address, what }, 'the blocks of another edge were not stored')
  }

  #isRecent(at = Number.NEGATIVE_INFINITY): boolean {
    const { holdMs, answerMs } = this.#options.times
    return realClock.now() < at + holdMs + answerMs
  }
}

export const diskObstacle = (edge: string, { message, hint }: Fault): Obstacle => ({
  what: `${edge} cannot store changes (${message})`,
  hint: `On ${edge}: ${hint} The edge then resumes automatically.`,
})
