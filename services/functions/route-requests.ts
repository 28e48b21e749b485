// Maps URL paths to the files of a site's `functions/` folder, as Cloudflare Pages does.
//
//   functions/index.js        /
//   functions/api/hello.js    /api/hello
//   functions/users/[id].js   /users/1          params.id is '1'
//   functions/[[path]].js     everything below  params.path is a list
//   functions/_middleware.js  runs before all functions and files of its folder and below
//
// Where several files match, a fixed segment precedes a parameter, and a parameter precedes the rest of the path.

import { splitAtEncodedSlashes } from '../../edge/semantics/request-target.ts'

/** Each part is a text, a parameter, or the rest of the path. */
type Part = { readonly kind: 'text' | 'one' | 'rest'; readonly name: string }

export interface FunctionRoute {
  /** The path is relative to the site. */
  readonly module: string
  readonly parts: readonly Part[]
}

type Params = Readonly<Record<string, string | readonly string[]>>

export interface RouteMatch {
  /** It is an index into the routes. It is undefined if a file of the site answers, behind middleware. */
  readonly route?: number
  /** Positions in the list of middleware, outermost first; undefined for none. */
  readonly middleware?: readonly number[]
  readonly params: Params
}

export interface RouteTable {
  readonly routes: readonly FunctionRoute[]
  readonly middleware: readonly FunctionRoute[]
}

export const functionsFolder = 'functions'

const middlewareName = /\/_middleware\.m?[jt]s$/

/**
 * Routes are sorted so that the first match is the right one. `modules` are paths such as `functions/api/hello.js`;
 * other names that begin with '_' are for modules that others import.
 */
export function routesOf(modules: readonly string[]): RouteTable {
  const sorted = (some: readonly string[]): FunctionRoute[] =>
    some.map(module => ({ module, parts: partsOf(module) })).sort(byPrecedence)
  const middleware = modules.filter(module => middlewareName.test(module))
  return {
    routes: sorted(modules.filter(module => !/\/_/.test(module))),
    middleware: sorted(middleware).sort((a, b) => a.parts.length - b.parts.length),
  }
}

function partsOf(module: string): Part[] {
  const segments = module
    .replace(/\.[^./]+$/, '')
    .split('/')
    .slice(1)
  if (/^(index|_middleware)$/.test(segments.at(-1)!)) segments.pop()
  return segments.map(segment => {
    const [, rest, one] = /^(?:\[\[(\w+)\]\]|\[(\w+)\])$/.exec(segment) ?? []
    if (rest !== undefined) return { kind: 'rest', name: rest }
    return one === undefined ? { kind: 'text', name: segment } : { kind: 'one', name: one }
  })
}

const rank = { text: 0, one: 1, rest: 2 } as const

function byPrecedence({ parts: a }: FunctionRoute, { parts: b }: FunctionRoute): number {
  for (let i = 0; i < Math.max(a.length, b.length); i++) {
    // A path that ends here is more exact than one that may go on.
    const difference = (a[i] ? rank[a[i]!.kind] : -1) - (b[i] ? rank[b[i]!.kind] : -1)
    if (difference !== 0) return difference
  }
  return 0
}

/** `path` is decoded. Undefined if no function answers it. */
export function matchRoute({ routes }: RouteTable, path: readonly string[]): RouteMatch | undefined {
  for (const [route, { parts }] of routes.entries()) {
    const params = paramsOf(parts, path)
    if (params !== undefined) return { route, params }
  }
  return undefined
}

/** Adds the middleware of a path to its match; undefined if neither exists. */
export function withMiddleware(
  { middleware }: RouteTable,
  path: readonly string[],
  match: RouteMatch | undefined,
): RouteMatch | undefined {
  // An origin behind the middleware may take an encoded slash for a slash.
  const split = path.some(segment => segment.includes('/')) ? splitAtEncodedSlashes(path) : undefined
  const found = middleware.flatMap(({ parts }, i) => {
    const params =
      paramsOf(parts, path.slice(0, parts.length)) ?? (split && paramsOf(parts, split.slice(0, parts.length)))
    return params === undefined ? [] : [{ i, params }]
  })
  if (found.length === 0) return match
  const params = Object.assign({}, ...found.map(one => one.params), match?.params)
  return { ...match, middleware: found.map(({ i }) => i), params }
}

function paramsOf(parts: readonly Part[], path: readonly string[]): Params | undefined {
  const hasRest = parts.at(-1)?.kind === 'rest'
  if (hasRest ? path.length < parts.length - 1 : path.length !== parts.length) return undefined
  const params: [string, string | readonly string[]][] = []
  for (const [i, { kind, name }] of parts.entries()) {
    if (kind === 'rest') params.push([name, path.slice(i)])
    else if (kind === 'one') params.push([name, path[i]!])
    else if (path[i] !== name) return undefined
  }
  return Object.fromEntries(params)
}
