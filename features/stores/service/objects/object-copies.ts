// The objects of one space at this edge, and their copies at others. docs/design/stores.md explains the protocol.
//
// The first edges of the site by rendezvous hashing are its replicas. Each reads the index, and stores all parts.

import type { CID } from 'multiformats/cid'
import * as v from 'valibot'
import type { ClockHistory } from '../../../../base/clock-history.ts'
import { within } from '../../../../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../../../../base/fault.ts'
import type { Clock } from '../../../../base/io/clock.ts'
import { inSlice } from '../../../../base/io/yield.ts'
import { type Infer, wholeNumber } from '../../../../base/schema.ts'
import { verifiedBlock } from '../../../../content/dag/block.ts'
import { parseCid } from '../../../../content/dag/cid.ts'
import { readFile } from '../../../../content/dag/read-file.ts'
import { cipherAt } from '../../../../content/private-files.ts'
import type { PinnedObjects } from '../../../../content/replication/pinned-objects.ts'
import { exactly } from '../../../../edge/semantics/body.ts'
import type { ByteRange } from '../../../../edge/semantics/parse-range.ts'
import type { InternalKeys } from '../internal-stores.ts'
import type { Content, ObjectSpace } from './bucket.ts'
import { type Part, partPrefix } from './object-records.ts'
import { graceMs, PartKeeper, QuotaFault } from './part-keeper.ts'

export const copyRequest = v.variant('kind', [
  v.object({
    kind: v.literal('hold'),
    root: v.pipe(v.string(), v.regex(/^b[a-z2-7]{58}$/)),
    size: wholeNumber,
  }),
  /** Asks whether the edge has all that the index named at most `ageMsMax` ago. */
  v.object({ kind: v.literal('review'), ageMsMax: wholeNumber }),
])
export const copyReply = v.object({ state: v.picklist(['done', 'running', 'over quota']) })
export type CopyRequest = Infer<typeof copyRequest>
export type CopyReply = Infer<typeof copyReply>

export interface SiteEdges {
  readonly self: string
  readonly replicasMax: number
  /** Returns the live edges that may store the objects, in the order of their rank. */
  ranked(): readonly string[]
  /** Returns the live edges of the site, also those that take no more data. */
  live(): readonly string[]
  /** Returns the edges of the site that gossip does not list. One that is stopping still answers. */
  absent(): readonly string[]
  /** Returns the edges that may have a block, the likely ones first. */
  sources(): readonly string[]
  /** Returns how many edges must have a part before it is confirmed. */
  copies(): number
  ask(peer: string, request: CopyRequest): Promise<CopyReply>
  download(peer: string, cid: CID, signal: AbortSignal): Promise<Uint8Array>
}

export interface CopiesOptions {
  readonly pins: PinnedObjects
  readonly keys: InternalKeys
  readonly edges: SiteEdges
  readonly bytesMax: number
  readonly secretBytes: (count: number) => Buffer
  readonly clock: Clock
  readonly date: () => number
  readonly clockHistory: ClockHistory
  readonly onFull?: () => void
  readonly onIncomplete: () => void
}

/** An edge answers after this time at the latest, also if its copy is still running. */
export const answerMs = 3000
const copyMsMax = 600_000
/** Minimum interval between reads of the index. */
const reviewMsMin = 10_000
const afterChangeMs = 30_000
const reviewMsMax = 3_600_000
const sparesMax = 5
const readAheadBlocks = 4
/** Shorter parts could have the same encrypted bytes, and so one root, which would be freed with the first of them. */
const paddedBytes = 32
const never = Number.POSITIVE_INFINITY

export class ObjectCopies implements ObjectSpace {
  readonly keys: InternalKeys
  readonly date: () => number
  readonly #options: CopiesOptions
  readonly #keeper: PartKeeper
  #replicas = ''
  /** The first review also pins the parts again that a damaged or restored list lacks. */
  #reviewAt = -never
  #reviewedAt = -never
  /** Time as of which this edge holds everything in the index. */
  #completeAt = -never
  /** From this time on, the replicas are asked until each has all that the index named then. */
  #wantedAt = never
  #isShared = false
  #isBusy = false
  /** An empty list may have been lost. Only the index can tell. */
  #mayLackList: boolean
  /** Edge to ask first for blocks. */
  #source: string | undefined
  /** Writers of the parts that are being copied, by root. One that is stopping is no longer among the sources. */
  readonly #writers = new Map<string, string>()

  get usedBytes(): number {
    return this.#keeper.usedBytes
  }

  constructor(options: CopiesOptions) {
    const { pins, keys, date, clockHistory } = options
    this.#options = options
    this.keys = keys
    this.date = date
    this.#keeper = new PartKeeper({
      ...options,
      now: this.now,
      clockHistory,
    })
    this.#mayLackList = this.#keeper.isEmpty
    pins.connect({
      download: (cid, signal) => this.#download(cid, signal),
      onLost: () => {
        this.#completeAt = -never
        this.#reviewSoon()
      },
    })
  }

  readonly now = (): number => this.#options.clock.now()

  readonly newId = (): string => this.#options.secretBytes(16).toString('hex')

  readonly changed = (): void => {
    this.#wantedAt = Math.min(this.#wantedAt, this.now() + afterChangeMs)
  }

  /** Whether objects could be lost with this edge. */
  get isUnshared(): boolean {
    return !this.#keeper.isEmpty && !(this.#isShared && this.#replicas === `${this.#replicasNow()}`)
  }

  /** Whether stored parts may still lack their pins. */
  get awaitsIndex(): boolean {
    if (!this.#mayLackList) return false
    // An only edge with a full disk is no replica.
    const replicas = this.#replicasNow()
    return replicas.length === 0 || replicas.includes(this.#options.edges.self)
  }

  async write({ size, chunks }: Content): Promise<Part> {
    // The index is created here, before the review of a replica that gets the part would create it there.
    if ((await this.keys.exists()) === false) await this.keys.get(partPrefix)
    const key = this.#options.secretBytes(32)
    const root = await this.#keeper.add(size, ciphered(padded(exactly(chunks, size), size), key, 0))
    this.changed()
    await this.#copy(root, size)
    // Restarts the grace period within which the index must reference the part.
    await this.#keeper.hold(root, size)
    return { root, key: key.toString('base64url'), size }
  }

  read({ root, key }: Part, range: ByteRange, signal: AbortSignal): AsyncIterable<Uint8Array> {
    const { pins } = this.#options
    // The reader of files references blocks weakly, and no cache holds these.
    const recent: Uint8Array[] = []
    const get = async (cid: CID, signal: AbortSignal): Promise<Uint8Array> => {
      const bytes = await pins.get(cid, signal)
      if (recent.push(bytes) > readAheadBlocks) recent.shift()
      return bytes
    }
    const chunks = readFile({ get, cid: parseCid(root), ...range, windowBlocks: readAheadBlocks, signal })
    return ciphered(chunks, Buffer.from(key, 'base64url'), range.start)
  }

  /** Faults: store/full, content/*. */
  async answer(request: CopyRequest, from: string): Promise<CopyReply> {
    if (request.kind === 'review') {
      if (this.#completeAt >= this.now() - request.ageMsMax) return { state: 'done' }
      this.#reviewSoon()
      return { state: 'running' }
    }
    this.#source = from
    this.#writers.set(request.root, from)
    this.#reviewAt = Math.min(this.#reviewAt, this.now() + graceMs)
    const held = this.#keeper.hold(request.root, request.size)
    const holding = held
      .finally(() => this.#writers.delete(request.root))
      .then(
        () => 'done' as const,
        error => (error instanceof QuotaFault ? ('over quota' as const) : Promise.reject(error)),
      )
    return { state: (await within(this.#options.clock, answerMs, holding)) ?? 'running' }
  }

  /** Call it every few seconds. It returns at once while an earlier call runs. */
  async tick(): Promise<void> {
    if (this.#isBusy) return
    this.#isBusy = true
    try {
      const replicas = this.#replicasNow()
      if ((`${replicas}` !== this.#replicas || this.#wantedAt === never) && !this.#keeper.isEmpty) {
        this.#wantedAt = this.now()
        this.#isShared = false
      }
      this.#replicas = `${replicas}`
      const isReplica = replicas.includes(this.#options.edges.self)
      if (this.now() >= this.#wantedAt) await this.#askReplicas(replicas, isReplica)
      if (isReplica && this.now() >= this.#reviewAt) await this.#review()
    } finally {
      this.#isBusy = false
    }
  }

  #replicasNow(): readonly string[] {
    const { ranked, replicasMax } = this.#options.edges
    return ranked().slice(0, replicasMax)
  }

  #reviewSoon(): void {
    this.#reviewAt = Math.min(this.#reviewAt, this.#reviewedAt + reviewMsMin)
  }

  async #review(): Promise<void> {
    const startedAt = this.now()
    this.#reviewAt = never
    this.#reviewedAt = startedAt
    // A read would create the index of an unused bucket. Without a read, the review must not count as complete.
    const hasIndex = !this.#keeper.isEmpty || (await this.keys.exists().catch(withoutFault))
    if (hasIndex === false) return void (this.#mayLackList = false)
    const outcome = hasIndex && (await this.#keeper.review().catch(withoutFault))
    if (outcome !== undefined) this.#mayLackList = false
    if (outcome?.isComplete) this.#completeAt = startedAt
    else if (outcome !== undefined) this.#options.onIncomplete()
    const restMs = outcome?.hasUnnamed ? graceMs + 1 : this.#keeper.isEmpty ? never : reviewMsMax
    this.#reviewAt = Math.min(this.#reviewAt, this.now() + (outcome?.isComplete ? restMs : reviewMsMin))
  }

  /** Replicas always outrank the others, so two edges never rely on each other. */
  async #askReplicas(replicas: readonly string[], isReplica: boolean): Promise<void> {
    const { self, ask } = this.#options.edges
    const wantedAt = this.#wantedAt
    this.#wantedAt = never
    const request = { kind: 'review', ageMsMax: Math.floor(this.now() - wantedAt) } as const
    const asking = replicas.map(async peer => {
      const reply = await (peer === self ? this.answer(request, self) : ask(peer, request)).catch(
        withoutFault,
      )
      this.#isShared ||= peer !== self && reply?.state === 'done'
      return reply?.state === 'done'
    })
    const isDone = (await Promise.all(asking)).every(Boolean) && replicas.length > 0
    if (!isDone) return void (this.#wantedAt = wantedAt)
    if (!isReplica && replicas.length >= this.#options.edges.copies()) {
      this.#completeAt = -never
      await this.#keeper.releaseCopied(wantedAt)
    }
    const restMs = this.#keeper.isEmpty ? never : isReplica ? reviewMsMax : graceMs
    this.#wantedAt = Math.min(this.#wantedAt, this.now() + restMs)
  }

  /**
   * Asks all other replicas, and waits for the first copy. If they fail, further edges are asked, and
   * last those that may be stopping.
   */
  async #copy(root: string, size: number): Promise<void> {
    const { edges, bytesMax } = this.#options
    if (edges.copies() < 2) return
    const endsAt = this.now() + copyMsMax
    const copyTo = async (peer: string): Promise<void> => {
      while (this.now() < endsAt) {
        const { state } = await edges.ask(peer, { kind: 'hold', root, size })
        if (state === 'done') return
        if (state === 'over quota') throw new QuotaFault(bytesMax)
        await this.#keeper.hold(root, size)
      }
      throw new Fault('net/unreachable', 'the copy took too long')
    }
    const spares = edges.ranked().slice(edges.replicasMax, edges.replicasMax + sparesMax)
    const isAlone = edges.live().every(peer => peer === edges.self)
    let why = isAlone
      ? 'the other edges do not answer'
      : 'the other edges are offline or cannot write to their disks'
    const absent = edges.absent()
    for (const group of [this.#replicasNow(), ...spares.map(peer => [peer]), absent]) {
      try {
        return await Promise.any(group.filter(peer => peer !== edges.self).map(copyTo))
      } catch (all) {
        for (const error of (all as AggregateError).errors) {
          if (!isFault(error) || error instanceof QuotaFault) throw error
          if (group !== absent) why = error.message
        }
      }
    }
    throw new Fault(
      'net/unreachable',
      `the object was not stored, because no second edge accepted it: ${why}`,
      {
        hint: '`inxt doctor` shows which edges are down or cannot write.',
      },
    )
  }

  async #download(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    const { self, sources, download } = this.#options.edges
    const all = [...sources(), ...this.#writers.values()].filter(peer => peer !== self)
    for (const peer of new Set([...all.filter(peer => peer === this.#source), ...all])) {
      try {
        const { bytes } = verifiedBlock(cid, await download(peer, cid, signal))
        this.#source = peer
        return bytes
      } catch (error) {
        signal.throwIfAborted()
        if (!isFault(error)) throw error
      }
    }
    throw new Fault('content/missing', 'no reachable edge has the content of the object')
  }
}

async function* padded(chunks: AsyncIterable<Uint8Array>, size: number) {
  yield* chunks
  if (size < paddedBytes) yield new Uint8Array(paddedBytes - size)
}

async function* ciphered(chunks: AsyncIterable<Uint8Array>, key: Uint8Array, offset: number) {
  const cipher = cipherAt(key, offset)
  for await (const chunk of chunks) {
    await inSlice()
    yield cipher.update(chunk)
  }
}
