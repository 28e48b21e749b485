// Joins the functions of Netlify or Vercel that take a Request and return a Response into one program for the site.

import { bundleWorker } from '../../content/io/bundle-functions.ts'
import { workerName } from '../../edge/sites/function-routes.ts'
import { type IncludedFiles, includedFolder, readIncluded } from './included-files.ts'
import type { SiteDraft } from './site-draft.ts'

export interface WebFunction {
  /** Absolute path. */
  readonly file: string
  /** Patterns in URLPattern syntax. */
  readonly paths: readonly string[]
  readonly excludedPaths?: readonly string[]
  readonly methods?: readonly string[] | undefined
  /** Whether static files take precedence over the function. */
  readonly prefersFiles?: boolean
}

export interface FunctionRewrite {
  /** Regular expression for the path. */
  readonly source: string
  /** Path or URL, with `$1` for the first group. If absent, a `_redirects` rule answers. */
  readonly to?: string
  /** `_routes.json` rule that covers the paths. Files take precedence over a site-wide rewrite. */
  readonly prefix?: string
}

/** Cron schedule that calls a function, identified by path or file. */
export type Schedule = { readonly cron: string } & ({ readonly path: string } | { readonly file: string })

/** Default headers for function responses. `source` is a regular expression. */
export interface FunctionHeaders {
  readonly source: string
  readonly fields: readonly (readonly [name: string, value: string])[]
}

export interface WebFunctions {
  readonly host: 'netlify' | 'vercel'
  readonly functions: readonly WebFunction[]
  readonly rewrites: readonly FunctionRewrite[]
  readonly headers?: readonly FunctionHeaders[]
  readonly schedules: readonly Schedule[]
  readonly included: readonly IncludedFiles[]
  readonly env?: Readonly<Record<string, string>> | undefined
}

/** With this date and flag, `process.env` contains the values of `env`. */
const runtime = { compatibilityDate: '2026-01-01', compatibilityFlags: ['nodejs_compat'] }

const prelude = `globalThis.Netlify = {
  env: { get: name => process.env[name], has: name => name in process.env, toObject: () => ({ ...process.env }) },
}`

/** Faults: config/invalid, tool/missing. */
export async function addWebFunctions(draft: SiteDraft, all: WebFunctions): Promise<void> {
  const { functions, rewrites, schedules, env } = all
  if (functions.length === 0 && rewrites.every(({ to }) => to === undefined)) return
  if (functions.length === 0)
    draft.notes.push('a function answers the paths without a file, because a rewrite needs it')
  const included = functions.length === 0 ? new Map() : readIncluded(draft, all.included)
  const enter = included.size === 0 ? '' : `process.chdir('/bundle/${includedFolder}')`
  const built = await bundleWorker(draft.root, {
    prelude: `${prelude}\n${enter}`,
    main: routerOf(all, enter),
  })
  const inFolder = [...built.files].map(
    ([path, bytes]) => [path === workerName ? `${path}/index.js` : path, bytes] as const,
  )
  const code = included.size === 0 ? built : { ...built, files: new Map([...inFolder, ...included]) }
  const patterns = [
    ...functions.flatMap(({ paths, prefersFiles }) => paths.map(path => ({ path, prefersFiles }))),
    ...rewrites.flatMap(({ prefix }) => (prefix ? { path: prefix, prefersFiles: prefix === '/*' } : [])),
  ]
  const include = patterns.flatMap(({ path, prefersFiles }) => (prefersFiles ? [] : prefixOf(path)))
  const options = {
    ...runtime,
    env,
    crons: [...new Set(schedules.map(({ cron }) => cron))],
    answersRest: patterns.some(({ prefersFiles }) => prefersFiles),
  }
  draft.setFunctions(options, code, include.length === 0 ? undefined : { include: [...new Set(include)] })
}

/** Returns the rule of `_routes.json` that covers a pattern. */
export function prefixOf(pattern: string): string {
  const start = pattern.split(/[:*({?+\\]/, 1)[0]!
  const path = start.replace(/\/$/, '') || '/'
  return start === pattern ? path : `${path}*`
}

/** `enter` is the statement that sets the working folder, which each request has for itself. */
function routerOf(
  { host, functions, rewrites, headers = [], schedules }: WebFunctions,
  enter: string,
): string {
  const imports = functions.map(({ file }, i) => `import * as m${i} from ${JSON.stringify(file)}`)
  const table = functions.map(({ paths, excludedPaths = [], methods }) => ({ paths, excludedPaths, methods }))
  const runs = schedules.map(run =>
    'file' in run ? { cron: run.cron, position: functions.findIndex(({ file }) => file === run.file) } : run,
  )
  return `${imports.join('\n')}
const modules = [${functions.map((_, i) => `m${i}`).join(', ')}]
const isVercel = ${host === 'vercel'}
const compile = pathname => new URLPattern({ pathname: pathname.replace(/(.)\\/$/, '$1') })
const routes = ${JSON.stringify(table)}.map((route, i) => ({
  ...route, module: modules[i], paths: route.paths.map(compile), excludedPaths: route.excludedPaths.map(compile),
}))
const rewrites = ${JSON.stringify(rewrites)}.map(({ source, to }) => ({ source: new RegExp(source), to }))
const matchOf = (source, path) => source.exec(path) ?? source.exec(path.replace(/(.)\\/$/, '$1'))
const groupsOf = (pattern, path) => pattern.exec({ pathname: path.replace(/(.)\\/$/, '$1') })?.pathname.groups
function routeOf(path, method) {
  for (const { module, paths, excludedPaths, methods } of routes) {
    if (methods?.includes(method) === false || excludedPaths.some(pattern => groupsOf(pattern, path))) continue
    const params = paths.map(pattern => groupsOf(pattern, path)).find(Boolean)
    if (params) return { module, params }
  }
}
function find(url, method) {
  const route = routeOf(url.pathname, method)
  if (route) return route
  for (const { source, to } of rewrites) {
    const groups = matchOf(source, url.pathname)
    if (!groups) continue
    if (to === undefined) return
    const text = to.replace(/\\$(\\d+)/g, (_, number) => groups[number] ?? '')
    // A visitor must not turn a path into another host.
    const isOwn = !/^https?:/.test(to)
    const target = new URL(isOwn ? url.origin + '/' + text.replace(/^\\/+/, '') : text)
    const route = isOwn && routeOf(target.pathname, method)
    if (route) return { ...route, query: target.searchParams }
    if (!isVercel) continue
    // With cleanUrls, these names redirect.
    if (isOwn) target.pathname = target.pathname.replace(/(?<=\\/)index\\.html$|\\.html$/, '')
    return { target, isOwn }
  }
}
function cookiesOf(request, changes) {
  const set = (name, value) => {
    const cookie = typeof name === 'string' ? { name, value } : name
    const { domain, path, maxAge, expires, sameSite, secure, httpOnly } = cookie
    const attributes = { Domain: domain, Path: path, 'Max-Age': maxAge, SameSite: sameSite }
    if (expires !== undefined) attributes.Expires = new Date(expires).toUTCString()
    const texts = Object.entries(attributes).flatMap(entry => (entry[1] === undefined ? [] : entry.join('=')))
    const flags = [secure && 'Secure', httpOnly && 'HttpOnly']
    changes.push([cookie.name + '=' + cookie.value, ...texts, ...flags].filter(Boolean))
  }
  const sent = (request.headers.get('cookie') ?? '').split(/;\\s*/)
  return {
    set,
    get: name => sent.find(text => text.startsWith(name + '='))?.slice(name.length + 1),
    delete: name => set({ ...(typeof name === 'string' ? { name } : name), value: '', expires: 0 }),
  }
}
async function call({ module, params = {}, query = [] }, sent, ctx) {
  ${enter}
  const url = new URL(sent.url)
  for (const [name, value] of query) url.searchParams.set(name, value)
  const decoded = Object.entries(params).map(([name, value]) => [name, value && decodeURIComponent(value)])
  if (isVercel) for (const [name, value] of decoded) if (value) url.searchParams.set(name, value)
  const request = url.href === sent.url ? sent : new Request(url, sent)
  const main = module.default?.fetch?.bind(module.default) ?? module.default
  const handler = (isVercel && (module[request.method] ?? (request.method === 'HEAD' && module.GET))) || main
  if (typeof handler !== 'function') return new Response(null, { status: 405 })
  const changes = []
  const response = await handler(request, {
    params: Object.fromEntries(decoded),
    url,
    ip: sent.headers.get('cf-connecting-ip'),
    geo: { country: { code: sent.cf?.country }, timezone: sent.cf?.timezone },
    requestId: crypto.randomUUID(),
    cookies: cookiesOf(sent, changes),
    waitUntil: promise => ctx.waitUntil(promise),
    log: console.log,
  }) ?? new Response(null, { status: 204 })
  if (changes.length === 0) return response
  const changed = new Response(response.body, response)
  for (const parts of changes) changed.headers.append('Set-Cookie', parts.join('; '))
  return changed
}
const headerRules = ${JSON.stringify(headers)}.map(rule => ({ ...rule, source: new RegExp(rule.source) }))
function withHeaders(response, url) {
  const fields = headerRules.flatMap(({ source, fields }) => (matchOf(source, url.pathname) ? fields : []))
  const added = fields.filter(([name]) => !response.headers.has(name))
  if (added.length === 0) return response
  const changed = new Response(response.body, response)
  for (const [name, value] of added) changed.headers.set(name, value)
  return changed
}
// A rewrite shows its target, whichever way the site treats the final slash.
async function fetchPage(request, env) {
  const response = await env.ASSETS.fetch(request)
  if (response.status !== 301 || request.body) return response
  const other = new URL(request.url)
  other.pathname = other.pathname.endsWith('/') ? other.pathname.slice(0, -1) : other.pathname + '/'
  const page = await env.ASSETS.fetch(new Request(other, request))
  return page.status === 301 ? response : page
}
export default {
  async fetch(request, env, ctx) {
    const url = new URL(request.url)
    const route = find(url, request.method)
    if (route === undefined) return env.ASSETS.fetch(request)
    if (route.module) return withHeaders(await call(route, request, ctx), url)
    const { target, isOwn } = route
    for (const [name, value] of url.searchParams) target.searchParams.append(name, value)
    const passed = new Request(target, request)
    if (!isOwn) passed.headers.delete('host')
    return withHeaders(await (isOwn ? fetchPage(passed, env) : fetch(passed, { redirect: 'manual' })), url)
  },
  async scheduled({ cron }, env, ctx) {
    for (const { path, position } of ${JSON.stringify(runs)}.filter(run => run.cron === cron)) {
      const url = new URL(path ?? '/', 'https://localhost')
      const headers = env.CRON_SECRET ? { authorization: 'Bearer ' + env.CRON_SECRET } : {}
      const request = new Request(url, path ? { headers } : { method: 'POST', body: '{}' })
      const route = path ? find(url, 'GET') : { module: modules[position] }
      const { status } = route?.module ? await call(route, request, ctx) : { status: 404 }
      if (status >= 400) throw new Error('the scheduled function answered with status ' + status)
    }
  },
}
`
}
