// What callers see of a chain: an Ethereum endpoint (json-rpc.ts), or the edges of a private network.

/** An error of the endpoint; `data` is the revert data of a contract. */
export interface RpcRefusal {
  readonly code: number
  readonly message: string
  readonly data: string
}

export type RpcAnswer = { readonly result: unknown } | { readonly refusal: RpcRefusal }

/** As the second parameter of `eth_sendRawTransaction`, asks the built-in chain for the receipt instead of the hash. */
export const withReceipt = 'receipt'

export interface Rpc {
  /** The URL may contain a key, so show `host` to people. */
  readonly url: string
  /** Including the port. */
  readonly host: string
  /** Throws `chain/unreachable` if there is no answer in JSON-RPC, or `bytes/too-large`. */
  request(method: string, params: readonly unknown[]): Promise<RpcAnswer>
  /** Works like `request`, and throws `chain/unreachable` for a refusal. */
  call(method: string, params: readonly unknown[]): Promise<unknown>
  close(): Promise<void>
}
