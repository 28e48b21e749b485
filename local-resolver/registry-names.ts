// Names of the registry for the local resolver: each is proven by the chain's storage before it is answered.
//
// The P-Grid is asked first (`edge-proofs.ts`), so that the Ethereum endpoint does not learn which sites are visited.
// The endpoint makes a proof only if the edges have none of the version that they serve.

import { fromHex } from '../base/bytes.ts'
import { boundedCache } from '../base/cache-bound.ts'
import { createSingleFlight } from '../base/concurrency/single-flight.ts'
import { within } from '../base/concurrency/within.ts'
import { Fault, withoutFault } from '../base/fault.ts'
import { TokenBucket } from '../base/limits/token-bucket.ts'
import { dayMs } from '../base/time-units.ts'
import { decodeContenthash, formatCid } from '../content/dag/cid.ts'
import { followedSource } from '../content/ipfs/content-path.ts'
import { childNode, isLabel } from '../registry-contract/names/label.ts'
import type { ProofTarget, ProvenName } from '../registry-contract/proofs/name-proof.ts'
import type { TrustedHeader } from '../registry-contract/sync/header-sources.ts'
import type { Site } from '../resolver/zone/registered-names.ts'
import { EdgeProofs, type EdgeProofsOptions, type Proven } from './edge-proofs.ts'

export interface ProvenSite extends Proven {
  /** Undefined if nobody holds the name. */
  readonly site: Site | undefined
  readonly provedAt: number
}

export interface SavedName extends Omit<ProvenSite, 'site'> {
  readonly label: string
}

export interface RegistryNamesOptions extends EdgeProofsOptions {
  readonly suffixNode: string
  readonly registry: { readonly address: string; readonly codeHash: string }
  /** Makes a proof at the block whose header arrives; rejects with a Fault. */
  readonly prove: (header: Promise<TrustedHeader>, target: ProofTarget) => Promise<Proven>
  /** Resolves when `edges` is ready after a start. */
  readonly awaitEdges?: () => Promise<unknown>
  /** Names proven by an earlier run, oldest first. */
  readonly restored?: readonly SavedName[]
  /** Called after each proof. `isNew` is true if the site changed since the last proof. */
  readonly onChange?: (isNew: boolean) => void
  /** Returns the version that edges serve for a site that follows a source. Nothing proves it. */
  readonly followedRoot?: (label: string, source: string) => Promise<string | undefined>
}

/** Same as the TTL of answers. */
const freshMs = 5_000
/** An earlier proof is better than no answer when no endpoint can be reached. */
const keptMs = 7 * 86_400_000
const patienceMs = 3000
/**
 * Proofs a second. Each costs some milliseconds of CPU time and a request to an endpoint with a limit of its own,
 * so a program that asks for random names must not get one for each.
 */
const limits = { unknown: { perS: 50, burst: 200 }, existing: { perS: 200, burst: 400 } }
/** A header is asked for once a second at most, however many names are proven. */
const headerMs = 1_000
const namesMax = 10_000
/** Names that do not exist are forgotten first, or a flood of them would push out the others. */
const missingMax = 1_000

export class RegistryNames {
  /** Edges that sent an invalid proof or wrong bytes, and are no longer asked for proofs. */
  readonly liars: Set<string>
  /** Newest block for which a proof was made. */
  height = 0
  readonly #options: RegistryNamesOptions
  readonly #edges: EdgeProofs
  readonly #names = boundedCache<string, ProvenSite>(namesMax)
  readonly #missing = boundedCache<string, true>(missingMax, {
    dispose: (_, label, reason) => void (reason === 'evict' && this.#names.delete(label)),
  })
  readonly #proofs = createSingleFlight<ProvenSite>()
  readonly #buckets: Record<keyof typeof limits, TokenBucket>
  #newest: { readonly header: Promise<TrustedHeader>; readonly at: number } | undefined

  constructor(options: RegistryNamesOptions) {
    const { clock, wallNow, restored = [] } = options
    const bucketOf = ({ perS, burst }: typeof limits.unknown) => new TokenBucket(perS, clock.now(), burst)
    this.#options = options
    this.#edges = new EdgeProofs(options)
    this.liars = this.#edges.liars
    this.#buckets = { unknown: bucketOf(limits.unknown), existing: bucketOf(limits.existing) }
    for (const { label, ...saved } of restored)
      if (clock.now() - saved.provedAt < keptMs)
        this.#keep(label, { ...saved, site: siteOf(saved.record, wallNow()) })
  }

  /** Returns the last proof, whatever its age. */
  latest(label: string): ProvenSite | undefined {
    return this.#names.peek(label)
  }

  /** Returns the names that were proven last, the newest first. */
  recent(countMax: number): (readonly [label: string, proven: ProvenSite])[] {
    return [...this.#names].slice(0, countMax)
  }

  /** Returns a fresh proof, or an earlier one if nobody can make one now. Faults: name/invalid, chain/unreachable. */
  async find(label: string): Promise<ProvenSite> {
    const { clock } = this.#options
    const earlier = this.#names.peek(label)
    const ageMs = clock.now() - (earlier?.provedAt ?? Number.NEGATIVE_INFINITY)
    if (earlier !== undefined && ageMs < freshMs) return earlier
    if (!isLabel(label)) throw new Fault('name/invalid', `${JSON.stringify(label)} is not a label.`)
    const proving = this.#proofs.join(label, () => this.#prove(label))
    // The gateway serves the latest proof, even if this one fails.
    if (ageMs >= keptMs) this.#names.delete(label)
    if (earlier === undefined || ageMs >= keptMs) return proving
    // Without a network, requests may take longer to fail than clients wait.
    return (await within(clock, patienceMs, proving).catch(withoutFault)) ?? earlier
  }

  async #prove(label: string): Promise<ProvenSite> {
    const { suffix, suffixNode, registry, clock, wallNow } = this.#options
    const bucket = this.#buckets[this.latest(label)?.site === undefined ? 'unknown' : 'existing']
    if (!bucket.take(clock.now()))
      throw new Fault('chain/unreachable', `too many names of .${suffix} are being looked up`)
    const target = {
      registry: registry.address,
      codeHash: registry.codeHash,
      node: childNode(suffixNode, label),
    }
    const { now = wallNow(), ...newest } = await this.#newestProof(label, target)
    const known = this.latest(label)
    const found = known !== undefined && isLater(known.record, newest.record) ? known : newest
    const before = this.latest(label)?.site
    let site = siteOf(found.record, now)
    const source = followedSource(found.record.contenthash)
    if (site !== undefined && source !== undefined) {
      const kept = before?.sequence === site.sequence ? before.contentCid : undefined
      site = { ...site, contentCid: (await this.#options.followedRoot?.(label, source)) ?? kept }
    }
    const proven = { ...found, site, provedAt: clock.now() }
    this.#keep(label, proven)
    this.#options.onChange?.(before?.sequence !== site?.sequence)
    return proven
  }

  #keep(label: string, proven: ProvenSite): void {
    this.height = Math.max(this.height, proven.record.block.number)
    if (proven.site === undefined) this.#missing.set(label, true)
    else this.#missing.delete(label)
    this.#names.set(label, proven)
  }

  async #newestProof(label: string, target: ProofTarget): Promise<Proven & { now?: number }> {
    await this.#options.awaitEdges?.()
    const sequences = await this.#edges.sequences(label)
    const wanted = Math.max(0, ...sequences)
    const lookUp = wanted > 0 ? this.#edges.find(label, target, wanted) : undefined
    const cached = await lookUp?.catch(withoutFault)
    const known = this.latest(label)?.record.sequence ?? 0
    if (cached !== undefined && cached.record.sequence >= Math.max(wanted, known)) return cached
    const made = await this.#fromEndpoint(target).catch(withoutFault)
    if (made === undefined) return lookUp ?? this.#edges.find(label, target)
    if (cached !== undefined && isLater(cached.record, made.record)) return cached
    if (made.record.sequence === 0 && wanted > 0 && !sequences.includes(0))
      throw new Fault(
        'chain/unreachable',
        `the edges know ${label}, but the endpoint of the chain lags behind them`,
      )
    return made
  }

  /** Also returns the time against which the name's expiry is checked. */
  async #fromEndpoint(target: ProofTarget): Promise<Proven & { now: number }> {
    const { headers, clock, wallNow, prove } = this.#options
    if (this.#newest === undefined || clock.now() - this.#newest.at > headerMs)
      this.#newest = { header: headers.newest(wallNow()), at: clock.now() }
    const { header } = this.#newest
    const [proven, { minedAt }] = await Promise.all([prove(header, target), header])
    // The clock may be wrong. On a quiet chain, the newest block is of the day before at most.
    return { ...proven, now: Math.min(Math.max(wallNow(), minedAt), minedAt + dayMs) }
  }
}

/** Compares blocks rather than sequences, because a reorg can revert a change. */
function isLater({ block: a }: ProvenName, { block: b }: ProvenName): boolean {
  return (a.minedAt - b.minedAt || a.number - b.number) > 0
}

function siteOf(record: ProvenName, now: number): Site | undefined {
  if (record.sequence === 0 || record.expiresAt <= now) return undefined
  return { contentCid: cidOf(record.contenthash), sequence: record.sequence }
}

/** Returns undefined for content that edges do not serve. */
export function cidOf(contenthash: string): string | undefined {
  if (contenthash === '0x') return undefined
  try {
    return formatCid(decodeContenthash(fromHex(contenthash)!))
  } catch (error) {
    return withoutFault(error)
  }
}
