// Answers requests for the suffix itself: the edge's routes for it, and a team's dashboard or else a start page.
//
// The suffix is the parent of all sites, so nothing here may trust a cookie or serve the content of a site.

import { joinSteps } from '../../base/pipeline.ts'
import type { Routes } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import type { Answer, Handler, IngressResponse } from '../semantics/message.ts'
import { edgeRoutes } from './edge-routes.ts'
import { type Welcome, welcomePage } from './welcome-page.ts'

export function startPage(
  suffixes: readonly string[],
  routes: Routes,
  findDashboard?: () => Handler | undefined,
  readWelcome?: () => Promise<Welcome>,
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
      if (dashboard && isForDashboard) return dashboard(context.request)
      if (readWelcome === undefined) return page(context, dashboard ? signInHint(context) : invitationHint)
      if (!isStart(context)) return page(context, 'The start page says how to publish a site or run an edge.')
      return readWelcome().then(welcome => welcomePage(required(context, 'authority').host, welcome))
    },
  )
  return (context, next) =>
    suffixes.includes(required(context, 'authority').host) ? answer(context) : next(context)
}

const invitationHint =
  'To publish a site, ask the operator how to join the network. Then run: inxt publish <folder> <name>'

const signInHint = (context: RequestContext): string =>
  `Members sign in at https://${required(context, 'authority').host}/.`

function isStart(context: RequestContext): boolean {
  const { method } = context.request
  return required(context, 'target').segments.length === 0 && (method === 'GET' || method === 'HEAD')
}

function page(context: RequestContext, hint: string): IngressResponse {
  const { host } = required(context, 'authority')
  return errorPage({
    status: isStart(context) ? 200 : 404,
    title: isStart(context) ? `${host} is an INXT network` : 'There is no page here',
    what: 'You opened the address of the network itself.',
    meaning: `Each site has an address of its own, such as mysite.${host}.`,
    hint,
  })
}
