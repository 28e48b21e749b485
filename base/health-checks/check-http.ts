// What every health check over HTTP sends, and how it judges the response.

import { redirectStatuses } from '../pages/page-failure.ts'
import { type Check, hasStatus } from './check-definition.ts'
import { type CheckResult, failing, healthy } from './check-results.ts'

export const checkUserAgent = 'inxt-health-check'
/** The expected text must be within this many bytes of the body. */
export const searchedBytesMax = 64 * 1024
/** What servers answer for a host that they do not serve. */
const otherHostStatuses = [400, 403, 404, 421]

export interface CheckedResponse {
  readonly status: number
  readonly location: string | undefined
  /** Read only if the check expects a text. */
  readonly body: Iterable<Uint8Array> | AsyncIterable<Uint8Array>
}

export const timedOut = (timeoutS: number): CheckResult => ({
  ...failing(`it did not answer within ${timeoutS} s`),
  isTimeout: true,
})

/**
 * Returns the HTTPS address to which a response redirects, unless the check expects that status. A relative address
 * counts only with `base`.
 */
export function secureRedirectOf(
  { status, location }: CheckedResponse,
  check: Check,
  base?: string,
): URL | undefined {
  const isRedirect = redirectStatuses.includes(status)
  if (!isRedirect || (check.status !== undefined && hasStatus(check.status, status))) return undefined
  const url = location ? URL.parse(location, base) : null
  return url?.protocol === 'https:' ? url : undefined
}

/** No reason quotes the body, because more people see a reason than may see the page. Rejects if the body breaks. */
export async function judgeResponse(
  { status, body }: CheckedResponse,
  check: Check,
  address: string,
): Promise<CheckResult> {
  if (!hasStatus(check.status ?? '200-399', status)) {
    const expected = check.status === undefined ? '' : ` instead of ${check.status}`
    const mayBeOtherHost = otherHostStatuses.includes(status)
    return { ...failing(`it answered ${status}${expected} for ${address}`), mayBeOtherHost }
  }
  if (check.text === undefined || (await contains(body, check.text))) return healthy
  return failing(`its response for ${address} lacks the text ${JSON.stringify(check.text)}`)
}

async function contains(body: CheckedResponse['body'], text: string): Promise<boolean> {
  const wanted = Buffer.from(text)
  let tail = Buffer.alloc(0)
  let left = searchedBytesMax
  for await (const chunk of body) {
    const searched = Buffer.concat([tail, chunk.subarray(0, left)])
    if (searched.includes(wanted)) return true
    left -= chunk.length
    if (left <= 0) break
    tail = searched.subarray(-wanted.length)
  }
  return false
}
