// The P-Grid as the cache of the registry: an edge publishes names with their proofs, and on an open network resolves
// from those of others while its own endpoints fail or lag. Edges of a private network copy the chain itself.

import { isDeepStrictEqual } from 'node:util'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { memoize, memoizePair } from '../../base/memoize.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { noDraw } from '../../overlay/daily-draw.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import type { HeaderSource } from '../../registry-contract/sync/header-sources.ts'
import type { ChainPart } from '../../services/chain/chain-part.ts'
import type { StorageContext } from '../../services/edge-context.ts'
import type { EdgeEvents } from '../../services/edge-events.ts'
import type { Network } from '../../services/live-network.ts'
import { attesterRoutes } from '../../services/names/attester-routes.ts'
import { withDisputed } from '../../services/names/disputed-sites.ts'
import { differences, fetchNames } from '../../services/names/fetch-names.ts'
import {
  type AskAttester,
  type Attest,
  type Attester,
  attestersNeeded,
  createAttestation,
  createAttesterClient,
  drawAttesters,
  tooFewAttesters,
} from '../../services/names/io/attesters.ts'
import { claimsDigest, digestOf, NameDigests } from '../../services/names/io/name-digests.ts'
import { createProofs, type Proofs } from '../../services/names/io/name-proofs.ts'
import { openPublisher } from '../../services/names/io/open-publisher.ts'
import { LagWatch, type Standing } from '../../services/names/lag-watch.ts'
import { openMissedEvents } from '../../services/names/open-missed-events.ts'
import { ProvedNames } from '../../services/names/proved-names.ts'
import { UncitedBlocks } from '../../services/names/uncited-blocks.ts'
import type { Draws } from '../../services/reputation/read-draw.ts'

const edgeFields = [
  'peerKey',
  'owner',
  'operatorKey',
  'address',
  'ipv6',
  'dnsPort',
  'httpPort',
  'httpsPort',
  'overlayPort',
  'stakeWei',
] as const
/** Short, because every answer to a peer has it, and it only says where to look. */
const edgesDigestLength = 8

export class NameCache {
  /** Validation of records, which the overlay needs before `start`. */
  readonly proofs: Proofs
  readonly #context: StorageContext
  readonly #chain: ChainPart
  readonly #headers: HeaderSource
  readonly #ask: AskAttester
  readonly #attest: Attest
  #attesters = (): readonly Attester[] => []

  constructor(context: StorageContext, chain: ChainPart, headers: HeaderSource) {
    this.#context = context
    this.#chain = chain
    this.#headers = headers
    this.#ask = createAttesterClient(networkIdOf(chain.addresses))
    this.#attest = createAttestation(() => this.#attesters(), this.#ask)
    this.proofs = createProofs(context, chain, headers, this.#attest)
  }

  /** Resolves to the routes of an attester, when the edge knows whether it may deny names. */
  async start(events: EdgeEvents, network: Network, draws: Draws): Promise<Routes | undefined> {
    const context = this.#context
    const chain = this.#chain
    const { proofs } = this
    const publisher = openPublisher(context, chain, network, { headers: this.#headers, proofs })
    if (chain.builtIn) return undefined
    const { follower, addresses } = chain
    const { registry } = follower
    const { overlay } = network
    const digests = new NameDigests(registry, addresses.suffixNode)
    const uncited = new UncitedBlocks()
    events.on('chain', ({ labels }) => {
      digests.changed(labels)
      uncited.changed(labels)
    })
    const claims = memoize(registry.claims, claimsDigest)
    const edges = memoize(registry.edges, all =>
      digestOf(all.flatMap(edge => edgeFields.map(field => `${edge[field]}`))).slice(0, edgesDigestLength),
    )
    const ownDigests = async () => ({ names: await digests.root(), claims: claims(), edges: edges() })
    const proved = await ProvedNames.open(context, {
      network: networkIdOf(addresses),
      registry,
      onChange: labels => events.emit('chain', { labels, edges: false, claims: false, gaps: 0 }),
    })
    const draw = () => proved.draw(Date.now())
    const others = memoize(network.registered, all => all.filter(({ peer }) => peer !== overlay.peer))
    const drawn = memoizePair(draw, others, drawAttesters)
    if (context.settings['chain.attestedHeaders'] === 'on')
      this.#attesters = () => (draw() === noDraw ? [] : drawn())
    const sources = { addresses, digests, records: overlay.records, ask: this.#ask, attest: this.#attest }
    const members = memoize(network.members, all => new Set(all.map(({ peer }) => peer)))
    const isLive = ({ peer }: Attester): boolean => members().has(peer)
    let lag: Standing = { ...chain.standing }
    const updateStanding = (): void => {
      const missesEvents = missed.wrong() !== undefined
      const standing = {
        isCurrent: lag.isCurrent && !missed.isInDoubt(),
        isBehind: lag.isBehind || missesEvents,
        isIncomplete: lag.isIncomplete || missed.isLasting(),
        missesEvents,
        disputedSites: lag.disputedSites,
        unattested: lag.isBehind ? tooFewAttesters(this.#attesters(), isLive) : undefined,
      }
      if (isDeepStrictEqual(standing, chain.standing)) return
      Object.assign(chain.standing, standing)
      network.changed()
    }
    const missed = await openMissedEvents(context, chain, digests, {
      digests: ownDigests,
      onChange: updateStanding,
    })
    const watch = new LagWatch({
      status: () => follower.status(),
      wake: () => follower.wake(),
      digests: ownDigests,
      attesters: drawn,
      liveAttesters: () => drawn().filter(isLive).length,
      ask: async attester => {
        const view = await this.#ask(attester)
        // The names of an edge that is behind include those of later blocks.
        if (view !== undefined && !lag.isBehind) await missed.note(attester, view)
        return view
      },
      canAttest: answers =>
        this.#attesters().length > 0 && answers >= attestersNeeded(this.#attesters().length),
      complete: async attester => {
        if (this.#attesters().length > 0) proved.add(await fetchNames(sources, attester), Date.now())
      },
      async dispute(attester, sites) {
        const claimed = (await differences(digests, attester).catch(withoutFault)) ?? []
        return withDisputed(
          sites,
          claimed.map(({ label }) => label),
          registry,
        )
      },
      onChange(standing) {
        lag = standing
        updateStanding()
      },
      now: realClock.now,
      date: Date.now,
    })
    const settle = async (): Promise<void> => {
      watch.tick()
      // Attesters die and return while the lag stays the same.
      if (lag.isBehind) updateStanding()
      const { isCurrent } = chain.standing
      proved.prune(isCurrent ? follower.status().minedAt : undefined)
      if (isCurrent) proved.confirmDraw(draws()[0], Date.now())
    }
    await settle()
    await watch.start()
    const onBug = (err: unknown): void =>
      context.log.error({ err }, 'comparing names failed because of a bug')
    context.stack.defer(
      startInterval(
        () => watch.pauseMs(),
        () => watch.check(),
        onBug,
      ),
    )
    context.stack.defer(startInterval(1000, settle, onBug))
    context.stack.defer(startInterval(1000, () => missed.check(), onBug))
    return attesterRoutes({ chain, overlay, digests, ownDigests, proofs, publisher, uncited })
  }
}
