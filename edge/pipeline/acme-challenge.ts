// Answers HTTP-01 challenges of certificate authorities (RFC 8555 §8.3).
//
// An authority contacts any edge that the name points at, so this step runs before all sites. The P-Grid is searched
// only for names that are served here. An unknown token may belong to the site's own server, which orders a certificate
// for itself. No published file answers it.

import { utf8 } from '../../base/bytes.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { discard } from '../semantics/body.ts'
import {
  type Answer,
  bytesResponse,
  emptyResponse,
  fieldValue,
  type IngressResponse,
} from '../semantics/message.ts'

/** The key authorization for the token of a host; undefined if no edge ordered such a certificate. */
export type AcmeChallenges = (host: string, token: string) => Promise<string | undefined>

const tokenPattern = /^[\w-]{1,256}$/

export function acmeChallenge(challenges: AcmeChallenges): IngressStep {
  return (context, next) => {
    const { segments } = required(context, 'target')
    const [folder, name, token = ''] = segments
    if (folder !== '.well-known' || name !== 'acme-challenge') return next(context)
    return answer(context, next, token, segments.length === 3)
  }

  async function answer(
    context: RequestContext,
    next: (context: RequestContext) => Answer,
    token: string,
    isComplete: boolean,
  ): Promise<IngressResponse> {
    const { method } = context.request
    const authorization =
      isComplete && tokenPattern.test(token) && (method === 'GET' || method === 'HEAD')
        ? await challenges(required(context, 'authority').host, token)
        : undefined
    if (authorization === undefined) return ofServerOnly(context, await next(context))
    const fields = [
      ['Content-Type', 'application/octet-stream'],
      ['Cache-Control', 'no-store'],
    ] as const
    return bytesResponse(200, fields, utf8(authorization))
  }
}

/** A redirect to HTTPS or to another host of the site keeps the path, and an authority follows it. */
function ofServerOnly(context: RequestContext, response: IngressResponse): IngressResponse {
  const { text } = required(context, 'target')
  if (response.isRelayed || fieldValue(response.fields, 'location')?.endsWith(text)) return response
  discard(response.body)
  return emptyResponse(404, [['Cache-Control', 'no-store']])
}
