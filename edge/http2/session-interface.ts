// The options of an HTTP/2 session, and the events that it reports to its connection.

import type { CookielessHost } from '../semantics/cookieless-host.ts'
import type { Field } from '../semantics/message.ts'
import type { FloodLimits } from './flood-limits.ts'
import type { RequestHead } from './parse-request.ts'
import type { Priority } from './priority.ts'

export type SessionEvent =
  /** `head` is undefined if the header fields exceed a limit (431). `ends`: no body follows, and no event 'ended'. */
  | {
      readonly kind: 'request'
      readonly stream: number
      readonly head: RequestHead | undefined
      readonly headBytes: number
      readonly ends: boolean
      /** From frames, which take precedence over the Priority field. */
      readonly priority: Priority | undefined
    }
  | { readonly kind: 'data'; readonly stream: number; readonly bytes: Buffer }
  | { readonly kind: 'ended'; readonly stream: number; readonly trailers: readonly Field[] }
  /** The response is no longer needed. */
  | { readonly kind: 'reset'; readonly stream: number }
  | { readonly kind: 'priority'; readonly stream: number; readonly priority: Priority }

export interface SessionOptions extends CookielessHost {
  readonly streamsMax: number
  /** Bytes that a client may send on a new stream before a handler reads them. */
  readonly streamWindowBytes: number
  /** Bytes of all streams that may be in transit. The window of a stream grows up to an equal share of this. */
  readonly windowBytes: number
  /** Limits of the header fields, measured as in HTTP/1. */
  readonly headBytesMax: number
  readonly fieldsMax: number
  /** Bytes of an upload that are discarded after its response, before the stream is reset. */
  readonly discardedBytesMax: number
  readonly flood: FloodLimits
}
