// Answers requests for the suffix itself: the edge's routes for it, and a team's dashboard or else a start page.
//
// The suffix is the parent of all sites, so nothing here may trust a cookie or serve the content of a site.

import { joinSteps } from '../../base/pipeline.ts'
import type { Routes } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import type { Answer, Handler, IngressResponse } from '../semantics/message.ts'
import { edgeRoutes } from './edge-routes.ts'

export function startPage(
  suffixes: readonly string[],
  routes: Routes,
  findDashboard?: () => Handler | undefined,
): IngressStep {
  const own = Object.entries(routes).filter(
    ([, { definition: row }]) =>
      row.isAtSuffix || (row.method === 'GET' && row.path.startsWith('/.well-known/')),
  )
  const answer = joinSteps<RequestContext, Answer>(
    [edgeRoutes(Object.fromEntries(own), { has: () => false })],
    context => {
      const dashboard = findDashboard?.()
      const isForDashboard =
        context.request.secure && required(context, 'target').segments[0] !== '.well-known'
      return dashboard && isForDashboard ? dashboard(context.request) : page(context, dashboard !== undefined)
    },
  )
  return (context, next) =>
    suffixes.includes(required(context, 'authority').host) ? answer(context) : next(context)
}

function page(context: RequestContext, hasDashboard: boolean): IngressResponse {
  const { host } = required(context, 'authority')
  const { method } = context.request
  const isStart = required(context, 'target').segments.length === 0 && (method === 'GET' || method === 'HEAD')
  return errorPage({
    status: isStart ? 200 : 404,
    title: isStart ? `${host} is an INXT network` : 'There is no page here',
    what: 'You opened the address of the network itself.',
    meaning: `Each site has an address of its own, such as mysite.${host}.`,
    hint: hasDashboard
      ? `Members sign in at https://${host}/.`
      : 'To publish a site, ask the operator how to join the network. Then run: inxt publish <folder> <name>',
  })
}
