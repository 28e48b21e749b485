// Spreads the changes of domains between edges.
//
// The edge that accepts a change sends it to all others at once. Each edge also compares its logs with one other edge
// at intervals, and with every edge that appears, so it catches up after a restart or a partition. Every receiver
// verifies the signatures itself.

import { hash } from 'node:crypto'
import * as v from 'valibot'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { within } from '../../base/concurrency/within.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import { startInterval } from '../../base/io/interval.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { shuffle } from '../../base/random.ts'
import { wholeNumber } from '../../base/schema.ts'
import type { Work } from '../../base/work-in-steps.ts'
import { settingDefinitions } from '../../config/all-settings.ts'
import { type Ask, openJsonRequests } from '../../overlay/io/json-requests.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { idOfSigned } from '../../resolver/changes/change.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { memoryOfChanges } from '../../resolver/changes/memory-of-change.ts'
import { readPages } from '../../resolver/changes/read-pages.ts'
import { type SignedChange, signedChange } from '../../resolver/changes/signed-change.ts'
import type { BaseHost } from '../host.ts'
import { type ChangeLogs, type Claimant, logKey } from './change-logs.ts'

const claimant = { domain: v.string(), owner: v.string() }
const request = v.variant('kind', [
  v.object({ kind: v.literal('take'), ...claimant, changes: v.array(signedChange) }),
  v.object({ kind: v.literal('compare'), digest: v.string(), withSecrets: v.optional(v.boolean()) }),
  v.object({
    kind: v.literal('give'),
    ...claimant,
    known: v.array(v.string()),
    from: v.optional(wholeNumber, 0),
  }),
])
const response = v.object({
  /** The ids of `secrets` are listed only on request. */
  logs: v.optional(
    v.array(v.object({ ...claimant, digest: v.string(), secrets: v.optional(v.array(v.string())) })),
  ),
  changes: v.optional(v.array(signedChange)),
  next: v.optional(wholeNumber),
})

const roundIntervalMs = 5000
const firstRoundsMs = 500
/** One round compares with at most this many edges that have just appeared. */
const partnersMax = 4
/** A registered edge that reaches nobody for this long relies on its own files. */
const aloneMs = 15_000
/** How long the sender of a change waits for the other edges. */
const spreadMs = 2000
const logsAtOnce = 8
const unheardMax = 32
const logBytesMax = settingDefinitions['zones.bytesMax'].max

interface Summary {
  readonly digest: string
  readonly logs: (Claimant & { digest: string })[]
}

export class LogExchange {
  readonly #logs: ChangeLogs
  readonly #host: BaseHost
  readonly #onCaughtUp: () => void
  readonly #heldSecrets: (log: ChangeLog) => string[]
  readonly #ask: Ask<typeof request, typeof response>
  /** Members that were alive in the last round. */
  #known: ReadonlySet<PeerId> = new Set()
  /** Members that this edge has caught up with since it started. */
  readonly #heard = new Set<PeerId>()
  /** Like `#heard`, but also with the members of which a log was refused. */
  readonly #compared = new Set<PeerId>()
  #summary: Promise<Summary> | undefined
  #aloneSince: number | undefined
  #hasCaughtUp: boolean

  /** `onCaughtUp` is called when `hasCaughtUp` or `unheard` changes after a comparison. */
  constructor(
    host: BaseHost,
    logs: ChangeLogs,
    onCaughtUp: () => void,
    heldSecrets: (log: ChangeLog) => string[] = () => [],
  ) {
    this.#heldSecrets = heldSecrets
    this.#host = host
    this.#logs = logs
    this.#onCaughtUp = onCaughtUp
    const address = host.settings['edge.address']
    this.#hasCaughtUp = host.registry.edges().every(edge => edge.address === address)
    this.#ask = openJsonRequests(host.peers.channel, host.log, {
      name: 'domain-changes',
      request,
      response,
      bytesMax: 3 * host.settings['zones.bytesMax'] + 2 ** 20,
      timeoutMs: 20_000,
      isBulk: true,
      answer: async (asked, from) => {
        if (asked.kind === 'give') return logs.find(asked)?.page(asked.known, asked.from) ?? { changes: [] }
        if (asked.kind === 'compare') {
          if (asked.withSecrets) return { logs: await this.#holdings() }
          const { digest, logs } = await this.#summarize()
          return digest === asked.digest ? {} : { logs }
        }
        // A compaction ends changes that earlier ones replace, and this edge may have missed those.
        const needsAll = asked.changes.some(({ body }) => body.includes('"compaction":'))
        await this.#take(from, asked, needsAll ? await this.#fetch(from, asked) : asked.changes)
        return {}
      },
    })
    logs.onChange(() => {
      this.#summary = undefined
    })
    const pauseMs = (): number => (this.#hasCaughtUp ? roundIntervalMs : firstRoundsMs)
    const onBug = (err: unknown): void => host.log.error({ err }, 'comparing the changes of domains failed')
    host.stack.defer(startInterval(pauseMs, () => this.round(), onBug, host.clock))
  }

  /** False after a start, until this edge knows which domains have changes. */
  get hasCaughtUp(): boolean {
    return this.#hasCaughtUp
  }

  hasComparedWith(peer: PeerId): boolean {
    return this.#compared.has(peer)
  }

  /** Returns the domains of which no other edge has both the changes and the secrets that this one has. */
  async unshared(): Promise<string[]> {
    const ofOthers = await mapConcurrently(this.#others(), partnersMax, async peer => {
      const answer = await this.#ask(peer, { kind: 'compare', digest: '', withSecrets: true }).catch(
        withoutFault,
      )
      return answer?.logs ?? []
    })
    const copies = Map.groupBy(ofOthers.flat(), logKey)
    const unshared = (await this.#holdings()).filter(own => {
      const isShared = copies
        .get(logKey(own))
        ?.some(
          ({ digest, secrets }) => digest === own.digest && own.secrets.every(id => secrets?.includes(id)),
        )
      return !isShared && this.#logs.isKept(own)
    })
    return unshared.map(({ domain }) => domain)
  }

  async #holdings() {
    const { logs } = await this.#summarize()
    return logs.map(log => ({ ...log, secrets: this.#heldSecrets(this.#logs.get(log)) }))
  }

  /** Whether all registered edges are alive, and this edge has caught up with each. */
  isInStep(): boolean {
    const { self, registered } = this.#host.peers
    const alive = new Set(this.#others())
    return registered().every(({ peer }) => peer === self || (alive.has(peer) && this.#heard.has(peer)))
  }

  /** Returns the edges not yet synced with. After a restore from backup, they may have changes that this one lacks. */
  unheard(): string[] {
    const { self, registered } = this.#host.peers
    const isHeard = (peer: PeerId): boolean => peer === self || this.#heard.has(peer)
    return registered()
      .flatMap(({ peer, address }) => (isHeard(peer) ? [] : address))
      .slice(0, unheardMax)
  }

  /** Stores a new change and sends it to the other edges. Throws the Faults of `ChangeLogs.add`. */
  async propose(
    claimant: Claimant,
    changes: readonly SignedChange[],
    proposed: SignedChange,
  ): Promise<ChangeLog> {
    const log = await this.#logs.add(claimant, changes, proposed)
    // Other edges rely on the check of this one, so they get only what it has stored.
    await this.spread(
      claimant,
      [...changes, proposed].filter(one => log.has(idOfSigned(one))),
    )
    return log
  }

  /** Sends changes that this edge has stored to the others, and waits briefly for them. */
  async spread({ domain, owner }: Claimant, changes: readonly SignedChange[]): Promise<void> {
    const take = { kind: 'take', domain, owner, changes } as const
    const sent = Promise.all(this.#others().map(peer => this.#ask(peer, take).catch(withoutFault)))
    await within(this.#host.clock, spreadMs, sent)
  }

  async round(): Promise<void> {
    // A network without claims has no logs, and the changes of a later claim are sent to this edge.
    const expectsLogs =
      this.#host.registry.claims().length > 0 ||
      this.#logs.rights.expectsKeyLogs() ||
      this.#host.team().released().length > 0
    if (!expectsLogs && !this.#logs.hasDamage) {
      this.#hasCaughtUp = true
      for (const peer of this.#others()) this.#heard.add(peer)
      return
    }
    const others = shuffle(this.#host.random, this.#others())
    const appeared = others.filter(peer => !this.#known.has(peer) || !this.#hasCaughtUp)
    this.#known = new Set(others)
    const partners = appeared.length > 0 ? appeared.slice(0, partnersMax) : others.slice(0, 1)
    const results = await Promise.all(partners.map(peer => this.#catchUpWith(peer)))
    if (this.#hasCaughtUp) return
    const { peers, clock } = this.#host
    if (peers.members().some(({ peer }) => peer === peers.self)) this.#aloneSince ??= clock.now()
    const isAlone = clock.now() - (this.#aloneSince ?? Number.POSITIVE_INFINITY) > aloneMs
    this.#hasCaughtUp = isAlone || (results.length > 0 && results.every(Boolean))
    if (this.#hasCaughtUp) this.#onCaughtUp()
  }

  /** Returns whether this edge now has what the other one has. */
  async #catchUpWith(peer: PeerId): Promise<boolean> {
    try {
      const { logs = [] } = await this.#ask(peer, {
        kind: 'compare',
        digest: (await this.#summarize()).digest,
      })
      // In a random order, comparisons with several edges share the work.
      const taken = await mapConcurrently(shuffle(this.#host.random, [...logs]), logsAtOnce, log =>
        this.#catchUpOn(peer, log),
      )
      const isWhole = taken.every(Boolean)
      this.#compared.add(peer)
      if (isWhole && !this.#heard.has(peer)) {
        this.#heard.add(peer)
        this.#onCaughtUp()
      }
      return isWhole
    } catch (error) {
      if (!isFault(error)) throw error
      this.#host.log.debug({ peer, what: error.message }, 'comparing the changes of domains failed')
      return false
    }
  }

  /** Returns false if a signer is unknown, who may be a member in a block that this edge has yet to read. */
  async #catchUpOn(peer: PeerId, { digest, ...claimant }: Summary['logs'][number]): Promise<boolean> {
    const logs = this.#logs
    if (!logs.isKept(claimant)) {
      logs.dismissDamage(claimant)
      return true
    }
    if (logs.isUnloaded(claimant)) return true
    const own = logs.isDamaged(claimant) ? undefined : logs.find(claimant)
    if (own !== undefined && (await runInSlices(own.digestInSteps())) === digest) return true
    const changes = await this.#fetch(peer, claimant)
    try {
      await (logs.isDamaged(claimant) ? logs.repair(claimant, changes) : this.#take(peer, claimant, changes))
    } catch (error) {
      // One log must not keep the others back.
      if (!isFault(error)) throw error
      if (error.code === 'access/denied') return false
      this.#host.meter.count('domains.unstored')
    }
    return true
  }

  /** Returns the changes that this edge lacks, or a part that alone exceeds its memory, and which it will refuse. */
  async #fetch(peer: PeerId, { domain, owner }: Claimant): Promise<SignedChange[]> {
    this.#logs.requireKept({ domain, owner })
    const known = this.#logs.find({ domain, owner })?.ids() ?? []
    let memoryBytes = 0
    const ask = async (from: number) => {
      const page = await this.#ask(peer, { kind: 'give', domain, owner, known, from })
      memoryBytes += memoryOfChanges(page.changes ?? [])
      return memoryBytes > this.#logs.memoryMax ? { ...page, next: undefined } : page
    }
    return (await readPages(logBytesMax, ask)).changes
  }

  /**
   * On an open network, a removed member can run an edge. So the changes of former members come only from edges that
   * the domain lists, or while this edge has no state of its own to judge by.
   */
  #take(from: PeerId, claimant: Claimant, changes: readonly SignedChange[]): Promise<ChangeLog> {
    const logs = this.#logs
    const sender = this.#host.peers.members().find(({ peer }) => peer === from)
    const own = logs.find(claimant)
    const isListed = Array.isArray(own?.settings.edges) && own.admits(sender ?? { address: '' })
    const isTrusted =
      isListed || own === undefined || !this.#hasCaughtUp || !logs.rights.isOfOpenTeam(claimant)
    return sender !== undefined && isTrusted
      ? logs.addFromEdge(claimant, changes)
      : logs.add(claimant, changes)
  }

  #summarize(): Promise<Summary> {
    return (this.#summary ??= runInSlices(summaryOf(this.#logs.all())))
  }

  #others(): PeerId[] {
    const self = this.#host.peers.self
    return this.#host.peers.members().flatMap(({ peer }) => (peer === self ? [] : peer))
  }
}

function* summaryOf(all: readonly ChangeLog[]): Work<Summary> {
  const logs: Summary['logs'] = []
  for (const log of all)
    logs.push({ domain: log.id.domain, owner: log.id.owner, digest: yield* log.digestInSteps() })
  const lines = logs.map(log => `${logKey(log)} ${log.digest}`).sort()
  return { digest: hash('sha256', lines.join()), logs }
}
