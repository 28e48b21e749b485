// Verifies the name records that other peers send to this edge.
//
// A proof must lead to a block that the edge's own endpoints agree on, or that validators signed
// (`chain/trusted-headers.ts`). Only an edge that is behind asks attesters. A record that cannot be checked now is not
// stored, and its sender is not penalised.

import { LRUCache } from 'lru-cache'
import { createSingleFlight } from '../../../base/concurrency/single-flight.ts'
import { isFault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { TokenBucket } from '../../../base/limits/token-bucket.ts'
import { memoize } from '../../../base/memoize.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import type { ProofResult } from '../../../overlay/records/validate-record.ts'
import { isPrivateNetwork, knownChain } from '../../../registry-contract/deployment/known-chains.ts'
import { readHeader } from '../../../registry-contract/proofs/block-header.ts'
import { verifyProof } from '../../../registry-contract/proofs/name-proof.ts'
import { decodeProof } from '../../../registry-contract/proofs/proof-codec.ts'
import { createCitedHeaders } from '../../../registry-contract/sync/cited-headers.ts'
import type { HeaderSource } from '../../../registry-contract/sync/header-sources.ts'
import { agreedBlocks } from '../../access/agreed-calls.ts'
import type { ChainPart } from '../../chain/chain-part.ts'
import type { EdgeContext } from '../../edge-context.ts'
import { withPeer } from '../../live-edges.ts'
import { parseNameKey, proofTarget } from '../name-records.ts'
import type { Attest } from './attesters.ts'

export interface Proofs {
  /** Whether a `name/` record matches the registry. Never rejects. */
  checkProof(record: SignedRecord): ProofResult | Promise<ProofResult>
  /**
   * Whether the peer is a registered edge: its records are kept longer than those of peers that cost nothing to
   * create.
   */
  isKnownPublisher(peer: PeerId): boolean
  /** Returns the hash of a block by the edge's own sources, or undefined if they lack it. */
  ownHash(number: number, mustBeFinal: boolean): Promise<string | undefined>
}

/** Publishers that are not registered have a budget of their own, so they cannot use up that of the edges. */
export const checksPerS = { registered: 50, others: 10 }
/** `chain.pollMs` is a sixth of a block's time, see its setting. */
export const pollsPerSlot = 6
/** The final block of another edge can be two epochs ahead. On a rollup, a released edge is further ahead. */
const aheadMsMax = { ethereum: 768_000, rollup: 3 * 3_600_000 }

export function createProofs(
  { settings }: EdgeContext,
  { endpoints, addresses, follower, standing }: ChainPart,
  headers: HeaderSource,
  attest: Attest,
  now = realClock.now,
): Proofs {
  const budgets = {
    registered: new TokenBucket(checksPerS.registered, now()),
    others: new TokenBucket(checksPerS.others, now()),
  }
  const registeredPeers = memoize(
    () => follower.registry.edges(),
    edges => new Set(edges.map(edge => withPeer(edge).peer)),
  )
  const isRegistered = (peer: PeerId): boolean => registeredPeers().has(peer)
  const { blockMs, isRollup } = knownChain(addresses.chainId)
  const aheadMax = aheadMsMax[isRollup ? 'rollup' : 'ethereum'] / blockMs
  const cited = createCitedHeaders(headers, {
    // The built-in chain has no slots, and a look-up there is local.
    slotMs: isPrivateNetwork(addresses) ? 0 : pollsPerSlot * settings['chain.pollMs'],
    // A development chain and the built-in one, where every block is final, can add any number of blocks at once.
    aheadMax:
      settings['chain.finalBlocks'] > 0 && !isPrivateNetwork(addresses) ? aheadMax : Number.POSITIVE_INFINITY,
  })
  const recentHash = createRecentHashes(endpoints)
  const hashAt = async (number: number, mustBeFinal: boolean): Promise<string | false | undefined> => {
    if (!mustBeFinal) return recentHash(number)
    const header = await cited.at(number, Date.now()).catch(withoutFault)
    return header !== 'future' && header?.hash
  }
  const check = async (
    { key, value }: SignedRecord,
    label: string,
    isFinal: boolean,
  ): Promise<ProofResult> => {
    try {
      const proof = decodeProof(value)
      const block = readHeader(proof.header)
      if (standing.isBehind) {
        if (!(await attest(key, block))) return undefined
      } else {
        const hash = await hashAt(block.number, isFinal)
        if (hash !== block.hash)
          return hash !== undefined && isFinal && standing.isCurrent ? false : undefined
      }
      const { owner } = await verifyProof(proof, proofTarget(addresses, label), block.hash)
      return { height: block.number, owner }
    } catch (error) {
      if (isFault(error)) return false
      throw error
    }
  }
  return {
    checkProof(record) {
      const name = parseNameKey(settings['edge.suffix'], record.key)
      const isOfEdge = isRegistered(record.publisher)
      // Unregistered peers must not cause requests for recent blocks, or to attesters.
      if (name === undefined || (!isOfEdge && (!name.isFinal || standing.isBehind))) return undefined
      const budget = isOfEdge ? budgets.registered : budgets.others
      return budget.take(now()) ? check(record, name.label, name.isFinal) : undefined
    },
    isKnownPublisher: isRegistered,
    ownHash: async (number, mustBeFinal) => (await hashAt(number, mustBeFinal)) || undefined,
  }
}

const recentMsMin = 10_000

/** Caches a hash for as long as its block is old, because older blocks are less likely to be replaced. */
function createRecentHashes(
  endpoints: ChainPart['endpoints'],
): (number: number) => Promise<string | undefined> {
  const known = new LRUCache<number, string>({ max: 1024, ttl: recentMsMin })
  const running = createSingleFlight<string | undefined>()
  const blockAt = agreedBlocks(endpoints)
  const request = async (number: number): Promise<string | undefined> => {
    const block = await blockAt(number).catch(withoutFault)
    if (block) known.set(number, block.hash, { ttl: Math.max(recentMsMin, Date.now() - block.minedAt) })
    return block?.hash
  }
  return async number => known.get(number) ?? running.join(`${number}`, () => request(number))
}
