// The first module of a function's process, as source text. It calls the modules of the site that the edge names in
// `request.cf`.

import type { Program } from '../../../services/function-files/load-program.ts'
import { backgroundModuleName } from './io/background-work.ts'
import { namesModuleName } from './io/request-names.ts'
import { errorField } from './runtime-fields.ts'

export function entryModule(program: Program): string {
  const { worker } = program.routes
  const entry = worker === undefined ? folderEntry(program) : workerEntry(worker, program.options)
  return `import { named } from '${namesModuleName}'
import { withProbe } from '${backgroundModuleName}'
${entry}`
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
const handlersOf = (main, env, ctx) => main?.prototype?.fetch || main?.prototype?.scheduled ? new main(ctx, env) : main
`

function workerEntry(worker: string, { crons }: Program['options']): string {
  const name = JSON.stringify(worker)
  return `import * as worker from ${name}
export * from ${name}${common}
export default {
  fetch: withProbe(named(async (request, env, ctx) => {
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
  })),
}
`
}

/**
 * Calls the middleware and the functions of a path. A function may be a `fetch` handler (Workers, Deno, Bun), a
 * function of the request, or one of the `onRequest` functions of Cloudflare Pages. A request that none answers goes
 * to the files.
 */
function folderEntry({ routes: { routes, middleware }, options }: Program): string {
  const all = [...routes, ...middleware]
  const isOnly = all.length === 1 && routes.length === 1 && options.crons.length === 0
  const imports = all.map(({ module }, i) => `import * as m${i} from ${JSON.stringify(module)}`)
  return `${imports.join('\n')}${common}
const modules = [${all.map((_, i) => `m${i}`).join(', ')}]
const patterns = ${JSON.stringify(all.map(({ parts }) => parts))}
// Cloudflare Pages ignores default exports, does not decode parameters, and leaves an empty list out.
const isPages = ${options.pages}
const defaults = modules.map(module => (isPages ? undefined : module.default))
function decoded(text) {
  try {
    return isPages ? text : decodeURIComponent(text)
  } catch {
    return text
  }
}
function paramsOf(positions, segments) {
  const params = {}
  for (const position of positions)
    for (const [i, { kind, name }] of patterns[position].entries()) {
      if (kind === 'one') params[name] = decoded(segments[i])
      if (kind === 'rest' && (!isPages || i < segments.length)) params[name] = segments.slice(i).map(decoded)
    }
  return params
}
function namedSteps(module, { method }) {
  const name = 'onRequest' + method[0] + method.slice(1).toLowerCase()
  return [module[name] ?? (method === 'HEAD' ? module.onRequestGet : undefined) ?? module.onRequest ?? []].flat()
}
function stepsOf(position, request, env, ctx) {
  const main = handlersOf(defaults[position], env, ctx)
  if (typeof main?.fetch === 'function') return [({ request, env }) => main.fetch(request, env, ctx)]
  const named = namedSteps(modules[position], request)
  if (named.length > 0 || typeof main !== 'function') return named
  return [({ request, env, params }) => main(request, { params, env })]
}
// What follows below, and the object request.cf itself, take as long as a short function.
const plain = defaults.map(main => typeof main?.fetch === 'function' && typeof main === 'object' && main)
const only = ${isOnly} && plain[0]
async function answer(request, env, ctx) {
  if (only) return checked(await only.fetch(request, env, ctx))
  const { routes, middleware, schedule } = request.cf
  if (schedule !== undefined) return runSchedule(defaults.map(main => handlersOf(main, env, ctx)), schedule, env, ctx)
  if (plain[routes[0]] && middleware.length === 0) return checked(await plain[routes[0]].fetch(request, env, ctx))
  const functionPath = new URL(request.url).pathname
  const segments = functionPath.split('/').filter(Boolean)
  const outer = middleware.map(i => ${routes.length} + i)
  const route = routes.find(i => stepsOf(i, request, env, ctx).length > 0)
  const own = route === undefined ? [] : [route]
  const params = paramsOf([...outer, ...own], segments)
  const steps = outer.flatMap(i => namedSteps(modules[i], request))
  if (route !== undefined) steps.push(...stepsOf(route, request, env, ctx))
  let data = {}
  let passesThrough = false
  const run = async (request, at) => {
    if (at === steps.length) return env.ASSETS.fetch(request)
    const next = async (input, init) => {
      const changed = typeof input === 'string' ? new URL(input, request.url) : input
      const response = await run(input === undefined ? request : new Request(changed, init), at + 1)
      // The header fields of a file or a redirect are immutable.
      return response.status === 101 ? response : new Response(response.body, response)
    }
    const context = {
      request, env, next, functionPath, params,
      get data() { return data },
      set data(value) { data = value },
      waitUntil: promise => ctx.waitUntil(promise),
      passThroughOnException() { passesThrough = true },
    }
    return checked(await steps[at](context, ctx))
  }
  return run(request, 0).catch(error => {
    if (!passesThrough) throw error
    console.error(error)
    return env.ASSETS.fetch(request)
  })
}
export default {
  fetch: withProbe(named((request, env, ctx) => answer(request, env, ctx).catch(failed))),
}
`
}
