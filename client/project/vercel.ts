// Turns a project for Vercel into a site: the rules of `vercel.json`, and the functions in `api/` that take a Request.

import { existsSync, globSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { readOptionalText } from '../../base/io/file.ts'
import { type Infer, recordOf } from '../../base/schema.ts'
import { createSelection } from '../../content/io/excluded-files.ts'
import { firstExisting, isEmpty, readConfig } from './config-files.ts'
import { readExports } from './module-exports.ts'
import { pathWithin, type SiteDraft } from './site-draft.ts'
import {
  addWebFunctions,
  type FunctionHeaders,
  type FunctionRewrite,
  type WebFunction,
} from './web-functions.ts'

export const vercelFiles = ['vercel.json', 'vercel.ts']

const rule = { source: v.string(), has: v.optional(v.unknown()), missing: v.optional(v.unknown()) }
const rules = <Entries extends v.ObjectEntries>(more: Entries) =>
  v.optional(v.array(v.object({ ...rule, ...more })), [])
const schema = v.looseObject({
  buildCommand: v.nullish(v.string()),
  outputDirectory: v.nullish(v.string()),
  cleanUrls: v.optional(v.boolean()),
  trailingSlash: v.optional(v.boolean()),
  env: v.optional(recordOf(v.string(), v.string())),
  redirects: rules({
    destination: v.string(),
    permanent: v.optional(v.boolean(), true),
    statusCode: v.optional(v.number()),
  }),
  rewrites: rules({ destination: v.string() }),
  headers: rules({ headers: v.array(v.object({ key: v.string(), value: v.string() })) }),
  crons: v.optional(v.array(v.object({ path: v.string(), schedule: v.string() })), []),
})

export type Vercel = Infer<typeof schema>

/** These keys concern the account, the installation, or where functions run. */
const withoutEffect = new Set(
  `$schema version name alias scope framework installCommand devCommand ignoreCommand regions functions fluid git github
  public functionFailoverRegions bunVersion`.split(/\s+/),
)
const methods = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']
const webForm = 'Export GET, POST or a default object with fetch, which take a Request and return a Response.'

/** A project without `vercel.json` is known by its folder `api/`. Faults: config/invalid, config/unreadable. */
export async function readVercel(root: string): Promise<Vercel | undefined> {
  if (existsSync(join(root, 'vercel.json'))) return readConfig(root, 'vercel.json', schema)
  const isLinked = firstExisting(root, ['vercel.ts', '.vercel/project.json']) !== undefined
  return isLinked || (await hasFunctions(root)) ? v.parse(schema, {}) : undefined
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
  // A fixed name precedes a parameter, and a parameter the rest of the path.
  const rank = (path: string): string => path.replace(/\[+\.\.\./g, '\uffff').replaceAll('[', '\ufffe')
  return paths.sort((a, b) => (rank(a) < rank(b) ? -1 : 1))
}

/** `.vercelignore` names sources, by their paths in the project. Returns its test for such a path. */
async function applyIgnoreFile(draft: SiteDraft, hasBuild: boolean): Promise<(path: string) => boolean> {
  const { root, folder = root } = draft
  const text = (await readOptionalText(join(root, '.vercelignore'))) ?? ''
  const { isOmitted } = createSelection(root, { omitted: text.split(/\r\n?|\n/) })
  await draft.omitByFile('.vercelignore')
  const within = pathWithin(root, folder)
  // The patterns do not apply to what a build has written.
  if (text === '' || !within || hasBuild || isOmitted(`${within}/`)) return isOmitted
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name)
    if (!entry.isDirectory() && isOmitted(pathWithin(root, file)!)) draft.omit(file)
  }
  return isOmitted
}

/** Faults: config/invalid, config/unreadable, tool/missing. */
export async function addVercel(draft: SiteDraft, config: Vercel, hasBuild: boolean): Promise<void> {
  for (const path of [...vercelFiles, 'api']) draft.omit(path)
  const isIgnored = await applyIgnoreFile(draft, hasBuild)
  for (const [key, value] of Object.entries(config))
    if (!Object.hasOwn(schema.entries, key) && !withoutEffect.has(key) && !isEmpty(value))
      draft.refuse(`vercel.json: "${key}"`, 'Use "redirects", "rewrites" and "headers", or remove the key.')
  if (config.trailingSlash !== undefined)
    draft.notes.push(
      'vercel.json: "trailingSlash" has no effect; only the address of a folder ends in a slash',
    )
  if (existsSync(join(draft.root, 'vercel.ts'))) draft.refuse('vercel.ts', 'Write its result to vercel.json.')
  const middleware = firstExisting(draft.root, ['middleware.ts', 'middleware.js'])
  if (middleware !== undefined) {
    draft.omit(middleware)
    draft.refuse(
      `the Routing Middleware ${middleware}`,
      'The pages that it guards would be public. Use a Worker.',
    )
  }
  const functions = await readFunctions(
    draft,
    functionFiles(draft.root).filter(path => !isIgnored(path)),
  )
  const forFunctions = addRules(draft, config, functions.length > 0)
  const schedules = config.crons.map(({ path, schedule }) => ({ path, cron: schedule }))
  await addWebFunctions(draft, { host: 'vercel', functions, ...forFunctions, schedules, env: config.env })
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

/** Returns the rules that concern functions. */
function addRules(draft: SiteDraft, config: Vercel, hasFunctions: boolean) {
  const rewrites: FunctionRewrite[] = []
  const headers: FunctionHeaders[] = []
  const convert = (what: string, one: Vercel['rewrites' | 'headers'][number], source = one.source) => {
    const converted = isEmpty([one.has, one.missing])
      ? toRule(source, 'destination' in one ? one.destination : '')
      : undefined
    if (converted === undefined)
      draft.refuse(
        `${what}, which has a condition or a regular expression`,
        'Use :name and :name*, or a function.',
      )
    return converted
  }
  for (const one of config.redirects) {
    const what = `vercel.json: the redirect for ${one.source}`
    const rule = convert(what, one)
    if (rule)
      draft.addRedirect(`${rule.from} ${rule.to} ${one.statusCode ?? (one.permanent ? 308 : 307)}!`, what)
  }
  if (config.cleanUrls)
    draft.redirects.push('/index.html / 308!', '/*/index.html /:splat/ 308!', '/*.html /:splat 308!')
  for (const one of config.rewrites) {
    const what = `vercel.json: the rewrite for ${one.source}`
    if (hasFunctions && /^\/api(\/|$|\?)/.test(one.destination) && isEmpty([one.has, one.missing])) {
      let groups = 0
      const from = one.source.replace(/(?<![\w(]|:\w+)\((?!\?)/g, () => `:group${++groups}(`)
      rewrites.push({ from, to: one.destination.replace(/\$(\d)/g, ':group$1').replace(/(:\w+)[*+]/g, '$1') })
      continue
    }
    // The usual rewrite of a single-page application excepts paths for which files and functions answer anyway.
    const isFallback =
      /^\/(:\w+)?\(\(\?!.*\)\.\*\)$/.test(one.source) && /^\/(index(\.html)?)?$/.test(one.destination)
    const rule = convert(what, one, isFallback ? '/(.*)' : one.source)
    if (rule) draft.addRedirect(`${rule.from} ${rule.to} 200`, what)
  }
  for (const one of config.headers) {
    const what = `vercel.json: the headers for ${one.source}`
    const rule = convert(what, one)
    if (rule === undefined) continue
    const fields = one.headers.map(({ key, value }) => [key, value.replace(/\s*\n\s*/g, ' ')] as const)
    draft.addHeaders(rule.from, fields, what)
    headers.push({ path: rule.from.replace(/\/\*$/, '{/*}?'), fields })
  }
  return { rewrites, headers }
}

/** Converts a pattern of path-to-regexp and its target. Returns undefined if `_redirects` cannot express it. */
export function toRule(source: string, destination: string): { from: string; to: string } | undefined {
  const rest = /:(\w+)(?:[*+]|\(\.[*+]\))|\(\.[*+]\)/g
  const [first, ...more] = source.matchAll(rest)
  const from = source.replace(rest, '*').replaceAll('\\.', '.')
  if (more.length > 0 || /[(){}?+\\|]/.test(from)) return undefined
  const name = first?.[1]
  const to =
    name === undefined ? destination : destination.replace(new RegExp(`:${name}\\b[*+]?`, 'g'), ':splat')
  return { from, to: first === undefined ? to : to.replaceAll('$1', ':splat') }
}
