// Turns a project for Vercel into a site: its rules, and the functions in `api/` that take a Request.

import { existsSync, globSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { readOptionalText } from '../../base/io/file.ts'
import { type Infer, recordOf } from '../../base/schema.ts'
import { createSelection } from '../../content/io/excluded-files.ts'
import { firstExisting, readConfig } from './config-files.ts'
import { nameKeys } from './config-keys.ts'
import { vercelDataFiles, vercelFiles, vercelIgnoreFiles } from './host-files.ts'
import { vercelKeys } from './host-keys.ts'
import { readExports } from './module-exports.ts'
import { pathWithin, type SiteDraft } from './site-draft.ts'
import { addVercelRules, ruleSchemas } from './vercel-rules.ts'
import type { WebFunction, WebFunctions } from './web-functions.ts'

const variables = v.optional(recordOf(v.string(), v.string()))
const globs = v.optional(v.union([v.string(), v.array(v.string())]), [])
const schema = v.looseObject({
  ...ruleSchemas,
  buildCommand: v.nullish(v.string()),
  outputDirectory: v.nullish(v.string()),
  env: variables,
  build: v.optional(v.looseObject({ env: variables })),
  functions: v.optional(
    recordOf(
      v.string(),
      v.looseObject({ includeFiles: globs, excludeFiles: globs, runtime: v.optional(v.string()) }),
    ),
    {},
  ),
  crons: v.optional(v.array(v.looseObject({ path: v.string(), schedule: v.string() })), []),
})
const packageScripts = v.object({ scripts: v.optional(recordOf(v.string(), v.unknown()), {}) })

export type Vercel = Infer<typeof schema>

const middlewareFiles = ['ts', 'js', 'mjs', 'mts'].map(ending => `middleware.${ending}`)
const methods = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']
const webForm = 'Export GET, POST or a default object with fetch, which take a Request and return a Response.'

/** Returns the configurations that exist, of which Vercel allows one. A script for browsers may have such a name. */
export function vercelFilesIn(root: string): string[] {
  const isConfig = (file: string): boolean =>
    file !== 'vercel.js' || /\bexports?\b/.test(readFileSync(join(root, file), 'utf8'))
  return vercelFiles.filter(
    file => statSync(join(root, file), { throwIfNoEntry: false })?.isFile() && isConfig(file),
  )
}

/** A project without a configuration is known by its folder `api/`. Faults: config/invalid, config/unreadable. */
export async function readVercel(root: string): Promise<Vercel | undefined> {
  const file = firstExisting(root, vercelDataFiles)
  if (file !== undefined) return readConfig(root, file, schema)
  const isLinked = vercelFilesIn(root).length > 0 || existsSync(join(root, '.vercel/project.json'))
  return isLinked || (await hasFunctions(root)) ? v.parse(schema, {}) : undefined
}

/** Returns the script of `package.json` that Vercel prefers to `build`. Faults: config/invalid, config/unreadable. */
export async function vercelScript(root: string): Promise<string | undefined> {
  if (!existsSync(join(root, 'package.json'))) return undefined
  const { scripts } = await readConfig(root, 'package.json', packageScripts)
  return ['vercel-build', 'now-build'].find(name => name in scripts)
}

/** A folder `api/` may also hold scripts for browsers, which export no handlers. */
async function hasFunctions(root: string): Promise<boolean> {
  if (!existsSync(join(root, 'package.json'))) return false
  for (const path of functionFiles(root)
    .filter(path => /\.[cm]?[jt]s$/.test(path))
    .slice(0, 20)) {
    const { names, isDefaultFunction } = await readExports(join(root, path), path)
    if (isDefaultFunction || methods.some(method => names.has(method))) return true
  }
  return false
}

function functionFiles(root: string): string[] {
  const found = globSync('api/**/*.{js,mjs,cjs,jsx,ts,mts,tsx,py,go,rb,rs}', {
    cwd: root,
    exclude: ['**/node_modules'],
  })
  const paths = found.map(path => path.replaceAll('\\', '/')).filter(path => !/\/_|\.d\.ts$/.test(path))
  // Precedence: literal name, then parameter, then catch-all.
  const rank = (path: string): string => path.replace(/\[+\.\.\./g, '\uffff').replaceAll('[', '\ufffe')
  return paths.sort((a, b) => (rank(a) < rank(b) ? -1 : 1))
}

/** `.vercelignore` names sources, by their paths in the project. Returns its test for such a path. */
export async function applyVercelIgnore(
  draft: SiteDraft,
  hasBuild: boolean,
): Promise<(path: string) => boolean> {
  const { root, folder = root } = draft
  const name = firstExisting(root, vercelIgnoreFiles) ?? '.vercelignore'
  const text = (await readOptionalText(join(root, name))) ?? ''
  const { isOmitted } = createSelection(root, { omitted: text.split(/\r\n?|\n/) })
  await draft.omitByFile(name)
  const within = pathWithin(root, folder)
  // The patterns do not apply to what a build has written.
  if (text === '' || !within || hasBuild || isOmitted(`${within}/`)) return isOmitted
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name)
    if (!entry.isDirectory() && isOmitted(pathWithin(root, file)!)) draft.omit(file)
  }
  return isOmitted
}

/** Adds the rules, and returns the functions. Faults: config/invalid, config/unreadable, tool/missing. */
export async function addVercel(draft: SiteDraft, config: Vercel, hasBuild: boolean): Promise<WebFunctions> {
  const files = vercelFilesIn(draft.root)
  const file = firstExisting(draft.root, vercelDataFiles) ?? 'vercel.json'
  for (const path of [...files, 'api']) draft.omit(path)
  const isIgnored = await applyVercelIgnore(draft, hasBuild)
  nameKeys(draft, file, vercelKeys, config, ['guard', 'The key is unknown. Remove it.'])
  for (const [glob, { runtime }] of Object.entries(config.functions))
    if (runtime !== undefined && !/^(@vercel\/node|nodejs|edge)/.test(runtime))
      draft.refuse(`${file}: the runtime ${runtime} of ${glob}`, 'Functions are JavaScript or TypeScript.')
  for (const other of files.filter(one => one !== file))
    draft.refuse(other, `Write its settings to ${file}, and remove it.`, other)
  const middleware = firstExisting(draft.root, middlewareFiles)
  if (middleware !== undefined) {
    draft.omit(middleware)
    draft.refuse(
      `the Routing Middleware ${middleware}`,
      'The pages that it guards would be public. Use a Worker.',
      middleware,
    )
  }
  const functions = await readFunctions(
    draft,
    functionFiles(draft.root).filter(path => !isIgnored(path)),
  )
  const forFunctions = await addVercelRules(draft, file, config, functions.length > 0)
  const schedules = config.crons.map(({ path, schedule }) => ({ path, cron: schedule }))
  const included = Object.entries(config.functions).map(
    ([glob, { includeFiles = [], excludeFiles = [] }]) => ({
      source: `${file}: "includeFiles" of ${glob}`,
      base: draft.root,
      patterns: [includeFiles, [excludeFiles].flat().map(pattern => `!${pattern}`)].flat(),
    }),
  )
  return { host: 'vercel', functions, ...forFunctions, schedules, included, env: config.env }
}

async function readFunctions(draft: SiteDraft, paths: readonly string[]): Promise<WebFunction[]> {
  const functions: WebFunction[] = []
  for (const path of paths) {
    const file = join(draft.root, path)
    if (!/[jt]sx?$/.test(path)) {
      draft.refuse(`the function ${path}`, 'Functions are JavaScript or TypeScript.')
      continue
    }
    const { names, imports, isDefaultFunction, valueOf: literalOf } = await readExports(file, path)
    const runtime =
      literalOf('runtime') ?? (literalOf('config') as { runtime?: unknown } | undefined)?.runtime
    const isServer = imports.some(name => /^(express|fastify|koa|(node:)?http)$/.test(name))
    const isWeb = names.has('default')
      ? !isServer && (!isDefaultFunction || /edge/.test(String(runtime)))
      : methods.some(method => names.has(method))
    if (!isWeb) {
      draft.refuse(`the Node.js function ${path}`, webForm)
      continue
    }
    const pattern = `/${path.replace(/(\/index)?\.\w+$/, '')}`
      .replace(/\[\[\.\.\.(\w+)\]\]/, ':$1*')
      .replace(/\[\.\.\.(\w+)\]/, ':$1+')
      .replace(/\[(\w+)\]/g, ':$1')
    functions.push({ file, paths: pattern.includes(':') ? [pattern] : [pattern, `/${path}`] })
  }
  return functions
}
