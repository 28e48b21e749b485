// Tracks which entries of an open network have lapsed, and which of those are abandoned.
//
// Lapsing follows from the chain alone. But an edge without gas serves without renewing, and
// a partition must not take it out of a quorum. So a lapsed entry is abandoned only if its edge has not answered for as
// long. The result is saved, because a start without endpoints cannot derive it.

import { join } from 'node:path'
import { LRUCache } from 'lru-cache'
import * as v from 'valibot'
import { openStateFile, type StateFile } from '../../base/io/state-file.ts'
import { hex, type Infer, wholeNumber } from '../../base/schema.ts'
import { type Addresses, networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import type { Follower } from '../../registry-contract/io/follow-chain.ts'
import { lapseMs, minedAtOf, notRenewedSince, renewalMs } from '../../registry-contract/names/lapse.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import type { Chain } from '../../registry-contract/sync/endpoint-quorum.ts'
import { createRenewalSearch } from '../../registry-contract/sync/find-renewals.ts'
import type { EdgeContext } from '../edge-context.ts'

const content = v.object({
  version: v.literal(1),
  network: v.string(),
  abandoned: v.array(hex(32)),
  answeredAt: v.array(v.tuple([hex(32), wholeNumber])),
})

/** Age of a renewal from which the edge is asked whether it is alive. */
const overdueMs = 2 * renewalMs
/** Pauses between these questions. An abandoned edge that is back in gossip is asked sooner. */
const askMs = { usual: 86_400_000, returned: 600_000 }
/** Limit of one update. */
const askedMax = 32

export interface RenewalSources {
  readonly chain: Pick<Chain, 'block' | 'logsBetween' | 'hasLogs'>
  readonly follower: Pick<Follower, 'registry' | 'status'>
  readonly addresses: Addresses
}

export interface Liveness {
  /** Whether gossip knows the edge to be alive. */
  isMember(edge: EdgeEntry): boolean
  /** Whether the edge answers a request with its key. */
  answers(edge: EdgeEntry): Promise<boolean>
}

type Keyed = Pick<EdgeEntry, 'peerKey'>

const keysOf = (edges: readonly Keyed[]): Set<string> => new Set(edges.map(({ peerKey }) => peerKey))
const isSame = (a: ReadonlySet<string>, b: ReadonlySet<string>): boolean =>
  a.size === b.size && a.isSubsetOf(b)

export class Renewals {
  readonly #sources: RenewalSources
  readonly #search: ReturnType<typeof createRenewalSearch>
  /** Times of blocks, by the revision of the registry and their number. */
  readonly #times = new LRUCache<string, number>({ max: 256 })
  readonly #askedAt = new Map<string, number>()
  #answeredAt = new Map<string, number>()
  #lapsed: ReadonlySet<string> = new Set()
  #abandoned: ReadonlySet<string> = new Set()
  #file!: StateFile<Infer<typeof content>>

  private constructor(sources: RenewalSources) {
    this.#sources = sources
    this.#search = createRenewalSearch(sources.chain, sources.follower.registry, sources.addresses)
  }

  static async open(
    { folder, log, stack }: Pick<EdgeContext, 'folder' | 'log' | 'stack'>,
    sources: RenewalSources,
  ): Promise<Renewals> {
    const self = new Renewals(sources)
    const network = networkIdOf(sources.addresses)
    const parse = (json: unknown) => (v.is(content, json) ? [json] : undefined)
    const text = (): string =>
      JSON.stringify({
        version: 1,
        network,
        abandoned: [...self.#abandoned],
        answeredAt: [...self.#answeredAt],
      })
    self.#file = await openStateFile(join(folder, 'renewals.json'), { parse, text }, log)
    stack.defer(() => self.#file.close())
    const saved = self.#file.restored.find(one => one.network === network)
    self.#lapsed = self.#abandoned = new Set(saved?.abandoned)
    self.#answeredAt = new Map(saved?.answeredAt)
    return self
  }

  /** Returns the keys of lapsed entries, and the same set until it changes. */
  readonly lapsed = (): ReadonlySet<string> => this.#lapsed

  isLapsed({ peerKey }: Keyed): boolean {
    return this.#lapsed.has(peerKey)
  }

  isAbandoned({ peerKey }: Keyed): boolean {
    return this.#abandoned.has(peerKey)
  }

  /** Returns undefined while the last renewal is unknown. Faults of the chain. */
  async renewedAt({ renewedBlock }: EdgeEntry): Promise<number | undefined> {
    return renewedBlock === undefined ? undefined : this.#minedAt(renewedBlock)
  }

  /** Reads some of the logs that tell unknown renewals. Faults of the chain. */
  async search(): Promise<void> {
    const { minedAt } = this.#sources.follower.status()
    if (minedAt !== undefined) await this.#search(minedAt)
  }

  /** Returns whether a set has changed. Faults of the chain. */
  async update(liveness: Liveness): Promise<boolean> {
    const { follower } = this.#sources
    const now = follower.status().minedAt
    if (now === undefined) return false
    const edges = follower.registry.edges()
    // The registry of another edge has no renewals, and must not bring abandoned entries back.
    const unproven = edges.filter(edge => edge.renewedBlock === undefined && this.isAbandoned(edge))
    const overdue = [...unproven, ...(await notRenewedSince(edges, now - overdueMs, this.#minedAt))]
    const lapsed = [...unproven, ...(await notRenewedSince(overdue, now - lapseMs, this.#minedAt))]
    await this.#ask(overdue, now, liveness)
    const isSilent = ({ peerKey }: Keyed): boolean =>
      (this.#abandoned.has(peerKey) || this.#askedAt.has(peerKey)) &&
      (this.#answeredAt.get(peerKey) ?? 0) <= now - lapseMs
    const next = { lapsed: keysOf(lapsed), abandoned: keysOf(lapsed.filter(isSilent)) }
    if (isSame(next.lapsed, this.#lapsed) && isSame(next.abandoned, this.#abandoned)) return false
    this.#lapsed = next.lapsed
    this.#abandoned = next.abandoned
    this.#file.write()
    return true
  }

  async #ask(overdue: readonly EdgeEntry[], now: number, { isMember, answers }: Liveness): Promise<void> {
    const keys = keysOf(overdue)
    for (const key of this.#askedAt.keys()) if (!keys.has(key)) this.#askedAt.delete(key)
    for (const [key, at] of this.#answeredAt) if (at <= now - lapseMs) this.#answeredAt.delete(key)
    const due = overdue.filter(edge => {
      const passedMs = now - (this.#askedAt.get(edge.peerKey) ?? 0)
      return this.isAbandoned(edge) ? isMember(edge) && passedMs >= askMs.returned : passedMs >= askMs.usual
    })
    const ask = async (edge: EdgeEntry): Promise<void> => {
      this.#askedAt.set(edge.peerKey, now)
      if (!(await answers(edge))) return
      this.#answeredAt.set(edge.peerKey, now)
      this.#file.write()
    }
    await Promise.all(due.slice(0, askedMax).map(ask))
  }

  readonly #minedAt = async (block: number): Promise<number> => {
    const key = `${this.#sources.follower.registry.revision()} ${block}`
    const at = this.#times.get(key) ?? (await minedAtOf(this.#sources.chain, block))
    this.#times.set(key, at)
    return at
  }
}
