// Serves blocks to other edges. For sites that this edge is responsible for, it also fetches missing blocks, while the
// requesting edge is connected and within its limit.
//
// The requesting edge is untrusted, and naming a site costs nothing. An edge never has more than
// `requestsPerProviderMax` requests open at another one; above its limit a requester receives no fetch and can ask
// elsewhere at once.

import type { CID } from 'multiformats/cid'
import { createKeyedSemaphore } from '../../base/concurrency/keyed-semaphore.ts'
import { isFault } from '../../base/fault.ts'
import type { Meter } from '../../base/meter.ts'
import type { Blocks } from '../store/get-block.ts'

export interface PeerFetchOptions {
  readonly blocks: Pick<Blocks, 'get' | 'local'>
  /** Only requests that cause a fetch count. */
  readonly requestsPerPeerMax: number
  readonly meter: Meter
}

export interface PeerRequester {
  /** Identifies the peer in all its requests. */
  readonly client: string
  /** Aborts when the peer disconnects. */
  readonly signal: AbortSignal
}

/** Returns undefined if the block is unavailable. Throws the reason of the signal after the peer disconnected. */
export type PeerFetch = (cid: CID, root: CID, requester: PeerRequester) => Promise<Uint8Array | undefined>

export function createPeerFetch({ blocks, requestsPerPeerMax, meter }: PeerFetchOptions): PeerFetch {
  const slots = createKeyedSemaphore({ takenMax: requestsPerPeerMax, waitingMax: 0 })
  return async (cid, root, { client, signal }) => {
    const here = await blocks.local(cid)
    if (here !== undefined) return here
    const release = await slots.take(client, signal)
    if (release === undefined) {
      meter.count('fetch.forPeers.refused')
      return undefined
    }
    try {
      return await blocks.get(cid, { root, isForPeer: true, signal })
    } catch (error) {
      if (isFault(error, 'content/missing') && !signal.aborted) return undefined
      throw error
    } finally {
      release()
    }
  }
}
