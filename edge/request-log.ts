// What the HTTP server tells the request log (services/request-log/).

import type { IngressRequest, IngressResponse, RequestTrace } from './semantics/message.ts'

export interface EndedRequest {
  readonly request: Pick<IngressRequest, 'method' | 'target' | 'fields'>
  readonly client: { readonly address: string; readonly isSecure: boolean }
  readonly response: IngressResponse
  /** The status of the response, 499 if the client left before it, as in nginx, or one of `failedStatuses`. */
  readonly status: number
  readonly trace: RequestTrace
  readonly begunAt: number
  /** Undefined if the whole response was sent at once. */
  readonly answeredAt: number | undefined
}

export interface RequestLog {
  /** Returns the key of a site's log for a `Host` field, or undefined if its requests are not logged. */
  keyOf(host: string): string | undefined
  add(key: string, ended: EndedRequest): void
}

/** Returns the time on the way to another edge and back, if that edge has told its own. */
export const edgesMsOf = ({ originMs, waitedMs = 0, remoteMs }: RequestTrace): number | undefined =>
  remoteMs === undefined ? undefined : Math.max(0, (originMs ?? waitedMs) - remoteMs)

/** Status for a request whose client left before the response. */
export const leftStatus = 499
/** Status in place of `leftStatus` if the visitor has given up on a page. */
export const hungStatus = 504
