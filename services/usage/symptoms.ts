// What the responses for one host say about the health of its site. services/monitoring/failing-sites.ts judges it.

import { failedStatuses, type PageFailure } from '../../base/pages/page-failure.ts'
import {
  fieldValue,
  hasField,
  type IngressRequest,
  type IngressResponse,
  type RequestTrace,
} from '../../edge/semantics/message.ts'

export interface Symptoms {
  /** Requests with GET for `/` without a query. */
  startPages: number
  failedStartPages: number
  lastStartFailure: PageFailure | undefined
  /** Responses with status 404 for the start page. Only anonymous visitors count, here and below. */
  missingStartPages: number
  hasStartPageWorked: boolean
  /** Bodies that were cut or hung. */
  brokenBodies: number
  /** Responses of the site with status 429, by client. */
  readonly limited: Map<string, number>
}

export const noSymptoms = (): Symptoms => ({
  startPages: 0,
  failedStartPages: 0,
  lastStartFailure: undefined,
  missingStartPages: 0,
  hasStartPageWorked: false,
  brokenBodies: 0,
  limited: new Map(),
})

export function failureOf(trace: RequestTrace | undefined): PageFailure {
  if (trace?.departure === 'failed') return 'timeout'
  const failures = Object.keys(failedStatuses) as (keyof typeof failedStatuses)[]
  return failures.find(one => failedStatuses[one] === trace?.failedStatus) ?? 'server-error'
}

/** Takes a response that no rule or limit of the edge has caused. */
export function countSymptoms(
  symptoms: Symptoms,
  { method, target, fields }: Pick<IngressRequest, 'method' | 'target' | 'fields'>,
  response: IngressResponse,
  client: string,
  failure: PageFailure | undefined,
): void {
  const { status } = response
  if (status === 429) symptoms.limited.set(client, (symptoms.limited.get(client) ?? 0) + 1)
  if (failure === 'cut-body' || failure === 'hanging-body') symptoms.brokenBodies++
  const isStartPage = target === '/'
  // A loop begins at the start page, but may close elsewhere.
  if (method !== 'GET' || (!isStartPage && failure !== 'redirect-loop')) return
  if (isStartPage) symptoms.startPages++
  if (failure !== undefined) {
    symptoms.failedStartPages++
    symptoms.lastStartFailure = failure
  } else if (status === 404 || !symptoms.hasStartPageWorked) {
    if (hasField(fields, 'cookie') || hasField(fields, 'authorization')) return
    if (status === 404) symptoms.missingStartPages++
    else symptoms.hasStartPageWorked = showsPage(response)
  }
}

/** An API without a start page may still accept WebSockets at `/`, or redirect it to HTTPS or to another host. */
function showsPage({ status, fields }: IngressResponse): boolean {
  if (status < 300 || status === 304) return status >= 200
  const location = status < 400 ? fieldValue(fields, 'location') : undefined
  return (URL.parse(location ?? '/', 'https://site.invalid')?.pathname ?? '/') !== '/'
}
