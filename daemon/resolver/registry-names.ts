// Names of the registry for the local resolver: each is proven by the chain's storage before it is answered.
//
// An Ethereum endpoint makes the proof. If none does, edges are asked for the record of the name in the P-Grid, which
// contains one. Neither is believed: a proof must lead from a block header that a majority of the endpoints or the
// validators confirm to the registry's own storage. An edge whose proof is invalid is reported and no longer queried.

import { fromHex } from '../../base/bytes.ts'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { TokenBucket } from '../../base/limits/token-bucket.ts'
import { decodeContenthash, formatCid } from '../../content/dag/cid.ts'
import { followedSource } from '../../content/ipfs/content-path.ts'
import { nameKey } from '../../overlay/records/key-spaces.ts'
import { childNode, isLabel } from '../../registry-contract/names/label.ts'
import { readHeader } from '../../registry-contract/proofs/block-header.ts'
import { type ProofTarget, type ProvenName, verifyProof } from '../../registry-contract/proofs/name-proof.ts'
import { decodeProof } from '../../registry-contract/proofs/proof-codec.ts'
import type { HeaderSource, TrustedHeader } from '../../registry-contract/sync/header-sources.ts'
import type { Site } from '../../resolver/zone/registered-names.ts'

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

export interface RegistryNames {
  /** A proven name that is fresh enough to answer at once. */
  known(label: string): ProvenSite | undefined
  /** Proves the name, or returns an earlier proof if nobody can make one now. Faults: chain/unreachable. */
  find(label: string): Promise<ProvenSite>
  /** Returns the last proof, whatever its age. */
  latest(label: string): ProvenSite | undefined
  /** Returns the names that were proven last, the newest first. */
  recent(countMax: number): (readonly [label: string, proven: ProvenSite])[]
  /** Returns the newest block that a proof was made for. */
  height(): number
  /** An edge sent wrong bytes, so its proofs are no longer requested. */
  reportLiar(edge: string): void
  /** Edges that gave an invalid proof or wrong bytes. */
  liars(): readonly string[]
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

export function createRegistryNames(options: RegistryNamesOptions): RegistryNames {
  const { suffixNode, registry, headers, clock, wallNow } = options
  const names = createKeptNames()
  for (const { label, ...saved } of options.restored ?? [])
    if (clock.now() - saved.provedAt < keptMs)
      names.keep(label, { ...saved, site: siteOf(saved.record, wallNow()) })
  const proofs = createSingleFlight<ProvenSite>()
  const liars = new Set<string>()
  const [unknownProofs, renewals] = [limits.unknown, limits.existing].map(
    ({ perS, burst }) => new TokenBucket(perS, clock.now(), burst),
  ) as [TokenBucket, TokenBucket]
  let newest: { readonly header: Promise<TrustedHeader>; readonly at: number } | undefined

  const newestHeader = (): Promise<TrustedHeader> => {
    if (newest === undefined || clock.now() - newest.at > headerMs)
      newest = { header: headers.newest(wallNow()), at: clock.now() }
    return newest.header
  }
  const prove = async (label: string): Promise<ProvenSite> => {
    const bucket = names.get(label)?.site === undefined ? unknownProofs : renewals
    if (!bucket.take(clock.now()))
      throw new Fault('chain/unreachable', `too many names of .${options.suffix} are being looked up`)
    const target = {
      registry: registry.address,
      codeHash: registry.codeHash,
      node: childNode(suffixNode, label),
    }
    const header = newestHeader()
    const arrived = header.catch(withoutFault)
    const found = await options.prove(header, target).catch(error => {
      if (!isFault(error)) throw error
      return fromEdges(options, liars, label, target)
    })
    // The clock may be wrong. On a quiet chain, the newest block is of the day before at most.
    const { minedAt = wallNow() } = (await arrived) ?? {}
    const now = Math.min(Math.max(wallNow(), minedAt), minedAt + dayMs)
    let site = siteOf(found.record, now)
    const source = followedSource(found.record.contenthash)
    if (site !== undefined && source !== undefined) {
      const before = names.get(label)?.site
      const kept = before?.sequence === site.sequence ? before.contentCid : undefined
      site = { ...site, contentCid: (await options.followedRoot?.(label, source)) ?? kept }
    }
    const proven = { ...found, site, provedAt: clock.now() }
    const isNew = names.get(label)?.site?.sequence !== proven.site?.sequence
    names.keep(label, proven)
    options.onChange?.(isNew)
    return proven
  }
  const known = (label: string, ageMs = freshMs): ProvenSite | undefined => {
    const found = names.get(label)
    return found !== undefined && clock.now() - found.provedAt < ageMs ? found : undefined
  }
  return {
    known,
    async find(label) {
      if (!isLabel(label)) throw new Fault('name/invalid', `${JSON.stringify(label)} is not a label.`)
      const proving = proofs.join(label, () => prove(label))
      const earlier = known(label, keptMs)
      if (earlier === undefined) return proving
      // Without a network, requests may take longer to fail than clients wait.
      const waited = Promise.withResolvers<ProvenSite>()
      const cancel = clock.after(patienceMs, () => waited.resolve(earlier))
      return Promise.race([proving, waited.promise])
        .catch(error => {
          if (!isFault(error)) throw error
          return earlier
        })
        .finally(cancel)
    },
    latest: names.get,
    recent: names.recent,
    height: names.height,
    reportLiar: edge => void liars.add(edge),
    liars: () => [...liars],
  }
}

/** Names that do not exist are forgotten first, or a flood of them would push out the others. */
const [namesMax, missingMax] = [10_000, 1_000]

function createKeptNames() {
  const names = new Map<string, ProvenSite>()
  const missing = new Set<string>()
  let height = 0
  return {
    get: (label: string) => names.get(label),
    height: () => height,
    /** The newest name comes first. */
    recent: (countMax: number) => [...names].slice(-countMax).reverse(),
    keep(label: string, proven: ProvenSite): void {
      height = Math.max(height, proven.record.block.number)
      names.delete(label)
      missing.delete(label)
      names.set(label, proven)
      if (proven.site === undefined) missing.add(label)
      const full = missing.size > missingMax ? missing : names.size > namesMax ? names : undefined
      const oldest: string | undefined = full?.keys().next().value
      if (oldest === undefined) return
      names.delete(oldest)
      missing.delete(oldest)
    },
  }
}

type Proven = Pick<ProvenSite, 'record' | 'source'>

/** The newest proof that the nearest edges have in the P-Grid: one edge alone could give an old one. */
async function fromEdges(
  { suffix, edges, headers, wallNow, onLie }: RegistryNamesOptions,
  liars: Set<string>,
  label: string,
  target: ProofTarget,
): Promise<Proven> {
  const asked = edges()
    .filter(edge => !liars.has(edge.label))
    .slice(0, edgesAsked)
  const ask = async (edge: RecordSource): Promise<Proven[]> => {
    const values = (await edge.records(nameKey(suffix, label)).catch(withoutFault)) ?? []
    const records = values.slice(0, 1).map(value =>
      checked(value, target, headers, wallNow()).catch(error => {
        if (!isFault(error)) throw error
        if (error.code === 'chain/unreachable') return undefined
        liars.add(edge.label)
        onLie(edge.label, label, error.message)
        return undefined
      }),
    )
    const source = `record of edge ${edge.label}`
    return (await Promise.all(records)).flatMap(record => (record === undefined ? [] : [{ record, source }]))
  }
  const found = (await Promise.all(asked.map(ask))).flat()
  const [newest] = found.sort((a, b) => b.record.block.number - a.record.block.number)
  if (newest !== undefined) return newest
  const edgesText = asked.length === 0 ? 'no edge can be reached' : 'no edge has a proof'
  throw new Fault(
    'chain/unreachable',
    `${label}.${suffix} is not proved: no endpoint of the chain answers, and ${edgesText}`,
  )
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
function cidOf(contenthash: string): string | undefined {
  if (contenthash === '0x') return undefined
  try {
    return formatCid(decodeContenthash(fromHex(contenthash)!))
  } catch (error) {
    if (!isFault(error)) throw error
    return undefined
  }
}
