// Names in the P-Grid: an edge publishes a name with the registry's proof, and verifies the proofs of others.
//
// When a name changes on chain, the first live edge by rendezvous hashing requests the proof from an endpoint and
// publishes it, so each change costs the network one proof. Readers trust neither: the proof must lead to a block
// that their own endpoints agree on, or that validators signed (`trusted-headers.ts`). A record that cannot be checked
// now (its block is unknown yet, or there are too many requests) is not stored, and its sender is not penalised.

import { fromHex } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { TokenBucket } from '../../base/limits/token-bucket.ts'
import { memoize } from '../../base/memoize.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import { type PeerId, peerIdOf } from '../../overlay/peer-id.ts'
import { nameKey } from '../../overlay/records/key-spaces.ts'
import type { SignedRecord } from '../../overlay/records/record.ts'
import type { ProofResult } from '../../overlay/records/validate-record.ts'
import { isPrivateNetwork, knownChain } from '../../registry-contract/deployment/known-chains.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import { proveByAny } from '../../registry-contract/io/request-proof.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import type { Changes } from '../../registry-contract/names/registry.ts'
import { readHeader } from '../../registry-contract/proofs/block-header.ts'
import { type ProofTarget, verifyProof } from '../../registry-contract/proofs/name-proof.ts'
import { decodeProof, encodeProof } from '../../registry-contract/proofs/proof-codec.ts'
import { createCitedHeaders } from '../../registry-contract/sync/cited-headers.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import {
  type HeaderSource,
  requestHeader,
  type TrustedHeader,
} from '../../registry-contract/sync/header-sources.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'
import type { ChainPart } from './chain.ts'

export interface Proofs {
  /** Whether a `name/` record matches the registry. Never rejects. */
  checkProof(record: SignedRecord): ProofResult | Promise<ProofResult>
  /**
   * Whether the peer is a registered edge: its records are kept longer than those of peers that cost nothing to
   * create.
   */
  isKnownPublisher(peer: PeerId): boolean
  /** The bytes of the proof of a label at the newest final block; undefined while that is below `height`. Faults of the
   *  chain and of proofs. */
  prove(label: string, height: number): Promise<Uint8Array | undefined>
}

/** Publishers that are not registered have a budget of their own, so they cannot use up that of the edges. */
const checksPerS = { registered: 50, others: 10 }
const nameLifeMs = 24 * 60 * 60 * 1000
/** The edge checks at this interval whether a block is final. Ethereum's blocks are 12 s apart. */
const nameTurnMs = 15_000
/** This many names can wait for a final block, which is more than change in an hour. */
const waitingMax = 10_000
/** `chain.pollMs` is a sixth of a block's time, see its setting. */
const pollsPerSlot = 6
/** The final block of another edge can be two epochs ahead. On a rollup, a released edge is further ahead. */
const aheadMsMax = { ethereum: 768_000, rollup: 3 * 3_600_000 }

export function createProofs(
  { settings }: EdgeContext,
  { endpoints, addresses, follower }: ChainPart,
  headers: HeaderSource,
  now = realClock.now,
): Proofs {
  const suffix = settings['edge.suffix']
  const startedAt = now()
  const budgets = {
    registered: new TokenBucket(checksPerS.registered, startedAt),
    others: new TokenBucket(checksPerS.others, startedAt),
  }
  const registeredPeers = memoize(
    () => follower.registry.edges(),
    edges => new Set(edges.map(({ peerKey }) => peerIdOf(fromHex(peerKey)!))),
  )
  const isRegistered = (peer: PeerId): boolean => registeredPeers().has(peer)
  const { blockMs, isRollup } = knownChain(addresses.chainId)
  const aheadMax = aheadMsMax[isRollup ? 'rollup' : 'ethereum'] / blockMs
  const cited = createCitedHeaders(headers, {
    slotMs: pollsPerSlot * settings['chain.pollMs'],
    // A development chain and the built-in one, where every block is final, can add any number of blocks at once.
    aheadMax:
      settings['chain.finalBlocks'] > 0 && !isPrivateNetwork(addresses) ? aheadMax : Number.POSITIVE_INFINITY,
  })
  const { address: registry, codeHash } = addresses.contracts.NameRegistry
  const targetOf = (label: string): ProofTarget => {
    return { registry, codeHash, node: childNode(addresses.suffixNode, label) }
  }
  const check = async (label: string, value: Uint8Array): Promise<ProofResult> => {
    try {
      const proof = decodeProof(value)
      const header = await cited.at(readHeader(proof.header).number, Date.now())
      if (header === 'future') return false
      if (header === undefined) return undefined
      const { owner, block } = await verifyProof(proof, targetOf(label), header.hash)
      return { height: block.number, owner }
    } catch (error) {
      if (isFault(error, 'chain/unreachable')) return undefined
      if (isFault(error)) return false
      throw error
    }
  }
  return {
    checkProof({ key, value, publisher }) {
      const label = key.slice(key.lastIndexOf('/') + 1)
      if (key !== nameKey(suffix, label)) return undefined // of a suffix that this edge knows nothing about
      const budget = isRegistered(publisher) ? budgets.registered : budgets.others
      return budget.take(now()) ? check(label, value) : undefined
    },
    isKnownPublisher: isRegistered,
    prove: createProver(endpoints, headers, targetOf),
  }
}

/** At most this many proofs wait until their block is final. */
const earlyMax = 1000

/**
 * Many nodes only make proofs of the newest blocks (reth: none but the last by default). Then a proof is made at once,
 * and returned when its block is final.
 */
function createProver(
  endpoints: readonly Rpc[],
  headers: HeaderSource,
  targetOf: (label: string) => ProofTarget,
): Proofs['prove'] {
  const early = new Map<string, { readonly header: TrustedHeader; readonly proof: Uint8Array }>()
  const proveAt = async (label: string, header: Uint8Array): Promise<Uint8Array> =>
    encodeProof((await proveByAny(endpoints, header, targetOf(label))).proof)
  return async (label, height) => {
    const final = await headers.newest(Date.now())
    const waiting = early.get(label)
    if (waiting !== undefined && waiting.header.number >= height) {
      if (waiting.header.number > final.number) return undefined
      early.delete(label)
      const header = await headers.at(waiting.header.number, Date.now())
      if (header?.hash === waiting.header.hash) return waiting.proof
    }
    if (final.number >= height) {
      try {
        return await proveAt(label, final.bytes)
      } catch (error) {
        if (!isFault(error, 'chain/unreachable')) throw error
      }
    }
    const newest = await firstAnswer(endpoints, endpoint => requestHeader(endpoint, 'latest'))
    if (newest === undefined || newest.number < height) return undefined
    if (early.size >= earlyMax) early.delete(early.keys().next().value!)
    early.set(label, { header: newest, proof: await proveAt(label, newest.bytes) })
    return undefined
  }
}

/** The last change of a name. */
interface Change {
  readonly height: number
  /** Its block was not final at an earlier turn. */
  hasWaited: boolean
}

/** Publishes the names whose home this edge is once the block that changed them is final. */
export function publishNames(
  { settings, log, stack }: EdgeContext,
  network: Network,
  proofs: Proofs,
): (changes: Changes) => void {
  const waiting = new Map<string, Change>()
  let isPublishing = false
  let cancel = (): void => {}
  stack.defer(async () => cancel())

  const isResponsible = (key: string): boolean => {
    const peers = network.liveEdges().map(({ peer }) => peer)
    return rendezvous(key, peers, 1)[0] === network.overlay.peer
  }
  /** Returns 'early' if the block is not final yet. */
  const publish = async (label: string, change: Change): Promise<'early' | 'done'> => {
    const key = nameKey(settings['edge.suffix'], label)
    const proof = isResponsible(key) ? await proofs.prove(label, change.height) : 'not ours'
    if (proof === undefined) return 'early'
    // The name may have changed again while its proof was requested.
    if (waiting.get(label) === change) waiting.delete(label)
    if (proof !== 'not ours') await network.overlay.records.publish(key, proof, nameLifeMs)
    return 'done'
  }
  const turn = async (): Promise<void> => {
    cancel()
    isPublishing = true
    // If one name still has to wait, so do those of later blocks. Each would cost a request to every endpoint.
    let earlyHeight = Number.POSITIVE_INFINITY
    for (const [label, change] of waiting) {
      if (change.hasWaited && change.height >= earlyHeight) continue
      const outcome = await publish(label, change).catch(error => {
        if (!isFault(error)) throw error
        if (error.code !== 'chain/unreachable') waiting.delete(label)
        log.warn({ label, code: error.code, what: error.message }, 'a name was not published with its proof')
      })
      if (outcome !== 'early') continue
      change.hasWaited = true
      earlyHeight = Math.min(earlyHeight, change.height)
    }
    isPublishing = false
    if (waiting.size > 0) cancel = realClock.after(nameTurnMs, turn)
  }
  return ({ labels }) => {
    const height = network.follower.registry.head()?.number ?? 0
    for (const label of labels)
      if (waiting.size < waitingMax) waiting.set(label, { height, hasWaited: false })
    if (!isPublishing && waiting.size > 0) void turn()
  }
}
