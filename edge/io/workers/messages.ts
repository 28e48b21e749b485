// What the main thread and the threads of the HTTP server (http-thread.ts) send each other.

import { Fault, type FaultCode, isFault } from '../../../base/fault.ts'
import type { FilePart } from '../../../base/file-part.ts'
import type { ListenAddress } from '../../../base/io/listen.ts'
import type { Certificate } from '../../../base/io/tls-parameters.ts'
import type { SharedRates } from '../../../base/limits/concurrent-rate-limiter.ts'
import type { Field, IngressRequest, IngressResponse, Source } from '../../semantics/message.ts'
import type { HttpLimits } from '../http-limits.ts'

/** An error as data. Only Faults keep their class. */
export interface SentError {
  readonly message: string
  readonly code?: FaultCode
  readonly hint?: string
  readonly stack?: string | undefined
}

export function sentError(error: unknown): SentError {
  if (isFault(error)) return { message: error.message, code: error.code, hint: error.hint }
  if (error instanceof Error) return { message: error.message, stack: error.stack }
  return { message: String(error) }
}

export function receivedError({ message, code, hint, stack }: SentError): Error {
  if (code !== undefined) return new Fault(code, message, hint === undefined ? {} : { hint })
  const error = new Error(message)
  if (stack !== undefined) error.stack = stack
  return error
}

/**
 * The bodies of one request, by its number. The reader sends `want` for each part, with the bytes that it used of
 * the files in the last one, and `stop` if it needs no more.
 */
export type BodyMessage = { readonly id: number } & (
  | { readonly kind: 'want'; readonly sentBytes: number }
  | { readonly kind: 'stop' }
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array }
  | { readonly kind: 'files'; readonly parts: readonly FilePart[]; readonly length: number }
  | { readonly kind: 'end'; readonly trailers: readonly Field[] }
  | { readonly kind: 'broken'; readonly error: SentError }
)

export type SentRequest = Pick<
  IngressRequest,
  'method' | 'target' | 'version' | 'secure' | 'fields' | 'client' | 'receivedAt'
> & { readonly hasBody: boolean }

export type SentResponse = Pick<
  IngressResponse,
  'status' | 'fields' | 'sizeBytes' | 'isRelayed' | 'representation'
> & {
  readonly bytes: Uint8Array | undefined
  readonly source: Source | undefined
  readonly isStreamed: boolean
  readonly hasTunnel: boolean
  /** The version of everything that responses depend on, from before this one was made. */
  readonly version: number
}

/** Responses with the same `Host`, path, status, source and Cache-Status, for the statistics of sites. */
export interface ResponseCount {
  readonly host: string
  readonly client: string
  readonly path: string
  readonly status: number
  readonly fields: readonly Field[]
  readonly from: Source['from'] | undefined
  count: number
  bytes: number
}

export interface ListenRequest extends ListenAddress {
  readonly server: number
  readonly limits: HttpLimits
  readonly isSecure: boolean
  /** The budgets of clients, which all threads share. */
  readonly rates: { readonly requests: SharedRates; readonly handshakes: SharedRates }
}

export type FromThread =
  | BodyMessage
  | { readonly kind: 'request'; readonly id: number; readonly request: SentRequest }
  | { readonly kind: 'abort'; readonly id: number; readonly reason: SentError }
  | { readonly kind: 'tunnel'; readonly id: number }
  | {
      readonly kind: 'certificate'
      readonly id: number
      readonly server: number
      readonly name: string | undefined
      readonly isChallenge: boolean
    }
  | { readonly kind: 'handshake'; readonly server: number; readonly client: string; readonly rttMs: number }
  | {
      readonly kind: 'counts'
      readonly counts: Readonly<Record<string, number>>
      readonly responses: readonly ResponseCount[]
    }
  | {
      readonly kind: 'log'
      readonly level: 'debug' | 'info' | 'warn' | 'error'
      readonly fields: Readonly<Record<string, unknown>>
      readonly text: string
    }
  | { readonly kind: 'listening'; readonly server: number; readonly error?: SentError }
  | { readonly kind: 'closed'; readonly server: number }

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
  | {
      readonly kind: 'certificate'
      readonly id: number
      readonly certificate: Certificate | undefined
      readonly ticketKeys: Uint8Array
    }
  | { readonly kind: 'listen'; readonly request: ListenRequest }
  | { readonly kind: 'limits'; readonly server: number; readonly limits: Partial<HttpLimits> }
  | { readonly kind: 'close'; readonly server: number; readonly deadlineMs: number }

export interface ThreadData {
  /** One Int32: see `version` of SentResponse. */
  readonly version: SharedArrayBuffer
  readonly edgeName: string | undefined
  /** A time of the main thread's clock, in ms, and of the machine's, in ns. */
  readonly clock: { readonly now: number; readonly machineNs: bigint }
}

export type Post<Message> = (message: Message, transfer?: readonly ArrayBuffer[]) => void
