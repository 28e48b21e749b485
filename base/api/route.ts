// The form of a row in the table of an edge's HTTP API, and the types that follow from a row.
//
// The server (edge/serve-route.ts), the client (base/io/edge-client.ts) and openapi.json all read the
// same rows. The rows are in this folder, and in the `api.ts` of each service.

import * as v from 'valibot'
import type { FaultCode } from '../fault.ts'
import type { Infer, Schema } from '../schema.ts'

/** Kinds of caller that a route may allow, with their descriptions for the reference page. */
export const callers = {
  page: 'Anyone, including the scripts of any web page.',
  anybody: 'Anyone. Browsers do not show the response to the pages of other origins.',
  publisher: 'A member, an owner or a key that has the right for the site, with a signed grant.',
  signer: 'A member, an owner or a key that has the right for the site, and has signed the body.',
  member: 'A member of a team, or an owner of names, with a signed grant for one encrypted channel.',
  purger: 'Whoever sends `Authorization: Bearer KEY` with a purge key, or with a key of a private network.',
  pinner:
    'Whoever sends `Authorization: Bearer KEY` with the pinning key, or with a key of a private network.',
  account: 'An account that signs for one encrypted channel.',
  partner: 'Another team that proves the key of its invitation or its partnership.',
} as const

export type Caller = keyof typeof callers
export type OpenCaller = 'page' | 'anybody'

/** Action that a grant can permit. */
export type GrantAction =
  'publish' | 'publish-previews' | 'statistics' | 'logs' | 'secretNames' | 'values' | 'command' | 'manage'

/** A route that acts for a site names the action that its caller needs (registry-contract/names/rights.ts). */
type Access =
  | { readonly caller: OpenCaller | 'member' | 'account' | 'partner'; readonly action?: undefined }
  | { readonly caller: 'publisher'; readonly action: GrantAction }
  | { readonly caller: 'signer'; readonly action: 'secrets' | 'trust' | 'manage' }
  | { readonly caller: 'purger'; readonly action: 'purge' }
  | { readonly caller: 'pinner'; readonly action: 'pin' }

type RequestBody =
  | { readonly method: 'GET' | 'DELETE'; readonly body?: undefined; readonly bytesMax?: undefined }
  | {
      readonly method: 'POST'
      /** Schema of a JSON body, or media type of any other body. If omitted, the body is ignored. */
      readonly body?: Schema | string
      readonly bytesMax: number
    }

export type RouteDefinition = Access &
  RequestBody & {
    /** `<name>` matches one segment. */
    readonly path: `/${string}`
    readonly summary: string
    /** A parameter whose schema is an array may be repeated. */
    readonly query?: v.ObjectSchema<v.ObjectEntries, undefined>
    /** Schema of a JSON response, or media type of any other. Unknown fields from newer edges are dropped. */
    readonly response?: Schema | string
    /** Limit of a JSON response that clients accept. Default: 16 MiB. */
    readonly responseBytesMax?: number
    /** Also served under `/.well-known/` of every site with HTTPS. Always true of routes for pages. */
    readonly isBelowSites?: true
    /** Also served at the suffix, if that has HTTPS. */
    readonly isAtSuffix?: true
    /** In a private team, only edges may call it, and members who may see the previews of `<name>`. */
    readonly isForTeam?: true
    /** A private network refuses callers without one (base/io/key-proofs.ts). */
    readonly needsKey?: true
    /** Protocol that takes over the connection if the request names it in `Upgrade`. */
    readonly upgrade?: string
    /** The code for a caller or a request that the edge refuses. The default is `access/denied`. */
    readonly refusal?: FaultCode
    /** Rate limit per client network. */
    readonly rate?: { readonly perS: number; readonly burst: number }
  }

/** Checks the rows and keeps their exact types. */
export function defineRoutes<const Rows extends Record<string, RouteDefinition>>(rows: Rows): Rows {
  return rows
}

type ParamNames<Path> = Path extends `${string}<${infer Name}>${infer Rest}` ? Name | ParamNames<Rest> : never

export type ParamsOf<R extends RouteDefinition> = { readonly [Name in ParamNames<R['path']>]: string }
export type QueryOf<R> = R extends { query: infer S extends Schema } ? Infer<S> : undefined
export type ResponseOf<R> = R extends { response: infer S extends Schema } ? Infer<S> : never

/** The parts of a URL that a client supplies. Parameters that are left out get their defaults. */
export type Target<R extends RouteDefinition> = ([ParamNames<R['path']>] extends [never]
  ? { readonly params?: undefined }
  : { readonly params: ParamsOf<R> }) & {
  readonly query?: { readonly [Name in keyof QueryOf<R>]?: QueryOf<R>[Name] | undefined }
}

/** The path and the query of a request. */
export function targetOf<R extends RouteDefinition>(route: R, target: Target<R>): string {
  const params: Readonly<Record<string, string>> = target.params ?? {}
  const path = route.path.replace(/<(\w+)>/g, (_, name: string) => encodeURIComponent(params[name]!))
  const query = new URLSearchParams()
  for (const [name, value] of Object.entries(target.query ?? {}))
    if (route.query?.entries[name]?.type === 'array')
      for (const one of [value ?? []].flat()) query.append(name, `${one}`)
    else if (value !== undefined) query.set(name, `${value}`)
  return query.size === 0 ? path : `${path}?${query}`
}

/** A number in a query, in decimal digits. */
export function numberParameter(min: number, max: number) {
  const message = `must be a number from ${min} to ${max}`
  return v.pipe(
    v.string(),
    v.regex(/^\d{1,16}(\.\d{1,20})?$/, message),
    v.transform(Number),
    v.number(),
    v.minValue(min, message),
    v.maxValue(max, message),
  )
}
