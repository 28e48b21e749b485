// The configuration of workerd for the functions of one site, as Cap'n Proto text (workerd.capnp in its package).
//
// Everything outside the process is behind one Unix socket to the edge. A header that workerd sets, and that replaces
// one of the same name from the function, says which binding a request belongs to.

import { utf8 } from '../../base/bytes.ts'
import type { Program } from './load-program.ts'

/** This field names the member of `Bindings` that a request of the process belongs to. */
export const bindingField = 'inxt-binding'
/** Tells the entry module which function answers; workerd removes it and offers the value as `request.cf`. */
export const routeField = 'inxt-route'

export interface RuntimeOptions {
  /** These paths are those within the sandbox. */
  readonly edgeSocket: string
  readonly siteSocket: string
  readonly heapMb: number
  /** This date applies if the site names none. */
  readonly compatibilityDate: string
}

/** If a function threw an error, this field of the response has its text, percent-encoded. */
export const errorField = 'inxt-function-error'

const ownBindings = ['(name = "KV", kvNamespace = "kv")', '(name = "ASSETS", service = "assets")']

/** Returns the binding of a name in `kv` of the options. */
export const keysBinding = (name: string): `kv:${string}` => `kv:${name}`

export interface RuntimeInput {
  /** Contains secrets, and so is never written to a disk. It belongs beside the folder `code`. */
  readonly config: Uint8Array
  /** Holds the files of that folder, by name. */
  readonly code: ReadonlyMap<string, Uint8Array>
}

export function runtimeInput(program: Program, options: RuntimeOptions): RuntimeInput {
  const files = new Map<string, Uint8Array>()
  const modules: string[] = []
  const add = (name: string, bytes: Uint8Array): void => {
    const file = `module-${modules.length}`
    files.set(file, bytes)
    modules.push(`(name = ${quoted(name)}, ${kindOf(name)} = embed ${quoted(`code/${file}`)})`)
  }
  // workerd runs the first module.
  add(
    'inxt-entry.js',
    utf8(program.worker === undefined ? entryModule(program) : workerEntry(program.worker, program.options)),
  )
  for (const [path, bytes] of program.modules) add(path, bytes)
  return { config: utf8(configText(program, modules, options)), code: files }
}

function configText({ options: site }: Program, modules: readonly string[], options: RuntimeOptions): string {
  const { edgeSocket, siteSocket, heapMb } = options
  const values = Object.entries(site.env).map(([name, value]) =>
    typeof value === 'string'
      ? `(name = ${quoted(name)}, text = ${quoted(value)})`
      : `(name = ${quoted(name)}, json = ${quoted(JSON.stringify(value))})`,
  )
  const keys = site.kv.map(name => `(name = ${quoted(name)}, kvNamespace = ${quoted(keysBinding(name))})`)
  const binding = (name: string, style: string): string => {
    const header = `injectRequestHeaders = [(name = "${bindingField}", value = "${name}")]`
    const server = `address = "unix:${edgeSocket}", http = (style = ${style}, ${header})`
    return `(name = "${name}", external = (${server}))`
  }
  return `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "site", worker = (
      modules = [${modules.join(', ')}],
      compatibilityDate = ${quoted(site.compatibilityDate ?? options.compatibilityDate)},
      compatibilityFlags = [${site.compatibilityFlags.map(quoted).join(', ')}],
      bindings = [${[...ownBindings, ...keys, ...values].join(', ')}],
      globalOutbound = "internet",
      cacheApiOutbound = "cache",
    )),
    ${['kv', ...site.kv.map(keysBinding)].map(name => `${binding(name, 'host')},`).join('\n    ')}
    ${binding('assets', 'host')},
    ${binding('cache', 'proxy')},
    ${binding('internet', 'proxy')},
  ],
  sockets = [(
    name = "http",
    address = "unix:${siteSocket}",
    http = (forwardedProtoHeader = "X-Forwarded-Proto", cfBlobHeader = "${routeField}"),
    service = "site",
  )],
  v8Flags = ["--max-heap-size=${heapMb}"],
  logging = (structuredLogging = true),
);
`
}

const kinds: readonly (readonly [ending: RegExp, kind: string])[] = [
  [/\.m?[jt]s$/, 'esModule'],
  [/\.cjs$/, 'commonJsModule'],
  [/\.json$/, 'json'],
  [/\.wasm$/, 'wasm'],
  [/\.(txt|html|css|md|svg|xml|sql)$/, 'text'],
]

function kindOf(name: string): string {
  return kinds.find(([ending]) => ending.test(name))?.[1] ?? 'data'
}

/** Cap'n Proto has the escapes of C, and none for characters beyond one byte. */
function quoted(text: string): string {
  const bytes = [...utf8(text)].map(byte => {
    const isPlain = byte >= 0x20 && byte < 0x7f && byte !== 0x22 && byte !== 0x5c
    return isPlain ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`
  })
  return `"${bytes.join('')}"`
}

/**
 * What both forms of programs share. An error of a function is printed with its stack, which workerd does not do, and
 * becomes a response that the edge recognises.
 */
const common = `
async function runSchedule(mains, { cron, at }, env, ctx) {
  const handlers = mains.filter(main => typeof main?.scheduled === 'function')
  const controller = { type: 'scheduled', cron, scheduledTime: at, noRetry() {} }
  await Promise.all(handlers.map(main => main.scheduled(controller, env, ctx)))
  return new Response(null, { status: handlers.length > 0 ? 204 : 501 })
}
function checked(response) {
  if (response instanceof Response) return response
  throw new TypeError('the function returned ' + (response === null ? 'null' : typeof response) + ', not a Response')
}
function failed(error) {
  console.error(error)
  const text = encodeURIComponent(String(error).slice(0, 300).toWellFormed())
  return new Response(null, { status: 500, headers: { '${errorField}': text } })
}
// A class is an entry point of Workers: its objects have the handlers.
const handlersOf = (main, env, ctx) => main?.prototype?.fetch ? new main(ctx, env) : main
`

function workerEntry(worker: string, { crons }: Program['options']): string {
  const name = JSON.stringify(worker)
  return `import * as worker from ${name}
export * from ${name}${common}
export default {
  async fetch(request, env, ctx) {
    const schedule = ${crons.length > 0 ? 'request.cf?.schedule' : undefined}
    try {
      const main = handlersOf(worker.default, env, ctx)
      if (schedule !== undefined) return await runSchedule([main], schedule, env, ctx)
      if (typeof main === 'function') return checked(await main(request, { params: {}, env }))
      if (typeof main?.fetch !== 'function') throw new TypeError('the program exports no default with a fetch handler')
      return checked(await main.fetch(request, env, ctx))
    } catch (error) {
      return failed(error)
    }
  },
}
`
}

/**
 * Calls the middleware and the function of a route. A function may be a `fetch` handler (Workers, Deno, Bun), a
 * function of the request, or one of the `onRequest` functions of Cloudflare Pages.
 */
function entryModule({ routes, middleware, options }: Program): string {
  const all = [...routes, ...middleware]
  const isOnly = all.length === 1 && routes.length === 1 && options.crons.length === 0
  const imports = all.map(({ module }, i) => `import * as m${i} from ${JSON.stringify(module)}`)
  return `${imports.join('\n')}${common}
const modules = [${all.map((_, i) => `m${i}`).join(', ')}]
const nameFor = method => 'onRequest' + method[0] + method.slice(1).toLowerCase()
function namedSteps(module, { method }) {
  const named = module[nameFor(method)] ?? (method === 'HEAD' ? module.onRequestGet : undefined)
  return [named ?? module.onRequest ?? []].flat()
}
function refuse(module, { method }) {
  const methods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'].filter(one => module[nameFor(one)] !== undefined)
  const headers = { Allow: [...methods, ...(methods.includes('GET') ? ['HEAD'] : []), 'OPTIONS'].join(', ') }
  if (method === 'OPTIONS') return new Response(null, { status: 204, headers })
  return new Response('This function does not answer ' + method + '.\\n', { status: 405, headers })
}
function stepsOf(module, request, env, ctx) {
  const main = handlersOf(module.default, env, ctx)
  if (typeof main?.fetch === 'function') return [({ request, env }, ctx) => main.fetch(request, env, ctx)]
  const named = namedSteps(module, request)
  if (named.length > 0) return named
  if (typeof main === 'function') return [({ request, env, params }) => main(request, { params, env })]
  return [() => refuse(module, request)]
}
// What follows below, and the object request.cf itself, take as long as a short function.
const plain = modules.map(({ default: main }) => typeof main?.fetch === 'function' && typeof main === 'object' && main)
const only = ${isOnly} && plain[0]
async function answer(request, env, ctx) {
  if (only) return checked(await only.fetch(request, env, ctx))
  const { route, middleware, params, schedule } = request.cf
  if (plain[route] && middleware === undefined) return checked(await plain[route].fetch(request, env, ctx))
  if (schedule !== undefined) {
    const mains = modules.map(module => handlersOf(module.default, env, ctx))
    return runSchedule(mains, schedule, env, ctx)
  }
  const steps = (middleware ?? []).flatMap(i => namedSteps(modules[${routes.length} + i], request))
  if (route !== undefined) steps.push(...stepsOf(modules[route], request, env, ctx))
  const shared = { env, params, data: {}, waitUntil: promise => ctx.waitUntil(promise), passThroughOnException() {} }
  const run = async (request, at) => {
    if (at === steps.length) return env.ASSETS.fetch(request)
    const next = async (input, init) => {
      const changed = typeof input === 'string' ? new URL(input, request.url) : input
      return run(input === undefined ? request : new Request(changed, init), at + 1)
    }
    return checked(await steps[at]({ ...shared, request, next }, ctx))
  }
  return run(request, 0)
}
export default {
  fetch: (request, env, ctx) => answer(request, env, ctx).catch(failed),
}
`
}
