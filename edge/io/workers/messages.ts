// The messages of a request that a worker passes to the main thread.

import type { FilePart } from '../../../base/file-part.ts'
import { topic } from '../../../base/io/threads/link.ts'
import type { SentError } from '../../../base/io/threads/sent-error.ts'
import type { Field, IngressRequest, IngressResponse, RequestTrace, Source } from '../../semantics/message.ts'

/**
 * The bodies of one request, by its number. `want` allows the source `bytes` more. After files, it also says how many
 * of their bytes were used.
 */
export type BodyMessage = { readonly id: number } & (
  | { readonly kind: 'want'; readonly bytes: number; readonly sentBytes: number | undefined }
  | { readonly kind: 'stop' }
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array }
  | { readonly kind: 'files'; readonly parts: readonly FilePart[]; readonly length: number }
  | { readonly kind: 'end'; readonly trailers: readonly Field[] }
  | { readonly kind: 'broken'; readonly error: SentError }
)

export type SentRequest = Pick<
  IngressRequest,
  'method' | 'target' | 'version' | 'secure' | 'fields' | 'client' | 'peer' | 'receivedAt'
> & { readonly trace: RequestTrace; readonly hasBody: boolean; readonly acceptsFiles: boolean }

export type SentResponse = Pick<
  IngressResponse,
  'status' | 'fields' | 'sizeBytes' | 'isRelayed' | 'failure' | 'isBanPage'
> & {
  readonly trace: RequestTrace
  readonly bytes: Uint8Array | undefined
  readonly source: Source | undefined
  readonly isStreamed: boolean
  readonly hasTunnel: boolean
}

export type FromThread =
  | BodyMessage
  | { readonly kind: 'request'; readonly id: number; readonly request: SentRequest }
  | { readonly kind: 'abort'; readonly id: number; readonly reason: SentError }
  | { readonly kind: 'tunnel'; readonly id: number }

export type ToThread =
  | BodyMessage
  | { readonly kind: 'response'; readonly id: number; readonly response: SentResponse }
  | { readonly kind: 'failed'; readonly id: number; readonly error: SentError }
  | {
      readonly kind: 'interim'
      readonly id: number
      readonly status: number
      readonly fields: readonly Field[]
    }

export const fromThread = topic<FromThread>('http.request')
export const toThread = topic<ToThread>('http.response')

export type Post<Message> = (message: Message, transfer?: readonly ArrayBuffer[]) => void
