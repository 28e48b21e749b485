// The requests that pages of all sites may send to an edge: for the state of the network, which is public anyway.
//
// A page reaches the edge that sent it under `/.well-known/inxt/` of its own host (RFC 8615), also over HTTPS. Pages
// that were loaded over HTTP can query other edges by their addresses, too, because these answers allow every origin.

import { publicPath } from '../../base/api/edge.ts'
import type { Routes } from '../dependencies.ts'
import { type IngressStep, required } from '../request-context.ts'

const [, folder, name] = publicPath.split('/')

/** Calls `answer` for these paths of a site only, so that all other requests stay synchronous. */
export function belowSites(answer: IngressStep): IngressStep {
  return (context, next) => {
    const { segments, unfit } = required(context, 'target')
    const isRoute = segments[0] === folder && segments[1] === name && unfit === undefined
    return isRoute ? answer(context, next) : next(context)
  }
}

/** The public routes of the edge, with their paths below every site. */
export function routesForSites(table: Routes): Routes {
  const found = Object.values(table).filter(
    ({ definition }) => definition.caller === 'page' || definition.isBelowSites,
  )
  return Object.fromEntries(
    found.map(({ definition, answer }) => {
      const path = `${publicPath}${definition.path.replace(/^\/inxt/, '')}` as const
      return [`${definition.method} ${path}`, { definition: { ...definition, path }, answer }]
    }),
  )
}
