// The functions of one version of a site: its modules, and which of them answers which path.
//
// The code is part of the site, so its root identifies it and a loaded program never changes.

import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { SiteFiles } from '../site-files.ts'
import {
  type FunctionOptions,
  isEnvName,
  optionsBytesMax,
  optionsFile,
  parseOptions,
  type SecretValues,
} from './options-file.ts'
import {
  functionsFolder,
  matchRoute,
  type RouteMatch,
  type RouteTable,
  routesOf,
  withMiddleware,
} from './route-requests.ts'
import { type Invokes, parseRoutes, routesBytesMax, routesFile } from './routes-file.ts'

/** Reads the files of published sites. */
/** Returns the JavaScript of TypeScript modules, by path. Fault config/invalid with the error of their author. */
export type StripTypes = (sources: ReadonlyMap<string, string>) => Promise<ReadonlyMap<string, string>>

export interface Program extends RouteTable {
  readonly options: FunctionOptions
  /** Holds JavaScript and other files. A name may end in `.ts`, although its types are stripped. */
  readonly modules: ReadonlyMap<string, Uint8Array>
  /** This module answers the requests for which the site has no file. */
  readonly worker: string | undefined
  /** Says for which paths functions run. It is undefined if the site has no `_routes.json`. */
  readonly invokes?: Invokes | undefined
}

/** Cloudflare Pages, and frameworks that build for it, give this name to a program for the whole site. */
const workerName = '_worker.js'
/** Loading the code may take this much CPU time. */
export const startCpuMs = 2000
export const codeLimits = { bytesMax: 10 * 1024 * 1024, filesMax: 500 }

/**
 * Undefined if the site does not say that it has functions. Faults: config/invalid for errors of its author, and those
 * of `files`.
 */
export async function loadProgram(
  files: SiteFiles,
  stripTypes: StripTypes,
  root: string,
  signal: AbortSignal,
): Promise<Program | undefined> {
  const found = await files.read(root, optionsFile, { bytesMax: optionsBytesMax, filesMax: 1 }, signal)
  const bytes = found.get(optionsFile)
  if (bytes === undefined) return undefined
  const options = parseOptions(fromUtf8(bytes) ?? '')
  const routes = await files.read(root, routesFile, { bytesMax: routesBytesMax, filesMax: 1 }, signal)
  const invokes = routes.has(routesFile) ? parseRoutes(fromUtf8(routes.get(routesFile)!) ?? '') : undefined
  const worker = await files.read(root, workerName, codeLimits, signal)
  const sources = worker.size > 0 ? worker : await files.read(root, functionsFolder, codeLimits, signal)
  const modules = await withoutTypes(sources, stripTypes)
  if (worker.size > 0) {
    const main = worker.has(workerName) ? workerName : `${workerName}/index.js`
    if (!worker.has(main)) throw new Fault('config/invalid', `the site has no file ${main}`)
    return { options, modules, routes: [], middleware: [], worker: main, invokes }
  }
  const paths = [...modules.keys()].filter(path => /\.m?[jt]s$/.test(path))
  if (paths.length === 0)
    throw new Fault('config/invalid', `the site has ${optionsFile}, but neither functions/ nor ${workerName}`)
  return { options, modules, ...routesOf(paths), worker: undefined, invokes }
}

async function withoutTypes(
  sources: ReadonlyMap<string, Uint8Array>,
  stripTypes: StripTypes,
): Promise<ReadonlyMap<string, Uint8Array>> {
  const declarations = /\.d\.m?ts$/
  const typed = [...sources].filter(([path]) => /\.m?ts$/.test(path) && !declarations.test(path))
  if (typed.length === 0) return sources
  const stripped = await stripTypes(new Map(typed.map(([path, bytes]) => [path, fromUtf8(bytes) ?? ''])))
  const others = [...sources].filter(([path]) => !declarations.test(path))
  return new Map([...others, ...[...stripped].map(([path, code]) => [path, utf8(code)] as const)])
}

/** Adds secrets to the values of `env`. Fault function/failed if one is missing that the site needs. */
export function withSecretValues(program: Program, label: string, { values }: SecretValues): Program {
  const missing = program.options.secrets.filter(name => !Object.hasOwn(values, name))
  if (missing.length > 0) {
    throw new Fault(
      'function/failed',
      `${label} needs ${missing.length === 1 ? 'the secret' : 'the secrets'} ${missing.join(', ')}`,
      {
        hint: `Its owner sets it: inxt secret set ${missing[0]} ${label}. \`inxt dev\` reads .dev.vars.`,
      },
    )
  }
  const used = Object.entries(values).filter(([name]) => isEnvName(name))
  return {
    ...program,
    options: { ...program.options, env: { ...program.options.env, ...Object.fromEntries(used) } },
  }
}

/** Whether a path of the site is a file of its functions, which is not sent to readers. */
export function isSource([first = '']: readonly string[]): boolean {
  return [functionsFolder, workerName, optionsFile, routesFile].includes(first)
}

/** Routes the requests of a site to its functions. */
export class ProgramTable {
  readonly program: Program | undefined
  /** If the author has made this error, no function runs. */
  readonly problem: Fault | undefined

  constructor(program: Program | Fault) {
    this.program = isFault(program) ? undefined : program
    this.problem = isFault(program) ? program : undefined
  }

  get bytes(): number {
    let bytes = 0
    for (const module of this.program?.modules.values() ?? []) bytes += module.length
    return bytes
  }

  /** Returns the function that answers a path, whatever files the site has. */
  match(path: readonly string[]): RouteMatch | 'source' | undefined {
    const { program } = this
    if (program === undefined || program.invokes?.(`/${path.join('/')}`) === false)
      return isSource(path) ? 'source' : undefined
    // An author who names the paths of the program wants it to precede the files.
    if (program.worker !== undefined) return isSource(path) ? 'source' : program.invokes && { params: {} }
    const match = matchRoute(program, path)
    return match === undefined && isSource(path) ? 'source' : withMiddleware(program, path, match)
  }

  /** Whether requests for which the site has no file go to its functions as well. */
  get answersRest(): boolean {
    const { program } = this
    return program === undefined || (program.worker !== undefined && program.invokes === undefined)
  }
}
