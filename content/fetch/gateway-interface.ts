// What fetching needs from outside: requests to providers.

import type { CID } from 'multiformats/cid'
import type { Provider } from './provider-lookup.ts'

export type BlockRequest = {
  readonly cid: CID
  /** Site whose providers are asked for the block. */
  readonly root: CID
  readonly bytesMax: number
  readonly signal: AbortSignal
  /** Asks the provider to sign what it sends, and receives its statement, which is not checked. */
  readonly onStatement?: (statement: string) => void
}

export type Gateway = {
  /**
   * Returns the unverified bytes that `provider` sends. Throws `content/missing` if it lacks the block,
   * `bytes/too-large`, and `net/unreachable` for every failure of the network, timeouts included.
   */
  get(provider: Provider, request: BlockRequest): Promise<Uint8Array>
  /** Streams the unverified CAR at a request target. Throws as `get`, at any moment. */
  car?(provider: Provider, request: CarRequest): AsyncIterable<Uint8Array>
}

export type CarRequest = {
  /** Path and query. */
  readonly target: string
  /** JSON body, which makes the request a POST. */
  readonly body?: string
  readonly accept: string
  readonly bytesMax: number
  readonly signal?: AbortSignal
}
