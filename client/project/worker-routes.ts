// The paths at which Cloudflare lets visitors reach a Worker, and the code that refuses them at all others.

import * as v from 'valibot'
import { noRouteText } from '../../base/pages/page-failure.ts'
import type { Infer } from '../../base/schema.ts'
import { depthField } from '../../edge/sites/link-options.ts'

const route = v.union([v.string(), v.object({ pattern: v.string() })])
export const routeSchemas = {
  workers_dev: v.optional(v.boolean()),
  route: v.optional(route),
  routes: v.optional(v.array(route)),
}

type Routed = Infer<v.ObjectSchema<typeof routeSchemas, undefined>> & {
  readonly pages_build_output_dir?: string | undefined
  readonly assets?: { readonly directory?: string | undefined } | undefined
}

/** Returns undefined if all paths are public. A path may end with `*`. */
export function publicPathsOf(config: Routed | undefined): string[] | undefined {
  if (config === undefined || config.pages_build_output_dir !== undefined) return undefined
  const routes = [config.route ?? [], config.routes ?? []].flat().filter(route => route !== '')
  // Wrangler turns workers.dev off by default if the Worker has a route.
  if (config.workers_dev ?? routes.length === 0) return undefined
  const patterns = routes.map(route => (typeof route === 'string' ? route : route.pattern))
  const paths = patterns.map(pattern => pattern.replace(/^(https?:\/\/)?[^/]*/, '') || '/*')
  return paths.includes('/*') ? undefined : [...new Set(paths)]
}

/** Files are served before the Worker runs, so only a Worker without assets can be restricted. */
export const isRestricted = (config: Routed | undefined): boolean =>
  publicPathsOf(config) !== undefined && config!.assets?.directory === undefined

/** Returns the `before` of a restricted Worker. Edges remove the field from every request but a service binding's. */
export function refusalOfVisitors(config: Routed | undefined): string {
  return `const publicPaths = ${JSON.stringify(publicPathsOf(config))}
const before = request => {
  const { pathname } = new URL(request.url)
  const matches = path => (path.endsWith('*') ? pathname.startsWith(path.slice(0, -1)) : pathname === path)
  if (request.headers.has('${depthField}') || publicPaths.some(matches)) return undefined
  return new Response(${JSON.stringify(noRouteText)}, { status: 404 })
}`
}
