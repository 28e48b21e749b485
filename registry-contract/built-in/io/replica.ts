// Keeps the copies of the built-in chain equal, takes changes to the sequencer, and lets an operator replace it.
//
// Edges exchange one message. A request says how far its sender's copy reaches and which term it has promised; the
// response has the missing blocks. Each edge keeps such a request open at the sequencer, where the next one confirms
// what the last one delivered. It also asks all other edges now and then, and often while changes wait. Nothing here
// elects anybody: only `takeOver` begins a term (docs/decisions/0031).

import { type KeyObject, randomUUID } from 'node:crypto'
import * as v from 'valibot'
import type { Envelope } from '../../../base/api/chain.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import type { Log } from '../../../base/io/log.ts'
import { hex, type Infer, wholeNumber } from '../../../base/schema.ts'
import type { RpcAnswer } from '../../io/rpc-endpoint.ts'
import {
  blockSchema,
  type ChainPeer,
  commonHeight,
  compareTerms,
  isAhead,
  type SealedBlock,
  type Term,
  termEndSchema,
  termSchema,
} from '../blocks.ts'
import { openEnvelope, peerKeyOf, sealEnvelope } from '../signatures.ts'
import type { ChainCopy } from './chain-copy.ts'
import type { LedgerCalls, Trial } from './ledger.ts'

interface Limits {
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

/** Both methods throw Faults. */
export interface Transport {
  sync(to: ChainPeer, request: Envelope, limits: Limits): Promise<Envelope>
  forward(to: ChainPeer, transaction: string, limits: Limits): Promise<RpcAnswer>
}

export const usualTimes = {
  /** The sequencer holds a request for this long if it has no new block. */
  holdMs: 5000,
  /** An edge must answer within this time, beyond the time for which it holds the request. */
  answerMs: 8000,
  retryMs: 1000,
  /** All edges are asked at this interval while changes can be made. */
  surveyMs: 60_000,
  /** A change waits this long for an edge that is away, and three times as long for its confirmation. */
  patienceMs: 5000,
}

export interface ReplicaOptions {
  readonly copy: ChainCopy
  readonly ledger: Pick<LedgerCalls, 'blocksAfter'>
  readonly key: KeyObject
  readonly transport: Transport
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>
  readonly times?: typeof usualTimes
}

export interface TakeOver {
  readonly height: number
  readonly isChanged: boolean
  readonly isConfirmed: boolean
  readonly unreachable: string[]
}

/** So many of the longest blocks fit a request. */
const pushedMax = 5

const position = {
  /** The response repeats it, so that an old one does not fit. */
  id: v.pipe(v.string(), v.maxLength(100)),
  terms: v.array(termEndSchema),
  promise: termSchema,
}
const syncRequest = v.object({
  ...position,
  hash: hex(32),
  holdMs: wholeNumber,
  /** A receiver that is too far behind to know the sender would not fetch these from it. */
  blocks: v.pipe(v.array(blockSchema), v.maxLength(pushedMax)),
})
const syncResponse = v.object({ ...position, blocks: v.array(blockSchema), knowsSender: v.boolean() })

const takeOverHint = 'Start it again. If it is gone for good, run `inxt network take-over` on another edge.'
const unconfirmed = 'The change is not confirmed, but may still take effect'
const waitMeaning = 'All sites are served as before, and only changes wait.'

export class Replica {
  readonly #options: ReplicaOptions
  readonly #copy: ChainCopy
  readonly #times: typeof usualTimes
  readonly #self: string
  readonly #stopped = new AbortController()
  /** It holds the time of the last exchange with the sequencer, or on the sequencer with each witness. */
  readonly #heardAt = new Map<string, number>()
  readonly #conflicts = new Map<string, string>()
  #running: Promise<unknown> = Promise.resolve()
  /** A sequencer that starts may have been replaced, or restored from an old backup, so it asks the others first. */
  #hasSurveyed = false
  #isBehind = false
  #isTakingOver = false

  constructor(options: ReplicaOptions) {
    this.#options = options
    this.#copy = options.copy
    this.#times = options.times ?? usualTimes
    this.#self = peerKeyOf(options.key)
  }

  /** Fetches the chain from the first edge that answers. Throws Fault chain/unreachable if it has no block then. */
  async download(): Promise<void> {
    let failure: Fault | undefined = new Fault('chain/unreachable', 'no other edge is known')
    for (const peer of this.#copy.peers()) {
      failure = await this.#fetch(peer).then(() => undefined, asFault)
      if (failure === undefined) return
    }
    if (this.#copy.tip.number >= 0) return
    throw new Fault(
      'chain/unreachable',
      `this edge lacks the chain, and cannot fetch it: ${failure.message}`,
      {
        meaning: 'An edge of a private network needs a copy of its chain.',
        hint: 'Start another edge of the network, or restore a backup.',
      },
    )
  }

  start(): void {
    this.#running = Promise.all([this.#repeat(() => this.#follow()), this.#repeat(() => this.#survey())])
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await this.#running
    await this.#copy.settled()
  }

  /** Returns why no change can be made through this edge now, or undefined. */
  obstacle(): Fault | undefined {
    const copy = this.#copy
    const wait = (what: string, hint: string) =>
      new Fault('chain/unreachable', what, { meaning: waitMeaning, hint })
    const sequencer = this.#addressOf(copy.promise.sequencer)
    if (copy.isTakenOver)
      return wait(`${sequencer} has begun to take over`, 'If this lasts, run `inxt network take-over` again.')
    if (!copy.isSequencer)
      return this.#isHeard(copy.term.sequencer)
        ? undefined
        : wait(`the sequencer ${sequencer} does not answer`, takeOverHint)
    if (!this.#hasSurveyed || this.#isBehind)
      return wait('the sequencer is comparing its chain with the other edges', 'Try again in a few seconds.')
    const witnesses = copy.witnesses()
    if (witnesses.length === 0 || witnesses.some(({ peerKey }) => this.#isHeard(peerKey))) return undefined
    return wait(
      `no second edge answers (${witnesses.map(({ address }) => address).join(', ')})`,
      `Start one. Remove those that are gone for good with \`inxt network remove ADDRESS\` on ${sequencer}.`,
    )
  }

  /**
   * Answers the request of another edge, or of anybody who wants the blocks. The work for others than edges runs
   * through `limited`. Faults: access/denied, bytes/malformed.
   */
  async answerSync(
    envelope: Envelope,
    aborted: AbortSignal,
    limited: <T>(work: () => Promise<T>) => Promise<T>,
  ): Promise<Envelope> {
    const {
      id,
      terms,
      promise,
      hash,
      holdMs,
      blocks: pushed,
    } = openEnvelope(envelope, 'sync-request', syncRequest)
    const { key } = envelope
    const copy = this.#copy
    if (pushed.length > 0) await limited(() => copy.adopt(pushed))
    if (copy.isEdge(key)) {
      await this.#notePromise(promise)
      const number = terms.at(-1)?.lastBlock ?? -1
      if (await copy.acknowledge(key, { number, hash }, promise)) this.#heardAt.set(key, realClock.now())
      if (isAhead(terms, copy.tip.terms)) this.#isBehind = true
      copy.notify()
      const hasNews = (): boolean => isAhead(copy.tip.terms, terms) || compareTerms(copy.promise, promise) > 0
      const signal = AbortSignal.any([aborted, this.#stopped.signal])
      await copy.until(hasNews, Math.min(holdMs, this.#times.holdMs), signal)
      if (aborted.aborted && copy.isSequencer) this.#heardAt.delete(key)
    }
    const own = { terms: copy.tip.terms, promise: copy.promise }
    const read = () => this.#options.ledger.blocksAfter(commonHeight(own.terms, terms))
    const blocks = isAhead(own.terms, terms) ? await (copy.isEdge(key) ? read() : limited(read)) : []
    return sealEnvelope(this.#options.key, 'sync-response', {
      id,
      ...own,
      blocks,
      knowsSender: copy.isEdge(key),
    })
  }

  /**
   * Resolves when the transaction is confirmed and this edge shows it. `trial` is its result on this edge. Throws Fault
   * chain/unreachable while changes wait, and access/denied.
   */
  async send(transaction: string, trial: Trial, mayForward: boolean): Promise<RpcAnswer> {
    if ('refusal' in trial) return trial
    const copy = this.#copy
    // Anybody can send an old transaction again, which must cause no work at the sequencer.
    if ('block' in trial && trial.block <= copy.confirmed.number && !copy.isTakenOver)
      return { result: trial.hash }
    // Edges that are gone must be removable although nobody else could confirm that.
    const isRemoval = 'edges' in trial && trial.edges.length < copy.tip.edges.length
    const isPossible = (): boolean =>
      this.obstacle() === undefined || (isRemoval && copy.isSequencer && this.#hasSurveyed && !this.#isBehind)
    const waitMs = this.#times.patienceMs + (this.#hasSurveyed ? 0 : this.#times.answerMs)
    if (!(await this.#until(isPossible, waitMs))) throw this.#refusal('Nothing was changed')
    if (!copy.isSequencer && mayForward) return this.#forward(transaction)
    if (!copy.isSequencer) throw this.#refusal('Nothing was changed')
    const { term } = copy
    const sealed = 'block' in trial ? trial.block : await copy.seal([transaction])
    if (sealed === undefined) throw this.#refusal('Nothing was changed')
    if (typeof sealed === 'object') return sealed
    const isSameTerm = (): boolean => compareTerms(copy.term, term) === 0
    const isConfirmed = (): boolean => isSameTerm() && copy.confirmed.number >= sealed
    const isHopeless = (): boolean => !copy.isSequencer || !isSameTerm() || this.obstacle() !== undefined
    await this.#until(() => isConfirmed() || isHopeless(), 3 * this.#times.patienceMs)
    if (isConfirmed()) return { result: trial.hash }
    throw this.#refusal(unconfirmed)
  }

  /** Makes this edge the sequencer. It goes on without the edges at the addresses of `without`. Throws Faults. */
  async takeOver(without: readonly string[]): Promise<TakeOver> {
    if (this.#isTakingOver) throw new Fault('state/locked', 'this edge is taking over already')
    this.#isTakingOver = true
    try {
      const copy = this.#copy
      // A promise stops all changes, so the first round only finds out whether the second one can succeed.
      const unreachable = await this.#reachAll(without, [])
      const isChanged = !copy.isSequencer
      if (isChanged) {
        const term = { number: copy.promise.number + 1, sequencer: this.#self }
        await copy.promiseTo(term)
        unreachable.push(...(await this.#reachAll(without, unreachable, term)))
        if (typeof (await copy.seal([])) !== 'number') throw contested()
        this.#heardAt.clear()
        this.#hasSurveyed = true
        this.#options.log.info(
          { term: term.number, block: copy.tip.number },
          'this edge is the sequencer now',
        )
      }
      const isAway = ({ peerKey }: ChainPeer): boolean => unreachable.some(peer => peer.peerKey === peerKey)
      const isConfirmed = await this.#until(
        () => copy.confirmed.number === copy.tip.number && this.obstacle() === undefined,
        copy.witnesses().every(isAway) ? 0 : 3 * this.#times.patienceMs,
      )
      if (!copy.isSequencer) throw contested()
      return {
        height: copy.tip.number,
        isChanged,
        isConfirmed,
        unreachable: unreachable.map(peer => peer.address),
      }
    } finally {
      this.#isTakingOver = false
    }
  }

  /** Fetches the blocks of all edges, also of those that these blocks name. Returns the edges that failed. */
  async #reachAll(
    without: readonly string[],
    skipped: readonly ChainPeer[],
    term?: Term,
  ): Promise<ChainPeer[]> {
    const copy = this.#copy
    const asked = new Set(skipped.map(({ peerKey }) => peerKey))
    const failed: ChainPeer[] = []
    for (let peers = copy.peers(); peers.some(({ peerKey }) => !asked.has(peerKey)); peers = copy.peers()) {
      const ask = async (peer: ChainPeer): Promise<void> => {
        asked.add(peer.peerKey)
        const promise = await this.#fetch(peer).catch(asFault)
        if (isFault(promise) || (term !== undefined && compareTerms(promise, term) !== 0)) failed.push(peer)
      }
      await Promise.all(peers.filter(({ peerKey }) => !asked.has(peerKey)).map(ask))
    }
    if (!copy.isEdge(this.#self)) throw new Fault('access/denied', 'this edge is not a member of the network')
    if (term !== undefined && compareTerms(copy.promise, term) !== 0) throw contested()
    const missing = [...skipped, ...failed].filter(
      ({ peerKey, address }) =>
        copy.isEdge(peerKey) && peerKey !== copy.term.sequencer && !without.includes(address),
    )
    if (missing.length === 0 || copy.isSequencer) return failed.filter(({ peerKey }) => copy.isEdge(peerKey))
    const addresses = missing.map(({ address }) => address)
    throw new Fault(
      'chain/unreachable',
      `the take-over needs ${addresses.join(', ')}, and got no answer from there`,
      {
        meaning: 'An edge that does not answer may have confirmed changes that no other edge has.',
        hint: `Start it. If it is gone for good, accept that risk with --without ${addresses.join()}`,
      },
    )
  }

  async #forward(transaction: string): Promise<RpcAnswer> {
    const copy = this.#copy
    const { answerMs, patienceMs } = this.#times
    const sequencer = this.#peerOf(copy.term.sequencer)!
    const limits = { timeoutMs: answerMs + 4 * patienceMs, signal: this.#stopped.signal }
    const answer = await this.#options.transport.forward(sequencer, transaction, limits).catch(error => {
      if (!isFault(error, 'net/unreachable')) throw error
      const what = `${unconfirmed}: the sequencer ${sequencer.address} does not answer.`
      throw new Fault('chain/unreachable', what, { meaning: waitMeaning, hint: takeOverHint })
    })
    // The client's next request must find the change here. It is confirmed, so a failure only delays that.
    if ('result' in answer) await this.#fetch(sequencer).catch(asFault)
    return answer
  }

  #refusal(outcome: string): Fault {
    const { message = 'no second edge has stored it', hint = 'Run the command again.' } =
      this.obstacle() ?? {}
    return new Fault('chain/unreachable', `${outcome}: ${message}.`, { meaning: waitMeaning, hint })
  }

  async #follow(): Promise<void> {
    const { sequencer } = this.#copy.promise
    const isReplaced = (): boolean => this.#copy.promise.sequencer !== sequencer
    const peer = this.#peerOf(sequencer)
    const ended = new AbortController()
    const signal = AbortSignal.any([ended.signal, this.#stopped.signal])
    const watched = this.#copy.until(isReplaced, 3_600_000, signal).then(() => ended.abort())
    const [startedAt, before] = [realClock.now(), this.#copy.tip.hash]
    if (peer !== undefined) {
      const holdMs = this.#isHeard(sequencer) ? this.#times.holdMs : 0
      const answer = await this.#exchange(peer, holdMs, signal).catch(asFault)
      if (isFault(answer)) this.#heardAt.delete(sequencer)
      else this.#heardAt.set(sequencer, realClock.now())
      this.#copy.notify()
    }
    ended.abort()
    await watched
    // The requests of an edge that is not registered are not held.
    const hasNews = (): boolean => isReplaced() || this.#copy.tip.hash !== before
    await this.#until(hasNews, startedAt + this.#times.retryMs - realClock.now())
  }

  async #survey(): Promise<void> {
    const { retryMs, surveyMs } = this.#times
    await Promise.all(this.#copy.peers().map(peer => this.#fetch(peer).catch(asFault)))
    this.#hasSurveyed = true
    this.#isBehind = false
    this.#copy.notify()
    const endsAt = realClock.now() + surveyMs
    do await this.#until(() => false, 2 * retryMs)
    while (!this.#stopped.signal.aborted && realClock.now() < endsAt && !this.#isBehind && !this.obstacle())
  }

  /** Fetches blocks until the peer has no later ones, and returns its promise. */
  async #fetch(peer: ChainPeer): Promise<Term> {
    for (;;) {
      const { terms, promise } = await this.#exchange(peer, 0, this.#stopped.signal)
      if (!isAhead(terms, this.#copy.tip.terms)) return promise
    }
  }

  /** Exchanges one message with the peer, or as many as it needs to learn that this edge is registered. */
  async #exchange(peer: ChainPeer, holdMs: number, signal: AbortSignal): Promise<Infer<typeof syncResponse>> {
    const copy = this.#copy
    let response = await this.#request(peer, holdMs, [], signal)
    while (!response.knowsSender && copy.isEdge(this.#self) && isAhead(copy.tip.terms, response.terms)) {
      const { terms } = response
      const blocks = await this.#options.ledger.blocksAfter(commonHeight(copy.tip.terms, terms))
      response = await this.#request(peer, 0, blocks.slice(0, pushedMax), signal)
      if (!isAhead(response.terms, terms)) break
    }
    return response
  }

  async #request(peer: ChainPeer, holdMs: number, blocks: readonly SealedBlock[], signal: AbortSignal) {
    const { key, transport } = this.#options
    const copy = this.#copy
    const { terms, hash } = copy.tip
    const id = randomUUID()
    const request = sealEnvelope(key, 'sync-request', {
      id,
      terms,
      hash,
      promise: copy.promise,
      holdMs,
      blocks,
    })
    const envelope = await transport.sync(peer, request, { timeoutMs: holdMs + this.#times.answerMs, signal })
    const response = openEnvelope(envelope, 'sync-response', syncResponse)
    if (envelope.key !== peer.peerKey || response.id !== id)
      throw new Fault('edge/failed', `${peer.address} does not have the key that is known for it`)
    if (isAhead(response.terms, copy.tip.terms)) {
      await copy.adopt(response.blocks).catch(error => {
        this.#logConflict(peer, asFault(error))
        throw error
      })
      if (copy.tip.hash === hash) throw new Fault('edge/failed', `${peer.address} does not send its blocks`)
    }
    if (copy.isEdge(peer.peerKey)) await this.#notePromise(response.promise)
    return response
  }

  async #notePromise(promise: Term): Promise<void> {
    if (this.#copy.isEdge(promise.sequencer)) await this.#copy.promiseTo(promise)
  }

  #logConflict({ peerKey, address }: ChainPeer, { message: what }: Fault): void {
    if (this.#conflicts.get(peerKey) === what) return
    this.#conflicts.set(peerKey, what)
    this.#options.log.error({ edge: address, what }, 'the blocks of another edge were not stored')
  }

  async #repeat(step: () => Promise<void>): Promise<void> {
    while (!this.#stopped.signal.aborted) {
      await step().catch(async err => {
        this.#options.log.error({ err }, 'copying the chain failed because of a bug')
        await this.#until(() => false, this.#times.surveyMs)
      })
    }
  }

  #until(condition: () => boolean, withinMs: number): Promise<boolean> {
    return this.#copy.until(condition, withinMs, this.#stopped.signal)
  }

  #isHeard(key: string): boolean {
    const { holdMs, answerMs } = this.#times
    return realClock.now() < (this.#heardAt.get(key) ?? Number.NEGATIVE_INFINITY) + holdMs + answerMs
  }

  #peerOf(key: string): ChainPeer | undefined {
    return this.#copy.peers().find(({ peerKey }) => peerKey === key)
  }

  #addressOf(key: string): string {
    return this.#copy.tip.edges.find(({ peerKey }) => peerKey === key)?.address ?? 'another edge'
  }
}

function asFault(error: unknown): Fault {
  if (isFault(error)) return error
  throw error
}

function contested(): Fault {
  return new Fault('state/locked', 'another edge is taking over at the same time', {
    meaning: 'Only one edge can be the sequencer.',
    hint: '`inxt network members` shows which edge is the sequencer now.',
  })
}
