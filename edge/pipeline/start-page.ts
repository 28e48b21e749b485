// Answers requests for the suffix itself: a start page, and the edge's routes below `/.well-known/` or for the suffix.
//
// The suffix is the parent of all sites, so it gets no route with which a page could change anything.

import { joinSteps } from '../../base/pipeline.ts'
import type { Routes } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import type { Answer, IngressResponse } from '../semantics/message.ts'
import { edgeRoutes } from './edge-routes.ts'

export function startPage(suffixes: readonly string[], routes: Routes): IngressStep {
  const own = Object.entries(routes).filter(
    ([, { definition: row }]) =>
      row.isAtSuffix || (row.method === 'GET' && row.path.startsWith('/.well-known/')),
  )
  const answer = joinSteps<RequestContext, Answer>(
    [edgeRoutes(Object.fromEntries(own), { has: () => false })],
    page,
  )
  return (context, next) =>
    suffixes.includes(required(context, 'authority').host) ? answer(context) : next(context)
}

function page(context: RequestContext): IngressResponse {
  const { host } = required(context, 'authority')
  const { method } = context.request
  const isStart = required(context, 'target').segments.length === 0 && (method === 'GET' || method === 'HEAD')
  return errorPage({
    status: isStart ? 200 : 404,
    title: isStart ? `${host} is an INXT network` : 'There is no page here',
    what: 'You opened the address of the network itself.',
    meaning: `Each site has an address of its own, such as mysite.${host}.`,
    hint: 'To publish a site, ask the operator how to join the network. Then run: inxt publish <folder> <name>',
  })
}
