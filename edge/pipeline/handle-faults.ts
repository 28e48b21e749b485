// Turns a Fault that occurs before the first byte of a response into an error page.
//
// This step waits for the first chunk of a body, except for responses of an HTTP origin, whose event streams may stay
// silent for minutes. After the status line an error can only cut the connection, which the server does: caches would
// keep a short file with status 200. Errors that are no Faults are bugs; they pass through and are logged by the
// server.

import { type Fault, type FaultCode, isFault } from '../../base/fault.ts'
import { errorPage } from '../error-page.ts'
import type { IngressStep } from '../request-context.ts'
import { withFirstChunk } from '../semantics/body.ts'
import type { Answer, Field, IngressRequest, IngressResponse } from '../semantics/message.ts'

/** Enough time to find a provider again, and short enough for a person to wait. */
const retryAfterS = 5

export function handleFaults(): IngressStep {
  return (context, next) => {
    const { request } = context
    const failed = (error: unknown): IngressResponse => {
      const fault = faultOf(error, request)
      if (fault === undefined) throw error
      return faultPage(fault)
    }
    try {
      const answer = next(context)
      if (!(answer instanceof Promise)) return awaitFirstChunk(request, answer, failed)
      return answer.then(response => awaitFirstChunk(request, response, failed), failed)
    } catch (error) {
      return failed(error)
    }
  }
}

function awaitFirstChunk(
  { method }: IngressRequest,
  response: IngressResponse,
  failed: (error: unknown) => IngressResponse,
): Answer {
  const { body, isRelayed } = response
  if (isRelayed || body === undefined || body instanceof Uint8Array || method === 'HEAD') return response
  return withFirstChunk(body, response.sizeBytes).then(whole => ({ ...response, body: whole }), failed)
}

/** An aborted operation may throw any error; the reason of the signal is the real one. */
export function faultOf(error: unknown, { signal }: IngressRequest): Fault | undefined {
  if (isFault(error)) return error
  return signal.aborted && isFault(signal.reason) ? signal.reason : undefined
}

const timeoutCodes: readonly FaultCode[] = ['net/unreachable', 'chain/unreachable', 'publish/timeout']

export function faultPage(fault: Fault): IngressResponse {
  const [what, meaning, hint] = fault.responseLines()
  const fields: Field[] = [['X-Inxt-Error', fault.code]]
  if (fault.code === 'content/denied')
    return errorPage({ status: 451, title: 'This edge refuses the content', what, meaning, hint }, fields)
  const late = timeoutCodes.includes(fault.code)
  const title = late ? 'The content did not arrive in time' : 'The content is not available at the moment'
  if (late || fault.code === 'content/missing') fields.push(['Retry-After', String(retryAfterS)])
  return errorPage({ status: late ? 504 : 502, title, what, meaning, hint }, fields)
}
