// The functions of one version of a site: its modules, and which of them answers which path.
//
// The code is part of the site, so its root identifies it and a loaded program never changes.

import { fromUtf8, utf8, validFileText } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import {
  type FunctionRoutes,
  functionsFolderOf,
  placementSchema,
  workerName,
} from '../../edge/sites/function-routes.ts'
import { routesBytesMax, routesFile } from '../../edge/sites/routes-file.ts'
import { isEnvName } from '../../registry-contract/signed/site-secret.ts'
import { migrationBytesOf } from '../key-value/api/database-options.ts'
import type { SiteFiles } from '../site-files.ts'
import { bindingsOf, type FunctionOptions, type SecretValues } from './options-file.ts'
import { readOptions } from './read-options.ts'
import { RouteTable, type Routing, routesOf } from './route-table.ts'

/** Returns the JavaScript of TypeScript modules, by path. Fault config/invalid with the error of their author. */
export type StripTypes = (sources: ReadonlyMap<string, string>) => Promise<ReadonlyMap<string, string>>

export interface Program {
  readonly options: FunctionOptions
  /**
   * Holds JavaScript and other files. A name may end in `.ts`, although its types are stripped. It is empty if the code
   * is private.
   */
  readonly modules: ReadonlyMap<string, Uint8Array>
  readonly routes: FunctionRoutes
  /** `routes` as plain data. */
  readonly routing: Routing
}

/** CPU time that every edge allows for loading the code. */
export const startCpuMs = 2000
export const codeLimits = { bytesMax: 32 * 1024 * 1024, filesMax: 500 }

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
  const options = await readOptions(files, root, signal)
  if (options === undefined) return undefined
  const rules = await files.read(root, routesFile, { bytesMax: routesBytesMax, filesMax: 1 }, signal)
  const programOf = (modules: Program['modules'], paths: readonly string[]): Program => {
    const routing = {
      paths,
      rules: rules.has(routesFile) ? (validFileText(rules.get(routesFile)!) ?? '') : undefined,
      pages: options.pages,
      answersRest: options.answersRest,
      isPrivate: options.private !== undefined,
      isPlaced: options.$schema === placementSchema,
    }
    return { options, modules, routing, routes: routesOf(routing) }
  }
  if (options.private !== undefined) return programOf(new Map(), options.private.entries)
  const worker = await files.read(root, workerName, codeLimits, signal)
  const sources =
    worker.size > 0 ? worker : await files.read(root, functionsFolderOf(options.pages), codeLimits, signal)
  const modules = await withoutTypes(sources, stripTypes)
  return programOf(modules, [...modules.keys()])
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

/** Returns the values that functions read, and the declared secrets that are not among them. */
export function envOf(options: FunctionOptions, secrets: SecretValues, isPreview = false) {
  // A secret is set apart from a version, so it must not replace one of its bindings.
  const bindings = bindingsOf(options)
  const used = Object.entries(secrets.values).filter(([name]) => isEnvName(name) && !bindings.includes(name))
  const env = { ...((isPreview && options.previewEnv) || options.env), ...Object.fromEntries(used) }
  return { env, missing: options.secrets.filter(name => !Object.hasOwn(env, name)) }
}

/** Returns the program with all values of `env`. Fault function/failed if a secret is missing that the site needs. */
export function withValues(
  program: Program,
  { label, isPreview, secrets }: { label: string; isPreview?: boolean | undefined; secrets: SecretValues },
): Program {
  const { options } = program
  const { env, missing } = envOf(options, secrets, isPreview)
  if (missing.length > 0) {
    const command = `inxt secret set ${isPreview ? '--preview ' : ''}${missing[0]} ${label}`
    throw new Fault(
      'function/failed',
      `${label} needs ${missing.length === 1 ? 'the secret' : 'the secrets'} ${missing.join(', ')}`,
      { hint: `Its owner sets it: ${command}. \`inxt dev\` reads .dev.vars.` },
    )
  }
  return { ...program, options: { ...options, env } }
}

export class ProgramTable extends RouteTable {
  readonly program: Program | undefined
  readonly routing: Routing

  constructor(program: Program | Fault) {
    const routing = isFault(program) ? { problem: program.message } : program.routing
    super(routing)
    this.routing = routing
    this.program = isFault(program) ? undefined : program
  }

  get bytes(): number {
    let bytes = migrationBytesOf(this.program?.options.databases)
    for (const module of this.program?.modules.values() ?? []) bytes += module.length
    return bytes
  }
}
