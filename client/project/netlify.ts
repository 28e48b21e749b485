// Turns a project for Netlify into a site: the rules of `netlify.toml`, and functions that take a Request.

import { existsSync, globSync, readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import * as v from 'valibot'
import { type Infer, recordOf } from '../../base/schema.ts'
import { firstExisting, isEmpty, readConfig } from './config-files.ts'
import { readExports } from './module-exports.ts'
import type { SiteDraft } from './site-draft.ts'
import { addWebFunctions, type FunctionRewrite, type Schedule, type WebFunction } from './web-functions.ts'

export const netlifyFile = 'netlify.toml'
export const netlifyFolder = 'netlify'

const text = v.optional(v.string())
const scalar = v.union([v.string(), v.number(), v.boolean()])
const build = v.object({
  base: text,
  publish: text,
  command: text,
  functions: text,
  edge_functions: text,
  environment: v.optional(recordOf(v.string(), scalar)),
})
const schema = v.object({
  build: v.optional(build, {}),
  context: v.optional(v.object({ production: v.optional(build) })),
  functions: v.optional(v.looseObject({ directory: text })),
  plugins: v.optional(v.array(v.object({ package: v.string() })), []),
  redirects: v.optional(
    v.array(
      v.object({
        from: v.string(),
        to: v.string(),
        status: v.optional(v.union([v.number(), v.string()]), 301),
        force: v.optional(v.boolean()),
        query: v.optional(recordOf(v.string(), v.string()), {}),
        conditions: v.optional(v.unknown()),
        headers: v.optional(v.unknown()),
        signed: v.optional(v.unknown()),
      }),
    ),
    [],
  ),
  headers: v.optional(
    v.array(
      v.object({
        for: v.string(),
        values: v.optional(recordOf(v.string(), v.union([scalar, v.array(scalar)])), {}),
      }),
    ),
    [],
  ),
})
const paths = v.optional(v.union([v.string(), v.array(v.string())]))
const functionConfig = v.optional(
  v.object({
    path: paths,
    excludedPath: paths,
    method: paths,
    schedule: text,
    preferStatic: v.optional(v.boolean()),
  }),
  {},
)

export type Netlify = Infer<typeof schema>

const functionsPath = '/.netlify/functions/'
const modules = ['mts', 'ts', 'tsx', 'mjs', 'js', 'jsx', 'cts', 'cjs']
const webForm = 'Export a default function that takes a Request and returns a Response.'

/** Returns undefined if the project is not for Netlify. Faults: config/invalid, config/unreadable. */
export async function readNetlify(root: string): Promise<Netlify | undefined> {
  if (!existsSync(join(root, netlifyFile)))
    return existsSync(join(root, netlifyFolder)) ? v.parse(schema, {}) : undefined
  const config = await readConfig(root, netlifyFile, schema)
  const production = config.context?.production
  const environment = { ...config.build.environment, ...production?.environment }
  return { ...config, build: { ...config.build, ...production, environment } }
}

/** Faults: config/invalid, config/unreadable, tool/missing. */
export async function addNetlify(draft: SiteDraft, config: Netlify): Promise<void> {
  const base = resolve(draft.root, `./${config.build.base ?? ''}`)
  const folder = resolve(
    base,
    config.functions?.directory ?? config.build.functions ?? `${netlifyFolder}/functions`,
  )
  const edgeFolder = resolve(base, config.build.edge_functions ?? `${netlifyFolder}/edge-functions`)
  for (const path of [netlifyFile, join(base, netlifyFolder), folder, edgeFolder]) draft.omit(path)
  for (const name of existsSync(edgeFolder) ? readdirSync(edgeFolder) : [])
    if (!name.startsWith('.'))
      draft.refuse(`the Edge Function ${name}`, 'Move it to netlify/functions, with its path in `config`.')
  for (const plugin of config.plugins)
    draft.notes.push(`${netlifyFile}: the plugin ${plugin.package} does not run`)
  refuseForms(draft)
  const rewrites = addRules(draft, config)
  const { functions, schedules } = await readFunctions(draft, folder, config)
  await addWebFunctions(draft, { host: 'netlify', functions, rewrites, schedules })
}

function refuseForms(draft: SiteDraft): void {
  const { folder } = draft
  if (folder === undefined) return
  const pages = globSync('**/*.html', { cwd: folder, exclude: ['**/node_modules'], withFileTypes: true })
  const page = pages.find(
    entry =>
      entry.isFile() &&
      /<form\b[^>]*\s(data-)?netlify[\s=>]/i.test(readFileSync(join(entry.parentPath, entry.name), 'utf8')),
  )
  if (page !== undefined) draft.refuse(`the Netlify form in ${page.name}`, 'Send the form to a function.')
}

/** Returns the rules that lead to functions. */
function addRules(draft: SiteDraft, { redirects, headers }: Netlify): FunctionRewrite[] {
  const rewrites: FunctionRewrite[] = []
  const add = (line: string, source: string): void => {
    const [from = '', to = '', status = ''] = line.trim().split(/\s+/)
    if (to.startsWith(functionsPath) && from.startsWith('/') && /^200!?$/.test(status))
      rewrites.push({ from: from.replace(/\/\*$/, '/:splat*').replace(/(?<!:splat)\*/, ':splat(.*)'), to })
    else draft.addRedirect(line, source)
  }
  for (const [i, line] of draft.redirects.splice(0).entries()) add(line, `_redirects:${i + 1}`)
  for (const { from, to, status, force, query, conditions, headers, signed } of redirects) {
    const source = `${netlifyFile}: the redirect from ${from}`
    if (!isEmpty([conditions, headers, signed])) {
      draft.refuse(`${source}, which has conditions, headers or a signature`, 'Use a function for this path.')
      continue
    }
    const words = [
      from,
      ...Object.entries(query).map(entry => entry.join('=')),
      to,
      `${status}${force ? '!' : ''}`,
    ]
    add(words.map(word => word.trim().replaceAll(/\s/g, '%20')).join(' '), source)
  }
  for (const { for: path, values } of headers) {
    const fields = Object.entries(values).map(([name, value]) => [name, [value].flat().join(', ')] as const)
    draft.addHeaders(path.replace(/^(?!\/|https?:)/, '/'), fields, `${netlifyFile}: the headers for ${path}`)
  }
  const isPassword = (line: string): boolean => /^\s*basic-auth\s*:/i.test(line)
  if (draft.headers.some(isPassword))
    draft.refuse('the header Basic-Auth', 'Check the password in a function.')
  draft.headers = draft.headers.filter(line => !isPassword(line))
  return rewrites
}

async function readFunctions(draft: SiteDraft, folder: string, config: Netlify) {
  const functions: WebFunction[] = []
  const schedules: Schedule[] = []
  for (const entry of existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : []) {
    const name = entry.isDirectory() ? entry.name : entry.name.replace(/\.\w+$/, '')
    const mains = entry.isDirectory() ? [`${name}/${name}`, `${name}/index`] : [name]
    const main = firstExisting(
      folder,
      mains.flatMap(path => modules.map(ending => `${path}.${ending}`)),
    )
    const what = `the function ${name}`
    if (/\.(go|rs|zip)$/.test(entry.name) || existsSync(join(folder, entry.name, 'main.go')))
      draft.refuse(what, webForm)
    if (main === undefined || (!entry.isDirectory() && main !== entry.name) || name.endsWith('.d')) continue
    const file = join(folder, main)
    const { names, imports, valueOf: literalOf } = await readExports(file, main)
    const own = v.safeParse(functionConfig, literalOf('config'))
    const service = imports.find(path => /^@netlify\/(blobs|neon|database|identity)/.test(path))
    if (!names.has('default')) {
      // A module that exports other things only is imported by functions.
      if (names.has('handler') || names.size === 0) draft.refuse(`the Node.js function ${name}`, webForm)
    } else if (name.endsWith('-background'))
      draft.refuse(`the background function ${name}`, 'Use context.waitUntil().')
    else if (service !== undefined)
      draft.refuse(`${what}, which imports ${service}`, 'Use a service that fetch() reaches.')
    else if (!own.success)
      draft.refuse(`${what}, whose \`config\` is computed`, 'Write `config` as a literal.')
    else {
      const {
        path = functionsPath + name,
        excludedPath = [],
        method,
        schedule,
        preferStatic = false,
      } = own.output
      const cron = schedule ?? (config.functions?.[name] as { schedule?: string } | undefined)?.schedule
      if (cron !== undefined) schedules.push({ cron, file })
      const below = own.output.path === undefined ? [`${path}/*`] : []
      functions.push({
        file,
        paths: cron === undefined ? [path, below].flat() : [],
        excludedPaths: [excludedPath].flat(),
        methods: method === undefined ? undefined : [method].flat(),
        prefersFiles: preferStatic,
      })
    }
  }
  return { functions, schedules }
}
