// Follows the contracts on a chain and keeps one registry up to date while the process runs.
//
// Every `pollMs` it requests the newest block and accepts what a quorum of the endpoints returns (endpoint-quorum.ts);
// sync-registry.ts does the rest. Without a quorum it tries again after growing pauses, and the registry serves the
// last known state, whose age status() returns. After every failure the chain id and the code at the addresses are
// checked again, because another chain may answer on the same port. The registry is stored on disk, so that a start
// only needs the newest blocks; an unusable checkpoint is rebuilt from the chain. The first read of a long history
// takes hours at some endpoints, so it is stored as well, and continued after a restart. Rejected: subscriptions over
// WebSocket, which need the same polling for missed events.

import { randomBytes } from 'node:crypto'
import { backoffDelayMs } from '../../base/backoff.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { type Clock, delay, realClock } from '../../base/io/clock.ts'
import type { Meter } from '../../base/meter.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { isPrivateNetwork, knownChain } from '../deployment/known-chains.ts'
import { followedContracts, sources } from '../names/event-signatures.ts'
import { type Changes, createRegistry, type Registry, type RegistryOptions } from '../names/registry.ts'
import type { BlockRef } from '../names/undo-log.ts'
import { createBlockTimes } from '../sync/block-times.ts'
import { ChainPace, type Pace } from '../sync/chain-pace.ts'
import { createEndpointQuorum, type EndpointQuorum } from '../sync/endpoint-quorum.ts'
import { RegistrySync, type RereadDepth, type Snapshots, type SyncProgress } from '../sync/sync-registry.ts'
import type { EndpointStatus } from '../sync/vote-on-answer.ts'
import { createChain } from './chain-endpoint.ts'
import type { Rpc } from './json-rpc.ts'
import { minesOnDemand } from './mines-on-demand.ts'
import { openSavedRegistry, type SavedRegistry } from './saved-registry.ts'

/** Decides when the chain is read again, in place of `pollMs`. */
export interface PollSchedule {
  readonly pauseMsMax: number
  /** Called when the registry has reached the newest block. Never rejects with a Fault. */
  wait(status: Pick<FollowStatus, 'height' | 'pace'>, signal: AbortSignal): Promise<void>
  /** Called when a round has failed. */
  failed(): void
}

export interface FollowOptions {
  /** Several endpoints must agree. */
  readonly rpc: Rpc | readonly Rpc[]
  /** Number of endpoints that must agree; a majority by default. */
  readonly quorum?: number
  readonly addresses: Addresses
  readonly checkpointFile?: string
  /** URLs of edges whose registry may be copied. With any list, registered edges serve as a last resort. */
  readonly edges?: readonly string[]
  readonly pollMs?: number
  readonly schedule?: PollSchedule | undefined
  readonly backoffMaxMs?: number
  /** Minimum interval between checkpoint writes. The checkpoint is also written on shutdown. */
  readonly checkpointMs?: number
  readonly depthMax?: number
  readonly rangeMax?: number
  /** How far in the future a block's timestamp may be. Unlimited on a development chain, whose clock tests change. */
  readonly futureMsMax?: number
  readonly clock?: Clock
  readonly meter?: Meter
  readonly claimsAt?: RegistryOptions['claimsAt']
  readonly onChanges?: (changes: Changes) => void
  /** Called for each block with events, even before readers see the block. */
  readonly onBlock?: (changes: Changes) => void
  /** Awaited when the registry has reached the newest block. A Fault fails the round. */
  readonly afterRound?: ((head: BlockRef) => Promise<void>) | undefined
  /** Called while a long history is read. */
  readonly onProgress?: (progress: SyncProgress) => void
  /** Called for a failed round, missing logs, or a checkpoint that could not be read or written. */
  readonly onFault?: (fault: Fault) => void
  /** Called on the first successful checkpoint write after failures. */
  readonly onRecovered?: () => void
  /** Called for an endpoint that lies, lags or does not answer while the others do. */
  readonly onWarning?: (host: string, what: string) => void
}

export interface FollowStatus {
  /** -1 before the first block. */
  readonly height: number
  /** Time since the registry was last up to date; Infinity if it never was. */
  readonly behindMs: number
  /** Timestamp of the newest block at that time. */
  readonly minedAt?: number | undefined
  /** Whether the newest block was old at the last request, on a chain with regular blocks. */
  readonly pace: Pace
  /** Minimum age of that block. */
  readonly blockAgeMs: number
  /** Hosts of all endpoints. */
  readonly endpoint: string
  readonly endpoints: readonly EndpointStatus[]
  /** Whether the registry was recently up to date and the last round succeeded. */
  readonly healthy: boolean
  /** Why the last round failed. */
  readonly fault: Fault | undefined
}

export interface CatchUpOptions {
  /** Restarts the deadline after each range of old blocks. */
  readonly whileReading?: boolean
  /** Rejects at the first failed round. */
  readonly untilFault?: boolean
}

const defaults = { pollMs: 300, backoffMaxMs: 5_000, checkpointMs: 5_000, depthMax: 64 }
/** Missed rounds after which the registry counts as stale. */
const missedMax = 10
/** The chain id of anvil and other development chains. */
const developmentChainId = 31_337

const watched = [...sources, 'TeamRegistry'] as const

/** Such a chain is read from one node, whose last blocks may be undone, and its timestamps decide nothing. */
function isOwnChain(addresses: Addresses): boolean {
  return addresses.chainId === developmentChainId || isPrivateNetwork(addresses)
}

async function checkChain(chain: EndpointQuorum, { chainId, contracts }: Addresses): Promise<void> {
  const found = await chain.chainId()
  if (found !== chainId) {
    throw new Fault('chain/mismatch', `${chain.host} is chain ${found}, not ${chainId}.`)
  }
  for (const source of watched) {
    const { address, codeHash } = contracts[source] ?? {}
    if (address === undefined) continue
    const there = await chain.codeHash(address)
    if (there === codeHash) continue
    const what = there ? `not the ${source}` : 'no contract'
    throw new Fault('chain/mismatch', `${chain.host} has ${what} at ${address}.`)
  }
}

/**
 * An endpoint that has deleted old receipts answers that there were no events. The NameRegistry has one from its
 * constructor; that of the first deployment had none.
 */
async function checkHistory(chain: EndpointQuorum, { chainId, format, contracts }: Addresses): Promise<void> {
  const { address, blockNumber } = contracts.NameRegistry
  if (format === 1 || chainId === developmentChainId || (await chain.hasLogs(blockNumber, address))) return
  const what = `${chain.host} has no events of block ${blockNumber}, in which the contracts were created.`
  throw new Fault('chain/unreachable', what, {
    hint: 'Use an endpoint that keeps the receipts of all blocks since then, or name edges in chain.snapshots.',
  })
}

function quorumOf(options: Settled, pace: ChainPace): EndpointQuorum {
  const { rpc, addresses, clock } = options
  return createEndpointQuorum({
    endpoints: [rpc].flat().map(createChain),
    need: options.quorum,
    blockMs: knownChain(addresses.chainId).blockMs,
    stalledMs: () => pace.limits().stalledMs,
    now: clock.now,
    // A monotonic clock stops while the machine sleeps, and all later blocks would seem to be of the future.
    date: Date.now,
    onWarning: options.onWarning,
    futureMsMax: options.futureMsMax ?? (isOwnChain(addresses) ? Number.POSITIVE_INFINITY : undefined),
  })
}

/**
 * Waits only for reading the checkpoint. Faults are reported to `onFault`, except `config/invalid` for an impossible
 * quorum.
 */
export async function followChain(given: FollowOptions): Promise<Follower> {
  const options = { ...defaults, clock: realClock, onFault: () => {}, ...given }
  const { addresses, depthMax, meter, claimsAt } = options
  const { name, blockMs } = knownChain(addresses.chainId)
  const pace = new ChainPace(name === undefined ? undefined : blockMs)
  const chain = quorumOf(options, pace)
  const seed = randomBytes(4).readInt32LE()
  const registry = createRegistry({ ...followedContracts(addresses), seed, depthMax, meter, claimsAt })
  const saved = await openSavedRegistry({ ...options, file: options.checkpointFile }, registry)
  return new Follower(options, chain, registry, saved, pace)
}

type Settled = Required<Pick<FollowOptions, 'clock' | 'onFault'>> & FollowOptions & typeof defaults

/** The contracts of the first deployment have other views, and few names. */
function snapshotsOf({ rpc, addresses, edges, onWarning }: Settled): Snapshots | undefined {
  if (edges === undefined || addresses.format === 1) return undefined
  if (edges.length === 0 && isPrivateNetwork(addresses)) return undefined
  const endpoints = [rpc].flat()
  // Loaded only when it is used, because it needs the interfaces of the contracts.
  let opened: Promise<Snapshots> | undefined
  const open = (): Promise<Snapshots> =>
    (opened ??= import('./registry-from-edge.ts').then(
      ({ EdgeSnapshots }) => new EdgeSnapshots({ endpoints, addresses, edges, onWarning }),
    ))
  return {
    next: async (draft, further) =>
      edges.length + further.length > 0 ? (await open()).next(draft, further) : undefined,
    isTrue: async (draft, latest, known) => (await open()).isTrue(draft, latest, known),
  }
}

export class Follower {
  /** Available immediately, with the checkpoint's data until the chain is read. */
  readonly registry: Registry
  readonly #options: Settled
  readonly #chain: EndpointQuorum
  readonly #saved: SavedRegistry
  readonly #sync: RegistrySync
  readonly #blockTimes = createBlockTimes()
  readonly #pace: ChainPace
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  /** Called after each round that reached the newest block or failed. */
  readonly #waiting = new Set<(fault?: Fault) => void>()
  #caughtUpAt = Number.NEGATIVE_INFINITY
  #progressAt = Number.NEGATIVE_INFINITY
  #woken = new AbortController()
  #pauseMs = 0
  #latestMinedAt: number | undefined
  #minedAt: number | undefined
  #request = { askedAt: 0, date: 0 }
  /** Undefined until an old block raises the question. */
  #minesOnDemand: boolean | undefined
  #fault: Fault | undefined
  #failures = 0
  #moves = 0
  #isChainChecked = false

  constructor(
    options: Settled,
    chain: EndpointQuorum,
    registry: Registry,
    saved: SavedRegistry,
    pace: ChainPace,
  ) {
    this.#pace = pace
    this.registry = registry
    this.#options = options
    this.#chain = chain
    this.#saved = saved
    this.#sync = this.#createSync()
    this.#running = this.#run()
  }

  status(): FollowStatus {
    const behindMs = this.#options.clock.now() - this.#caughtUpAt
    return {
      height: this.registry.head()?.number ?? -1,
      behindMs,
      minedAt: this.#minedAt,
      pace: this.#minesOnDemand === false ? this.#pace.pace() : 'fresh',
      blockAgeMs: this.#pace.ageMs(),
      endpoint: this.#chain.host,
      endpoints: this.#chain.endpoints(),
      healthy: this.#fault === undefined && behindMs <= this.#pauseMs + missedMax * this.#options.pollMs,
      fault: this.#fault,
    }
  }

  /**
   * Resolves when the registry has the newest block. Rejects with `chain/mismatch` as soon as another chain is
   * detected, and with `chain/unreachable` at the deadline. The follower continues either way.
   */
  caughtUp(deadlineMs: number, { whileReading, untilFault }: CatchUpOptions = {}): Promise<void> {
    if (this.#fault === undefined && this.#caughtUpAt > Number.NEGATIVE_INFINITY) return Promise.resolve()
    if (untilFault && this.#fault !== undefined) return Promise.reject(this.#fault)
    const { clock } = this.#options
    return new Promise((resolve, reject) => {
      const onRound = (fault?: Fault): void => {
        if (fault === undefined || fault.code === 'chain/mismatch' || untilFault) end(fault)
      }
      const end = (fault?: Fault): void => {
        this.#waiting.delete(onRound)
        cancel()
        if (fault) reject(fault)
        else resolve()
      }
      const onDeadline = (): void => {
        const leftMs = this.#progressAt + deadlineMs - clock.now()
        const what = `${this.#chain.host} could not be followed in ${deadlineMs} ms.`
        if (whileReading && leftMs > 0) cancel = clock.after(leftMs, onDeadline)
        else end(this.#fault ?? new Fault('chain/unreachable', what))
      }
      let cancel = clock.after(deadlineMs, onDeadline)
      this.#waiting.add(onRound)
    })
  }

  /** Starts the next round at once, for a caller that knows of a new block. */
  wake(): void {
    this.#woken.abort()
  }

  /** Reads blocks again whose logs may have been incomplete. Call `endRereading` when the registry is right. */
  reread(depth: RereadDepth): void {
    this.#sync.reread(depth)
    this.wake()
  }

  isRereading(): boolean {
    return this.#sync.isRereading()
  }

  endRereading(): void {
    this.#sync.endRereading()
  }

  /** Stops and writes the checkpoint. */
  async stop(): Promise<void> {
    this.#stopped.abort()
    this.wake()
    await this.#running
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopped
    while (!signal.aborted) {
      this.#woken = new AbortController()
      this.#pauseMs = await this.#round()
      await this.#saved.save(this.#sync.draft(), true)
      const schedule = this.#fault === undefined && this.#moves === 0 ? this.#options.schedule : undefined
      this.#pauseMs = schedule?.pauseMsMax ?? this.#pauseMs
      await (schedule?.wait(this.status(), this.#woken.signal) ?? delay(this.#pauseMs, this.#woken.signal))
    }
    await this.#saved.save(this.#sync.draft(), false)
  }

  /** Returns the pause before the next round. */
  async #round(): Promise<number> {
    const { addresses, backoffMaxMs, clock, onFault, pollMs } = this.#options
    try {
      if (!this.#isChainChecked) await checkChain(this.#chain, addresses)
      this.#isChainChecked = true
      this.#request = { askedAt: clock.now(), date: Date.now() }
      const outcome = await this.#sync.round()
      if (this.#pace.pace() === 'fresh') this.#minesOnDemand = undefined
      else this.#minesOnDemand ??= await minesOnDemand([this.#options.rpc].flat())
      if (outcome === 'level') await this.#options.afterRound?.(this.registry.head()!)
      this.#fault = undefined
      this.#failures = 0
      // A chain that changed during the round is read again at once. If it keeps changing, the usual pause applies.
      this.#moves = outcome === 'moved' ? this.#moves + 1 : 0
      if (this.#moves > 0) return this.#moves === 1 ? 0 : pollMs
      this.#caughtUpAt = clock.now()
      this.#minedAt = this.#latestMinedAt
      for (const onRound of [...this.#waiting]) onRound()
      return this.#blockTimes.pauseMs(Date.now(), pollMs)
    } catch (error) {
      if (!isFault(error)) throw error
      if (this.#stopped.signal.aborted) return 0
      this.#fault = error
      this.#isChainChecked = false
      this.#options.schedule?.failed()
      onFault(error)
      for (const onRound of [...this.#waiting]) onRound(error)
      return backoffDelayMs(pollMs, this.#failures++, backoffMaxMs)
    }
  }

  #createSync(): RegistrySync {
    const options = this.#options
    const chain = this.#chain
    const { addresses, clock } = options
    const { address, blockNumber } = addresses.contracts.NameRegistry
    const isChecked = addresses.format !== 1 && !isPrivateNetwork(addresses)
    return new RegistrySync({
      ...options,
      chain,
      onLatest: latest => {
        this.#latestMinedAt = latest.minedAt
        this.#blockTimes.note(latest)
        if (!isPrivateNetwork(addresses))
          this.#pace.note(latest, { ...this.#request, answeredAt: clock.now() })
      },
      registry: this.registry,
      blockMs: knownChain(addresses.chainId).blockMs,
      ...(isOwnChain(addresses) && { behindMax: 0 }),
      draft: this.#saved.draft,
      snapshots: snapshotsOf(options),
      now: clock.now,
      confirm: () => checkChain(chain, addresses),
      confirmHistory: () => checkHistory(chain, addresses),
      hasHistory: async () => !isChecked || (await chain.hasLogs(blockNumber, address)),
      addresses: watched.flatMap(name => addresses.contracts[name]?.address ?? []),
      deployedAtBlock: addresses.deployedAtBlock,
      onGap: options.onFault,
      onRange: async progress => {
        if (this.#stopped.signal.aborted) throw new Fault('chain/unreachable', 'The edge is stopping.')
        this.#progressAt = clock.now()
        options.onProgress?.(progress)
        await this.#saved.save(this.#sync.draft(), true)
      },
    })
  }
}
