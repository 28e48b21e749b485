// Answers as an attester (services/names/api/attester.ts), and only from this edge's own endpoints: a relayed answer
// would count twice.

import { boundedCache } from '../../base/cache-bound.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { createClientLimits } from '../../base/limits/client-limits.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Overlay } from '../../overlay/overlay.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { readHeader } from '../../registry-contract/proofs/block-header.ts'
import { decodeProof } from '../../registry-contract/proofs/proof-codec.ts'
import type { ChainPart } from '../chain/chain-part.ts'
import { attesterApi, bucketNamesMax, type ChainView } from './api/attester.ts'
import { type Question, signedView } from './io/attesters.ts'
import type { NameDigests } from './io/name-digests.ts'
import type { Proofs } from './io/name-proofs.ts'
import type { NamePublisher } from './io/publish-names.ts'
import { parseNameKey } from './name-records.ts'
import type { UncitedBlocks } from './uncited-blocks.ts'

interface Parts {
  readonly chain: ChainPart
  readonly overlay: Pick<Overlay, 'records' | 'sign'>
  readonly digests: NameDigests
  readonly ownDigests: () => Promise<Pick<ChainView, 'names' | 'claims' | 'edges'>>
  readonly proofs: Proofs
  readonly publisher: NamePublisher
  readonly uncited: UncitedBlocks
}

/** Minimum interval between two checks of one version that questions cause. */
const recheckMs = 60_000

export function attesterRoutes(parts: Parts): Routes {
  const { chain, overlay, digests, ownDigests, proofs, publisher, uncited } = parts
  const { registry } = chain.follower
  const limits = createClientLimits(realClock.now)
  const checked = boundedCache<string, number>(10_000, { ttl: recheckMs })
  const aboutName = async ({ key = '', block }: Question, client: string) => {
    const name = parseNameKey(chain.addresses.suffix, key)
    if (name === undefined) return {}
    const sequence = registry.lookup(name.label, 0)?.sequence ?? 0
    if (sequence > 0 && checked.get(name.label) !== sequence) {
      checked.set(name.label, sequence)
      publisher.requested(name.label)
    }
    if (block === undefined) return { sequence }
    // Questions on arbitrary blocks would use up the quota of the endpoint.
    const records = await limits.lookUp(client, key, () => overlay.records.get(key))
    const cited = records.map(({ value }) => readHeader(decodeProof(value).header).number)
    // A block above the head may not exist, and only the hashes of existing blocks are cached.
    const couldBeCited = block > Math.max(0, ...cited) && block <= (registry.head()?.number ?? 0)
    const isAllowed = cited.includes(block) || (couldBeCited && uncited.allow(name.label, block))
    return { sequence, hash: isAllowed ? await proofs.ownHash(block, name.isFinal) : undefined }
  }
  return {
    ...serve(attesterApi.view, async ({ query, client }) => {
      if (!chain.standing.isCurrent)
        throw new Fault('net/unreachable', 'the Ethereum endpoints of this edge fail or lag')
      const view = {
        ...(await aboutName(query, client)),
        ...(await ownDigests()),
        height: registry.head()?.number ?? 0,
      }
      const signature = overlay.sign(signedView(networkIdOf(chain.addresses), query, view))
      return { ...view, signature: Buffer.from(signature).toString('base64url') }
    }),
    ...serve(attesterApi.digests, async () => ({ digests: await digests.buckets() })),
    ...serve(attesterApi.bucket, ({ query }) => ({
      names: digests.list(query.bucket).slice(0, bucketNamesMax),
    })),
  }
}
