// Shows a site's own _502.html when its origin cannot be reached, is too slow or is overloaded.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { withoutFault } from '../../base/fault.ts'
import type { Content } from '../dependencies.ts'
import { type RequestContext, type ResolveFile, required } from '../request-context.ts'
import { exactly } from '../semantics/body.ts'
import { fieldValue, type IngressResponse, isNamed } from '../semantics/message.ts'
import { failurePageName } from '../sites/rule-files.ts'
import type { OriginPull } from './origin-pull.ts'

/** Errors that the origin sends itself stay as they are. */
export function withFailurePage(pull: OriginPull, resolveFile: ResolveFile, content: Content): OriginPull {
  const replace = async (context: RequestContext, response: IngressResponse): Promise<IngressResponse> => {
    const { root } = required(context, 'site')
    const found = await resolveFile(context, failurePageName)
    if (found.kind !== 'file' || found.sizeBytes === 0) return response
    const { cid, sizeBytes } = found
    const body = exactly(
      content.read(root, cid, { start: 0, end: sizeBytes }, context.request.signal),
      sizeBytes,
    )
    const fields = response.fields.filter(([name]) => !isNamed(name, 'content-security-policy'))
    return { ...response, fields, body, sizeBytes, isRelayed: false }
  }
  return (context, target) =>
    andThen(pull(context, target), response => {
      const { status, failure } = response
      if (failure === undefined || status < 502 || status > 504 || !isForVisitor(context)) return response
      return replace(context, response).catch(error => withoutFault(error) ?? response)
    })
}

/** Our commands read the cause from the edge's page. */
function isForVisitor({ request }: RequestContext): boolean {
  const isCommand = /^inxt(-probe|-smoke-test)?$/.test(fieldValue(request.fields, 'user-agent') ?? '')
  return !request.fromEdge && !isCommand
}
