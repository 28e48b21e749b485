// Last step of the edge's own address: a start page at `/`, and 404 for everything else.
//
// The page explains how to reach sites and lists none: the address is public and no directory.

import { errorPage } from '../error-page.ts'
import { errorJson } from '../json-response.ts'
import { type RequestContext, required } from '../request-context.ts'
import { emptyResponse, type IngressResponse } from '../semantics/message.ts'

export function edgeHomepage(suffix: string): (context: RequestContext) => Promise<IngressResponse> {
  return async context => {
    const { segments } = required(context, 'target')
    const { method } = context.request
    if (segments.length === 0 && method === 'OPTIONS')
      return emptyResponse(204, [['Allow', 'GET, HEAD, OPTIONS']])
    if (segments.length > 0 || (method !== 'GET' && method !== 'HEAD')) return notFound()
    return errorPage({
      status: 200,
      title: 'This is an INXT edge',
      what: 'You opened the address of the edge itself.',
      meaning: `Sites are served under their own names, which end in .${suffix}.`,
      hint: `Open http://<name>.${suffix}/ with this port, or read /inxt/status here.`,
    })
  }
}

function notFound(): IngressResponse {
  return errorJson(404, {
    what: 'The edge has nothing at this path.',
    meaning: 'The paths of its own interface begin with /inxt/ and /ipfs/.',
    hint: 'GET /inxt/status returns its status.',
  })
}
