// Serves blocks to other edges. For sites that this edge is responsible for, it also fetches missing blocks, while the
// requesting edge is connected and within its limit.
//
// The requesting edge is untrusted, and naming a site costs nothing. An edge never has more than
// `requestsPerProviderMax` requests open at another one; above its limit a requester receives no fetch and can ask
// elsewhere at once.

import type { CID } from 'multiformats/cid'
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

export function createPeerFetch({
  blocks,
  requestsPerPeerMax: requestsMax,
  meter,
}: PeerFetchOptions): PeerFetch {
  const running = new Map<string, number>()
  const finish = (client: string): void => {
    const remaining = running.get(client)! - 1
    if (remaining > 0) running.set(client, remaining)
    else running.delete(client)
  }
  return async (cid, root, requester) => {
    const here = await blocks.local(cid)
    if (here !== undefined) return here
    const { client, signal } = requester
    const count = running.get(client) ?? 0
    if (count >= requestsMax) {
      meter.count('fetch.forPeers.refused')
      return undefined
    }
    running.set(client, count + 1)
    try {
      return await blocks.get(cid, { root, isForPeer: true, signal })
    } catch (error) {
      if (isFault(error, 'content/missing') && !signal.aborted) return undefined
      throw error
    } finally {
      finish(client)
    }
  }
}
