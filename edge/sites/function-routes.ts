// Maps URL paths to the functions of a site, as Cloudflare Pages does. The names of the files decide, not their code.
//
//   functions/index.js        /
//   functions/api/hello.js    /api/hello
//   functions/users/[id].js   /users/1          params.id is '1'
//   functions/[[path]].js     everything below  params.path is a list
//   functions/_middleware.js  runs before all functions and files of its folder and below
//   _worker.js                replaces all of these
//
// Where several files match, a fixed segment precedes a parameter, and a parameter precedes the rest of the path.

import { Fault } from '../../base/fault.ts'
import { splitAtEncodedSlashes } from '../semantics/request-target.ts'
import { type Invokes, routesFile } from './routes-file.ts'

/** A literal, a parameter, or the rest of the path. */
type Part = { readonly kind: 'text' | 'one' | 'rest'; readonly name: string }

export interface FunctionRoute {
  /** Path relative to the site. */
  readonly module: string
  readonly parts: readonly Part[]
}

/** Holds positions in the lists of `FunctionRoutes`, in the order in which the modules run. */
export interface RouteMatch {
  readonly routes: readonly number[]
  readonly middleware: readonly number[]
}

export interface RoutingOptions {
  /** Whether the functions come from a Cloudflare Pages project. */
  readonly pages: boolean
  /** The worker also answers the paths outside `_routes.json` that have no file. */
  readonly answersRest: boolean
  /** Undefined if the site has no `_routes.json`. */
  readonly invokes: Invokes | undefined
}

/** The file that marks a site as having functions. */
export const optionsFile = '_functions.json'
/** `$schema` of that file in a version with `placement`. Published versions have it under their hash. */
export const placementSchema = 'inxt:placement'
/** Cloudflare Pages, and frameworks that build for it, give this name to a program for the whole site. */
export const workerName = '_worker.js'
export const middlewareName = /\/_middleware\.m?[jt]s$/

/** The functions of a Pages project lie beside its pages, which may have a folder `functions` of their own. */
export const functionsFolderOf = (pages: boolean): string => (pages ? '_functions' : 'functions')

const isModule = (path: string): boolean => /\.m?[jt]s$/.test(path) && !/\.d\.m?ts$/.test(path)
const isWithin = (path: string, folder: string): boolean =>
  path.startsWith(folder) && (path.length === folder.length || path[folder.length] === '/')
const toWorker: RouteMatch = { routes: [], middleware: [] }

export class FunctionRoutes {
  readonly worker: string | undefined
  readonly routes: readonly FunctionRoute[] = []
  readonly middleware: readonly FunctionRoute[] = []
  readonly #options: RoutingOptions

  /** `paths` are files of the site, and include all of its code. Fault config/invalid. */
  constructor(paths: readonly string[], options: RoutingOptions) {
    this.#options = options
    if (paths.some(path => isWithin(path, workerName))) {
      this.worker = paths.includes(workerName) ? workerName : `${workerName}/index.js`
      if (!paths.includes(this.worker))
        throw new Fault('config/invalid', `the site has no file ${this.worker}`)
      return
    }
    const modules = paths
      .filter(path => isWithin(path, functionsFolderOf(options.pages)) && isModule(path))
      .sort()
    if (modules.length === 0)
      throw new Fault(
        'config/invalid',
        `the site has ${optionsFile}, but neither functions/ nor ${workerName}`,
      )
    const sorted = (some: readonly string[]): FunctionRoute[] =>
      some.map(module => ({ module, parts: partsOf(module) })).sort(byPrecedence)
    const imported = options.pages ? /\/_shared\/|\/_middleware\./ : /\/_/
    this.routes = sorted(modules.filter(module => !imported.test(module)))
    this.middleware = sorted(modules.filter(module => middlewareName.test(module))).sort(
      (a, b) => a.parts.length - b.parts.length,
    )
  }

  /** Module paths from which the same routes can be rebuilt. */
  get entries(): string[] {
    return this.worker === undefined
      ? [...this.routes, ...this.middleware].map(one => one.module)
      : [this.worker]
  }

  /** Whether requests for which the site has no file go to its functions as well. */
  get answersRest(): boolean {
    return this.worker !== undefined && (this.#options.invokes === undefined || this.#options.answersRest)
  }

  /** Whether a file belongs to the functions, and is not sent to visitors. */
  isSource(path: string): boolean {
    if (path === optionsFile || path === routesFile || isWithin(path, workerName)) return true
    return (
      isWithin(path, functionsFolderOf(this.#options.pages)) && (this.worker === undefined || isModule(path))
    )
  }

  /** Returns the functions that answer a decoded path, whatever files the site has. */
  match(segments: readonly string[], hasFinalSlash = false): RouteMatch | 'source' | undefined {
    const path = segments.join('/')
    const { invokes } = this.#options
    const source = this.isSource(path) ? 'source' : undefined
    // The rule /admin/* covers /admin/ too.
    if (
      invokes !== undefined &&
      !invokes(`/${path}`) &&
      !(hasFinalSlash && path !== '' && invokes(`/${path}/`))
    )
      return source
    // An author who names the paths of the program wants it to precede the files.
    if (this.worker !== undefined) return source ?? (invokes && toWorker)
    const routes = positionsOf(this.routes, parts => fits(parts, segments))
    if (routes.length === 0 && source !== undefined) return source
    // An origin behind the middleware may take an encoded slash for a slash.
    const split = segments.some(segment => segment.includes('/')) ? splitAtEncodedSlashes(segments) : segments
    const middleware = positionsOf(this.middleware, parts =>
      [segments, split].some(one => fits(parts, one.slice(0, parts.length))),
    )
    return routes.length + middleware.length === 0 ? undefined : { routes, middleware }
  }
}

function positionsOf(all: readonly FunctionRoute[], matches: (parts: readonly Part[]) => boolean): number[] {
  const found: number[] = []
  for (let i = 0; i < all.length; i++) if (matches(all[i]!.parts)) found.push(i)
  return found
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

function fits(parts: readonly Part[], path: readonly string[]): boolean {
  const hasRest = parts.at(-1)?.kind === 'rest'
  if (hasRest ? path.length < parts.length - 1 : path.length !== parts.length) return false
  return parts.every(({ kind, name }, i) => kind !== 'text' || path[i] === name)
}
