// Names of the registry for the local resolver: each is proven by the chain's storage before it is answered.
//
// An Ethereum endpoint makes the proof. If none does, edges are asked for the record of the name in the P-Grid, which
// contains one. Neither is believed: a proof must lead from a block header that a majority of the endpoints or the
// validators confirm to the registry's own storage. An edge whose proof is invalid is reported and no longer queried.

import { fromHex } from '../base/bytes.ts'
import { createSingleFlight } from '../base/concurrency/single-flight.ts'
import { within } from '../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../base/fault.ts'
import type { Clock } from '../base/io/clock.ts'
import { TokenBucket } from '../base/limits/token-bucket.ts'
import { decodeContenthash, formatCid } from '../content/dag/cid.ts'
import { followedSource } from '../content/ipfs/content-path.ts'
import { nameKey } from '../overlay/records/key-spaces.ts'
import { childNode, isLabel } from '../registry-contract/names/label.ts'
import { readHeader } from '../registry-contract/proofs/block-header.ts'
import { type ProofTarget, type ProvenName, verifyProof } from '../registry-contract/proofs/name-proof.ts'
import { decodeProof } from '../registry-contract/proofs/proof-codec.ts'
import type { HeaderSource, TrustedHeader } from '../registry-contract/sync/header-sources.ts'
import type { Site } from '../resolver/zone/registered-names.ts'

export interface ProvenSite {
  /** The site is undefined if nobody holds the name. */
  readonly site: Site | undefined
  readonly record: ProvenName
  /** This endpoint or edge gave the proof. */
  readonly source: string
  readonly provedAt: number
}

export interface SavedName extends Omit<ProvenSite, 'site'> {
  readonly label: string
}

/** An edge that can be asked for records of the P-Grid. */
export interface RecordSource {
  readonly label: string
  /** Values of the records under `key`. Rejects with a Fault. */
  records(key: string): Promise<readonly Uint8Array[]>
}

export interface RegistryNamesOptions {
  readonly suffix: string
  readonly suffixNode: string
  readonly registry: { readonly address: string; readonly codeHash: string }
  readonly headers: HeaderSource
  /** Makes a proof at the block whose header arrives; rejects with a Fault. */
  readonly prove: (
    header: Promise<TrustedHeader>,
    target: ProofTarget,
  ) => Promise<{ record: ProvenName; source: string }>
  /** Returns the edges to ask, the nearest first. */
  readonly edges: () => readonly RecordSource[]
  readonly clock: Clock
  /** Returns the system clock in ms. The term of a name ends by it, unless the newest block shows that it is wrong. */
  readonly wallNow: () => number
  /** An earlier run has proved these names, the oldest first. */
  readonly restored?: readonly SavedName[]
  /** It is called after each proof. `isNew`: the site differs from that of the last proof. */
  readonly onChange?: (isNew: boolean) => void
  /** Returns the version that edges serve for a site that follows a source. Nothing proves it. */
  readonly followedRoot?: (label: string, source: string) => Promise<string | undefined>
  /** Is called when an edge gave an invalid proof. */
  readonly onLie: (edge: string, label: string, what: string) => void
}

/** This equals the TTL of answers. */
const freshMs = 5_000
/** An earlier proof is better than no answer when no endpoint can be reached. */
const keptMs = 7 * 86_400_000
const patienceMs = 3000
const dayMs = 86_400_000
/**
 * Proofs a second. Each costs some milliseconds of CPU time and a request to an endpoint with a limit of its own,
 * so a program that asks for random names must not get one for each.
 */
const limits = { unknown: { perS: 50, burst: 200 }, existing: { perS: 200, burst: 400 } }
const edgesAsked = 3
/** Edges renew the record of a name each day, and the block of its proof was final then. */
const recordMaxMs = 3 * 86_400_000
/** A header is asked for once a second at most, however many names are proven. */
const headerMs = 1_000
/** Names that do not exist are forgotten first, or a flood of them would push out the others. */
const [namesMax, missingMax] = [10_000, 1_000]

type Proven = Pick<ProvenSite, 'record' | 'source'>

export class RegistryNames {
  /** These edges gave an invalid proof or wrong bytes, so their proofs are no longer requested. */
  readonly liars = new Set<string>()
  /** This is the newest block that a proof was made for. */
  height = 0
  readonly #options: RegistryNamesOptions
  readonly #names = new Map<string, ProvenSite>()
  readonly #missing = new Set<string>()
  readonly #proofs = createSingleFlight<ProvenSite>()
  readonly #buckets: Record<keyof typeof limits, TokenBucket>
  #newest: { readonly header: Promise<TrustedHeader>; readonly at: number } | undefined

  constructor(options: RegistryNamesOptions) {
    const { clock, wallNow, restored = [] } = options
    const bucketOf = ({ perS, burst }: typeof limits.unknown) => new TokenBucket(perS, clock.now(), burst)
    this.#options = options
    this.#buckets = { unknown: bucketOf(limits.unknown), existing: bucketOf(limits.existing) }
    for (const { label, ...saved } of restored)
      if (clock.now() - saved.provedAt < keptMs)
        this.#keep(label, { ...saved, site: siteOf(saved.record, wallNow()) })
  }

  /** Returns the last proof, whatever its age. */
  latest(label: string): ProvenSite | undefined {
    return this.#names.get(label)
  }

  /** Returns the names that were proven last, the newest first. */
  recent(countMax: number): (readonly [label: string, proven: ProvenSite])[] {
    return [...this.#names].slice(-countMax).reverse()
  }

  /** Returns a fresh proof, or an earlier one if nobody can make one now. Faults: name/invalid, chain/unreachable. */
  async find(label: string): Promise<ProvenSite> {
    const { clock } = this.#options
    const earlier = this.#names.get(label)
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
    const { suffix, suffixNode, registry, headers, clock, wallNow } = this.#options
    const bucket = this.#buckets[this.latest(label)?.site === undefined ? 'unknown' : 'existing']
    if (!bucket.take(clock.now()))
      throw new Fault('chain/unreachable', `too many names of .${suffix} are being looked up`)
    const target = {
      registry: registry.address,
      codeHash: registry.codeHash,
      node: childNode(suffixNode, label),
    }
    if (this.#newest === undefined || clock.now() - this.#newest.at > headerMs)
      this.#newest = { header: headers.newest(wallNow()), at: clock.now() }
    const { header } = this.#newest
    const arrived = header.catch(withoutFault)
    const found =
      (await this.#options.prove(header, target).catch(withoutFault)) ??
      (await this.#fromEdges(label, target))
    // The clock may be wrong. On a quiet chain, the newest block is of the day before at most.
    const { minedAt = wallNow() } = (await arrived) ?? {}
    const now = Math.min(Math.max(wallNow(), minedAt), minedAt + dayMs)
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
    const [names, missing] = [this.#names, this.#missing]
    this.height = Math.max(this.height, proven.record.block.number)
    names.delete(label)
    missing.delete(label)
    names.set(label, proven)
    if (proven.site === undefined) missing.add(label)
    const full = missing.size > missingMax ? missing : names.size > namesMax ? names : undefined
    const oldest: string | undefined = full?.keys().next().value
    if (oldest === undefined) return
    names.delete(oldest)
    missing.delete(oldest)
  }

  /** Returns the newest proof that the nearest edges have in the P-Grid: one edge alone could give an old one. */
  async #fromEdges(label: string, target: ProofTarget): Promise<Proven> {
    const { suffix, edges, headers, wallNow, onLie } = this.#options
    const asked = edges()
      .filter(edge => !this.liars.has(edge.label))
      .slice(0, edgesAsked)
    const ask = async (edge: RecordSource): Promise<Proven[]> => {
      const [value] = (await edge.records(nameKey(suffix, label)).catch(withoutFault)) ?? []
      if (value === undefined) return []
      try {
        return [
          {
            record: await checked(value, target, headers, wallNow()),
            source: `record of edge ${edge.label}`,
          },
        ]
      } catch (error) {
        if (!isFault(error)) throw error
        if (error.code === 'chain/unreachable') return []
        this.liars.add(edge.label)
        onLie(edge.label, label, error.message)
        return []
      }
    }
    const found = (await Promise.all(asked.map(ask))).flat()
    const [newest] = found.sort((a, b) => b.record.block.number - a.record.block.number)
    if (newest === undefined) {
      const edgesText = asked.length === 0 ? 'no edge can be reached' : 'no edge has a proof'
      const what = `${label}.${suffix} is not proved: no endpoint of the chain answers, and ${edgesText}`
      throw new Fault('chain/unreachable', what)
    }
    // Records are up to some days old, and must not undo a change that was proved since.
    const known = this.latest(label)
    return known !== undefined && known.record.block.number > newest.record.block.number ? known : newest
  }
}

/** Returns the record that an edge's proof shows. Throws Fault `proof/invalid` and others for an invalid one. */
async function checked(
  value: Uint8Array,
  target: ProofTarget,
  headers: HeaderSource,
  now: number,
): Promise<ProvenName> {
  const proof = decodeProof(value)
  const header = await headers.at(readHeader(proof.header).number, now)
  if (header === undefined || header.minedAt < now - recordMaxMs)
    throw new Fault('chain/unreachable', 'The block of the proof is unknown here, or too old.')
  return verifyProof(proof, target, header.hash)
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
