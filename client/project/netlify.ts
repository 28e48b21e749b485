// Turns a project for Netlify into a site: the rules of `netlify.toml`, and functions that take a Request.

import { existsSync, globSync, readdirSync, readFileSync } from 'node:fs'
import { join, matchesGlob, resolve } from 'node:path'
import * as v from 'valibot'
import { type Infer, parse, recordOf } from '../../base/schema.ts'
import { formAdvice, hasNetlifyForm } from '../site-checks/netlify-forms.ts'
import { firstExisting, readConfig } from './config-files.ts'
import { hasRefusedKey, nameKeys } from './config-keys.ts'
import { netlifyCodeKeys, netlifyFrameworkKeys, netlifyKeys, netlifyRedirectKeys } from './host-keys.ts'
import { readExports } from './module-exports.ts'
import { withContext } from './netlify-contexts.ts'
import { pathWithin, type SiteDraft } from './site-draft.ts'
import {
  type FunctionRewrite,
  prefixOf,
  type Schedule,
  type WebFunction,
  type WebFunctions,
} from './web-functions.ts'

export const netlifyFile = 'netlify.toml'
export const netlifyFolder = 'netlify'

const text = v.optional(v.string())
const scalar = v.union([v.string(), v.number(), v.boolean()])
const globs = v.optional(v.array(v.string()), [])
const functionSettings = v.object({ schedule: text, included_files: globs })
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
  functions: v.optional(v.looseObject({ directory: text, ...functionSettings.entries })),
  spa_fallback: v.optional(v.boolean()),
  plugins: v.optional(v.array(v.object({ package: v.string() })), []),
  redirects: v.optional(
    v.array(
      v.looseObject({
        from: v.string(),
        to: v.string(),
        status: v.optional(v.union([v.number(), v.string()]), 301),
        force: v.optional(v.boolean()),
        query: v.optional(recordOf(v.string(), v.string()), {}),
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
  v.looseObject({
    includedFiles: globs,
    path: paths,
    excludedPath: paths,
    method: paths,
    schedule: text,
    preferStatic: v.optional(v.boolean()),
  }),
  {},
)

export type Netlify = Infer<typeof schema> & {
  readonly context: string
  /** Sections of `[context]` that apply. */
  readonly sections: readonly string[]
  /** Full configuration, including keys outside the schema. */
  readonly whole: object
}

const functionsPath = '/.netlify/functions/'
const modules = ['mts', 'ts', 'tsx', 'mjs', 'js', 'jsx', 'cts', 'cjs']
/** Netlify calls a function with such a name only for its own events, and never for a visitor. */
const eventName = new RegExp(
  '^(deploy-(building|succeeded|failed|deleted|locked|unlocked)|split-test-(activated|deactivated|modified)|' +
    'submission-created|identity-(validate|signup|login|modified|deleted))$',
)
const eventHandler = new RegExp(
  '^(deploy(Building|Succeeded|Failed|Deleted|Locked|Unlocked)|formSubmitted|' +
    'user(Validate|Signup|Login|Modified|Deleted))$',
)
const noEvents = 'Only Netlify sends this event: remove the code.'
const frameworkFile = '.netlify/v1/config.json'
const webForm = 'Export a default function that takes a Request and returns a Response.'

/** Returns undefined if the project is not for Netlify. Faults: config/invalid, config/unreadable, input/invalid. */
export async function readNetlify(
  root: string,
  context: string,
  branch?: string,
): Promise<Netlify | undefined> {
  const hasFile = existsSync(join(root, netlifyFile))
  if (!hasFile && !existsSync(join(root, netlifyFolder))) return undefined
  const written = hasFile ? await readConfig(root, netlifyFile, v.looseObject({})) : {}
  const { config, sections } = withContext(written, context, branch)
  return { ...parse(schema, config, 'config/invalid', netlifyFile), context, sections, whole: config }
}

/** Adds the rules, and returns the functions. Faults: config/invalid, config/unreadable, tool/missing. */
export async function addNetlify(draft: SiteDraft, config: Netlify, isBuilt: boolean): Promise<WebFunctions> {
  const base = resolve(draft.root, `./${config.build.base ?? ''}`)
  const folder = resolve(
    base,
    config.functions?.directory ?? config.build.functions ?? `${netlifyFolder}/functions`,
  )
  const edgeFolder = resolve(base, config.build.edge_functions ?? `${netlifyFolder}/edge-functions`)
  for (const path of [netlifyFile, join(base, netlifyFolder), folder, edgeFolder]) draft.omit(path)
  // Frameworks write their middleware to the other two folders.
  const edgeFolders = [
    edgeFolder,
    join(base, '.netlify/edge-functions'),
    join(base, '.netlify/v1/edge-functions'),
  ]
  for (const name of edgeFolders
    .slice(0, isBuilt ? 3 : 1)
    .filter(existsSync)
    .flatMap(one => readdirSync(one)))
    if (!name.startsWith('.'))
      draft.refuse(
        `the Edge Function ${name}`,
        'Move it to netlify/functions, with its path in `config`.',
        `edge-functions/${name}`,
      )
  const server = globSync(`${netlifyFolder}/server/index.*`, { cwd: base })
  if (server.length > 0) draft.refuse(`the server in ${netlifyFolder}/server`, webForm, 'server')
  if (isBuilt && existsSync(join(base, frameworkFile)))
    nameKeys(
      draft,
      frameworkFile,
      netlifyFrameworkKeys,
      await readConfig(base, frameworkFile, v.looseObject({})),
    )
  for (const plugin of config.plugins)
    draft.notes.push(`${netlifyFile}: the plugin ${plugin.package} does not run`)
  nameKeys(draft, netlifyFile, netlifyKeys, config.whole)
  if (config.sections.length > 0)
    draft.notes.push(
      `${netlifyFile}: ${config.sections.map(name => `[context.${name}]`).join(' and ')} applied`,
    )
  if (base !== draft.root && existsSync(join(base, netlifyFile))) {
    draft.notes.push(`${netlifyFile} in ${config.build.base} is not read: its rules have no effect`)
    draft.unreadRules.push(join(base, netlifyFile))
  }
  nameServices(draft)
  const rewrites = addRules(draft, config)
  if (config.spa_fallback) draft.addFallback()
  // The build may write a folder of functions that has another name.
  const isSource = isBuilt || folder === resolve(base, netlifyFolder, 'functions')
  const { functions, schedules, globs } = isSource
    ? await readFunctions(draft, folder, config)
    : { functions: [], schedules: [], globs: [] }
  const included = globs.map(patterns => ({ source: `${netlifyFile}: "included_files"`, base, patterns }))
  return { host: 'netlify', functions, rewrites, schedules, included }
}

/** Finds pages that use services of Netlify. */
function nameServices(draft: SiteDraft): void {
  const { folder } = draft
  if (folder === undefined) return
  const files = globSync('**/*.{html,css,js,mjs}', {
    cwd: folder,
    exclude: ['**/node_modules'],
    withFileTypes: true,
  })
  let [form, image, script]: (string | undefined)[] = []
  for (const { parentPath, name } of files.filter(entry => entry.isFile())) {
    const text = readFileSync(join(parentPath, name), 'utf8')
    if (name.endsWith('.html') && hasNetlifyForm(text)) form ??= pathWithin(folder, join(parentPath, name))
    if (!text.includes('/.netlify/images')) continue
    // A library or an article may contain the path without using it.
    if (!/js$/.test(name) && /(src(set)?=["']?|url\(["']?)\/\.netlify\/images/.test(text)) image ??= name
    else script ??= name
  }
  if (form !== undefined) draft.refuse(`the Netlify form in ${form}`, formAdvice)
  if (image !== undefined)
    draft.refuse(`/.netlify/images, which ${image} uses`, 'Resize the images in the build.')
  else if (script !== undefined)
    draft.notes.push(`${script} names /.netlify/images, which exists only at Netlify`)
}

/** Returns undefined if the path has another form than segments, placeholders and a final star. */
function rewriteOf(from: string, to: string): FunctionRewrite | undefined {
  if (/\*./.test(from)) return undefined
  const names: string[] = []
  const source = from.replace(/(.)\/$/, '$1').replace(/\/:(\w+)|\/?\*|[^\w/]/g, (part, name) => {
    if (name === undefined && !part.endsWith('*')) return `\\${part}`
    names.push(name ?? 'splat')
    return name !== undefined ? '/([^/]+)' : part === '*' ? '(.*)' : '(?:/(.*))?'
  })
  const numbered = to.replace(/:(\w+)/g, (whole, name) =>
    names.includes(name) ? `$${names.indexOf(name) + 1}` : whole,
  )
  return { source: `^${source}$`, to: numbered, prefix: prefixOf(from) }
}

/** Returns the rules that lead to functions. */
function addRules(draft: SiteDraft, { redirects, headers }: Netlify): FunctionRewrite[] {
  const rewrites: FunctionRewrite[] = []
  const add = (line: string, source: string): void => {
    const [from = '', to = '', status = '', ...more] = line.replace(/\s#.*/, '').trim().split(/\s+/)
    const isToFunction =
      to.startsWith(functionsPath) && from.startsWith('/') && /^200!?$/.test(status) && more.length === 0
    const rewrite = isToFunction ? rewriteOf(from, to) : undefined
    if (rewrite !== undefined) rewrites.push(rewrite)
    else draft.addRedirect(line, source)
  }
  for (const [i, line] of draft.redirects.splice(0).entries()) add(line, `_redirects:${i + 1}`)
  for (const redirect of redirects.filter(one => !hasRefusedKey(netlifyRedirectKeys, one))) {
    const { from, to, status, force, query } = redirect
    const source = `${netlifyFile}: the redirect from ${from}`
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
    draft.refuse('the header Basic-Auth', 'Check the password in a function.', 'Basic-Auth')
  draft.headers = draft.headers.filter(line => !isPassword(line))
  return rewrites
}

async function readFunctions(draft: SiteDraft, folder: string, config: Netlify) {
  const functions: WebFunction[] = []
  const schedules: Schedule[] = []
  const globs: string[][] = []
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
    const {
      names,
      imports,
      defaultMembers,
      valueOf: literalOf,
      defaultValueOf,
    } = await readExports(file, main)
    const own = v.safeParse(functionConfig, literalOf('config') ?? defaultValueOf('config'))
    const events = defaultMembers.filter(member => eventHandler.test(member))
    for (const event of events) draft.refuse(`the handler "${event}" of ${what}`, noEvents)
    if (events.length > 0 && !defaultMembers.includes('fetch')) continue
    const service = imports.find(path => /^@netlify\/(blobs|neon|database|identity)/.test(path))
    if (!names.has('default')) {
      // A module that exports other things only is imported by functions.
      if (names.has('handler') || names.size === 0) draft.refuse(`the Node.js function ${name}`, webForm)
    } else if (eventName.test(name)) draft.refuse(`the event function ${name}`, noEvents)
    else if (name.endsWith('-background'))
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
      nameKeys(draft, `\`config\` of ${what}`, netlifyCodeKeys, own.output)
      const settings = settingsOf(name, config)
      globs.push([...settings.flatMap(one => one.included_files), ...own.output.includedFiles])
      const cron = schedule ?? settings.findLast(one => one.schedule !== undefined)?.schedule
      if (cron !== undefined) schedules.push({ cron, file })
      const below = own.output.path === undefined ? [`${path}/*`] : []
      functions.push({
        file,
        paths: cron === undefined ? [path, below].flat() : [],
        excludedPaths: [excludedPath].flat(),
        methods: method === undefined ? undefined : [method].flat().map(one => one.toUpperCase()),
        prefersFiles: preferStatic,
      })
    }
  }
  return { functions, schedules, globs: [...new Map(globs.map(list => [list.join(), list])).values()] }
}

/** Returns the tables of `[functions]` that apply to a function, the most general first. Fault config/invalid. */
function settingsOf(name: string, { functions }: Netlify): Infer<typeof functionSettings>[] {
  const named = Object.entries(functions ?? {})
    .filter(([glob, table]) => typeof table === 'object' && !Array.isArray(table) && matchesGlob(name, glob))
    .sort(([a], [b]) => Number(a === name) - Number(b === name))
    .map(([, table]) => table)
  return [functions ?? {}, ...named].map(table =>
    parse(functionSettings, table, 'config/invalid', netlifyFile),
  )
}
