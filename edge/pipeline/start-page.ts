// Answers requests for the suffix itself: a start page, and the routes of the edge below `/.well-known/`.
//
// The suffix is the parent of all sites, so it gets none of the routes that change anything.

import { joinSteps } from '../../base/pipeline.ts'
import type { Routes } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import type { Answer, IngressResponse } from '../semantics/message.ts'
import { edgeRoutes } from './edge-routes.ts'

export function startPage(suffixes: readonly string[], routes: Routes): IngressStep {
  const wellKnown = Object.entries(routes).filter(
    ([, { definition }]) => definition.method === 'GET' && definition.path.startsWith('/.well-known/'),
  )
  const answer = joinSteps<RequestContext, Answer>(
    [edgeRoutes(Object.fromEntries(wellKnown), { has: () => false })],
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
