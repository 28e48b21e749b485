// The one definition of a failed page, for checks and for the responses that visitors get.

/** The texts complete a sentence that begins with a URL. */
export const pageFailures = {
  'server-error': 'answers with a server error',
  'no-answer': 'does not answer',
  timeout: 'does not answer in time',
  'cut-body': 'breaks off in the middle of its response',
  'hanging-body': 'stalls in the middle of its response',
  'redirect-loop': 'redirects in a loop',
} as const

export type PageFailure = keyof typeof pageFailures

/** Statuses that stand for a failure where the response had another status, or none. */
export const failedStatuses = { 'cut-body': 502, 'hanging-body': 504, 'redirect-loop': 508 } as const

export const redirectStatuses: readonly number[] = [301, 302, 303, 307, 308]

/** Marks the 503 of a maintenance rule. */
export const maintenanceField = 'x-inxt-maintenance'

/** Carries the code of the Fault behind an error page of the edge. */
export const errorCodeField = 'x-inxt-error'

/** The body of an intended 404. Published Workers contain it, and commands search for it, so it cannot be reworded. */
export const noRouteText = 'This Worker has no public route here.\n'

/** A refusal, a missing page and a maintenance page are the choice of the site. */
export const isServerError = (status: number, isMaintenance: boolean): boolean =>
  status >= 500 && !isMaintenance

/** Whether a response without a length may rightly never end, such as events, a camera or a radio. */
export const isEndlessType = (contentType: string | undefined): boolean =>
  /^(text\/event-stream|multipart\/x-mixed-replace|audio\/|video\/)/i.test(contentType ?? '')
