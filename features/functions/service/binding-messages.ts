// The requests that a function sends: to its bindings, and to the Internet.

import type { Field, Tunnel } from '../../../edge/semantics/message.ts'

export interface BindingRequest {
  readonly method: string
  /** A path for KV; a full URL for the cache and the Internet. */
  readonly url: string
  /** The fields that the sandbox adds are left out. */
  readonly fields: readonly Field[]
  readonly body: AsyncIterable<Uint8Array>
  readonly signal: AbortSignal
}

export interface BindingResponse {
  readonly status: number
  /** Reason phrase. The runtime puts it into the exception of a failed KV operation. */
  readonly reason?: string
  readonly fields: readonly Field[]
  readonly body?: Uint8Array | AsyncIterable<Uint8Array>
  /** With status 101: takes over the connection. */
  readonly tunnel?: Tunnel
}

/** Faults become responses with status 502 and their text. */
export type Binding = (request: BindingRequest) => Promise<BindingResponse>

export interface Bindings {
  readonly kv: Binding
  readonly cache: Binding
  /** Serves the files of the site. */
  readonly assets: Binding
  readonly internet: Binding
  /** SQL databases, by their names in `env`. */
  readonly [name: `d1:${string}`]: Binding
  /** Keys with a name of their own (`keysBinding`). */
  readonly [name: `kv:${string}`]: Binding
  /** Buckets and service bindings, by their names in `env`. */
  readonly [name: `link:${string}`]: Binding
}

export function textResponse(status: number, text = '', fields: readonly Field[] = []): BindingResponse {
  return {
    status,
    fields: [['Content-Type', 'text/plain; charset=utf-8'], ...fields],
    body: Buffer.from(text),
  }
}
