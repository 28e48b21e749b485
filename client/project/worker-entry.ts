// The code that runs around a Worker: it adds the bindings that edges lack, and does what Cloudflare does before it.

import { navigationPrefersAssets } from './compatibility-flags.ts'
import { isRestricted, refusalOfVisitors } from './worker-routes.ts'
import { type Wrangler, withSundayAsZero } from './wrangler-config.ts'

export interface EntryOptions {
  /** Whether the Worker calls `addEventListener` and reads its bindings from globals. */
  readonly isListener?: boolean
  /** Global variables, each set to a module's default export. */
  readonly globals?: readonly (readonly [name: string, module: string])[]
  /** Code defining `before(request, env)`, which may respond instead of the Worker. */
  readonly before?: string | undefined
}

const listeners = `Object.assign(globalThis, env)
const listeners = { fetch: [], scheduled: [] }
const addOther = globalThis.addEventListener.bind(globalThis)
globalThis.addEventListener = (type, listener, ...rest) =>
  Object.hasOwn(listeners, type) ? void listeners[type].push(listener) : addOther(type, listener, ...rest)
const call = (listener, event) => (listener.handleEvent ? listener.handleEvent(event) : listener(event))
globalThis[Symbol.for('inxt.listeners')] = {
  fetch(request, env, ctx) {
    let response
    const event = {
      type: 'fetch',
      request,
      respondWith: value => void (response = value),
      waitUntil: promise => ctx.waitUntil(promise),
      passThroughOnException() {},
    }
    for (const listener of listeners.fetch) if (response === undefined) call(listener, event)
    if (response === undefined) throw new TypeError('the Worker has no default export, and no listener responded')
    return response
  },
  async scheduled(controller) {
    const waiting = []
    const event = { ...controller, waitUntil: promise => void waiting.push(promise) }
    await Promise.all(listeners.scheduled.map(listener => call(listener, event)))
    await Promise.all(waiting)
  },
}`

/** The result has the format of the original, whichever one was requested. */
const unchangedImages = `const signatures = {
  png: /^.PNG/, jpeg: /^\\xff\\xd8/, gif: /^GIF/, webp: /^.{8}WEBP/s, avif: /^.{4}ftypavi/s,
}
const unchanged = image => ({
  transform: () => unchanged(image),
  async output() {
    const bytes = new Uint8Array(await new Response(image).arrayBuffer())
    const start = String.fromCharCode(...bytes.subarray(0, 12))
    const format = Object.keys(signatures).find(name => signatures[name].test(start))
    const type = format === undefined ? 'application/octet-stream' : 'image/' + format
    const response = () => new Response(bytes, { headers: { 'content-type': type } })
    return { response, image: () => response().body, contentType: () => type }
  },
})`

const navigation = `const before = (request, env) =>
  request.method === 'GET' && request.headers.get('sec-fetch-mode') === 'navigate' && env.ASSETS.fetch(request)`

/** `prelude` must run before the imports of `main`, which runs the module `specifier`. */
export function entryOf(
  specifier: string,
  config: Wrangler | undefined,
  options: EntryOptions = {},
): { prelude: string; main: string } {
  const { assets, images, version_metadata: metadata, services = [] } = config ?? {}
  const isApplication = assets?.not_found_handling === 'single-page-application'
  const hasFallback = isApplication || assets?.not_found_handling === '404-page'
  const {
    isListener,
    globals = [],
    before = isRestricted(config)
      ? refusalOfVisitors(config)
      : hasFallback && !assets?.run_worker_first && navigationPrefersAssets(config!) && navigation,
  } = options
  const binding = (name: string | undefined, value: string): string =>
    name === undefined ? '' : `env[${JSON.stringify(name)}] = ${value}\n`
  const imported = globals.map(
    ([name, module], i) => `import file${i} from ${JSON.stringify(module)}\n${binding(name, `file${i}`)}`,
  )
  const prelude = `import { env } from 'cloudflare:workers'
const files = env.ASSETS
const withFallback = async (input, init) => {
  const request = new Request(input, init)
  const response = await files.fetch(request)
  return response.status === 404 ? files.fetch(new URL('/', request.url), request) : response
}
${isApplication ? 'env.ASSETS = { fetch: withFallback }' : ''}
${images?.binding === undefined ? '' : unchangedImages}
${binding(assets?.binding, 'env.ASSETS')}${binding(images?.binding, '{ input: unchanged }')}\
${binding(metadata?.binding, "{ id: '', tag: '', timestamp: '' }")}${imported.join('')}${isListener ? listeners : ''}`
  const path = JSON.stringify(specifier)
  const worker = isListener
    ? `import ${path}\nconst worker = globalThis[Symbol.for('inxt.listeners')]`
    : `import worker from ${path}`
  // The runtime does not start if a module exports values that are not handlers.
  const named = services.some(({ entrypoint }) => entrypoint !== undefined) ? `export * from ${path}\n` : ''
  // Handlers compare `controller.cron` with the text of the configuration.
  const crons = (config?.triggers?.crons ?? []).map(cron => [withSundayAsZero(cron), cron])
  if (!before && crons.every(([ours, written]) => ours === written))
    return { prelude, main: `${named}${worker}\nexport default worker` }
  return {
    prelude,
    main: `${named}${worker}
${before || 'const before = () => {}'}
const crons = new Map(${JSON.stringify(crons)})
const handlers = (env, ctx) => (typeof worker === 'function' ? new worker(ctx, env) : worker)
export default {
  fetch: async (request, env, ctx) => (await before(request, env)) || handlers(env, ctx).fetch(request, env, ctx),
  scheduled: (controller, env, ctx) =>
    handlers(env, ctx).scheduled({ ...controller, cron: crons.get(controller.cron) ?? controller.cron }, env, ctx),
}`,
  }
}
