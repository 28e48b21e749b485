// Turns a project for Cloudflare into a site: a Worker with its assets, the output of an adapter, or a Pages project.

import { existsSync, globSync, readFileSync, realpathSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { Fault } from '../../base/fault.ts'
import {
  type Built,
  type BundleOptions,
  bundleModules,
  bundleWorker,
} from '../../content/io/bundle-functions.ts'
import { functionsFolderOf, workerName } from '../../edge/sites/function-routes.ts'
import { routesFile } from '../../edge/sites/routes-file.ts'
import { linkNamesOf } from '../../services/functions/link-options.ts'
import { firstExisting } from './config-files.ts'
import { valuesOfGuard } from './guard-secrets.ts'
import type { SiteDraft } from './site-draft.ts'
import {
  checkWrangler,
  functionOptionsOf,
  redirectFile,
  type Wrangler,
  wranglerFiles,
} from './wrangler-config.ts'
import { databaseOptionsOf } from './wrangler-databases.ts'

const exportsHandler =
  /\bexport\s+(?:async\s+)?(?:const|let|var|function)\s+onRequest|\bexport\s*\{[^}]*\bonRequest/
const everything = { include: ['/*'] }

/** Returns the paths of the modules in `functions/` that export handlers of Cloudflare Pages, within that folder. */
export function pagesFunctionsOf(root: string): string[] {
  const folder = join(root, 'functions')
  if (!existsSync(folder)) return []
  const modules = globSync('**/*.{js,mjs,jsx,ts,mts,tsx}', {
    cwd: folder,
    exclude: ['**/node_modules', '**/*.d.ts'],
  })
  const texts = modules.map(
    path => [path.replaceAll('\\', '/'), readFileSync(join(folder, path), 'utf8')] as const,
  )
  const handlers = texts.filter(([, text]) => exportsHandler.test(text))
  // A module may also pass on the handlers of another one.
  const forwarding = texts.filter(([, text]) => handlers.length > 0 && /\bexport\s*\*\s*from/.test(text))
  return [...new Set([...handlers, ...forwarding].map(([path]) => path))]
}

/** Faults: config/invalid, config/unreadable, tool/missing. */
export async function addCloudflare(draft: SiteDraft, config: Wrangler | undefined): Promise<void> {
  if (config !== undefined) checkWrangler(draft, config)
  for (const path of [...wranglerFiles, redirectFile, config?.file ?? []].flat()) draft.omit(path)
  await draft.omitByFile('.assetsignore')
  if (config?.main !== undefined) return addWorker(draft, config, resolve(config.base, config.main))
  if (config?.assets?.not_found_handling === 'single-page-application') draft.addFallback()
  const worker = draft.folder && firstExisting(draft.folder, [`${workerName}/index.js`, workerName])
  if (worker) {
    const main = join(draft.folder!, worker)
    const code = await bundleWorker(draft.root, entryOf(main, config), bundleOptionsOf(config))
    draft.omitted.push(`/${workerName}`, `/${workerName}.map`, '/nitro.json')
    // Without _routes.json, which frameworks write, Pages sends every request to the worker.
    const isFirst = !draft.has(routesFile)
    const options = await optionsWithSecrets(draft, config, code, isFirst ? [main] : [])
    draft.setFunctions(options, code, isFirst ? everything : undefined)
    return
  }
  const functions = pagesFunctionsOf(draft.root)
  if (functions.length > 0) {
    const folder = functionsFolderOf(true)
    const entries = functions.map(path => [`${folder}/${path}`, join(draft.root, 'functions', path)] as const)
    const code = await bundleModules(draft.root, folder, new Map(entries), bundleOptionsOf(config))
    draft.omit('functions')
    const guards = entries.map(([, file]) => file).filter(mayGuard)
    draft.setFunctions({ ...(await optionsWithSecrets(draft, config, code, guards)), pages: true }, code)
    if (config?.images !== undefined)
      draft.refuse(`${config.file}: "images"`, 'Publish the images in their sizes.')
  }
  const isPages = functions.length > 0 || config?.pages_build_output_dir !== undefined
  if (isPages && !draft.has('404.html')) draft.addFallback()
}

async function addWorker(draft: SiteDraft, config: Wrangler, main: string): Promise<void> {
  if (!existsSync(main))
    throw new Fault('config/invalid', `${config.file}: "main" names ${config.main}, which does not exist`, {
      hint: 'Build the project first, or correct the path.',
    })
  const { images, assets } = config
  if (images !== undefined)
    draft.notes.push(`${images.binding} returns images as they are: edges do not resize them`)
  const code = await bundleWorker(draft.root, entryOf(main, config), bundleOptionsOf(config))
  draft.omit(main)
  draft.omitted.push(`/${workerName}`, `/${routesFile}`)
  const first = assets?.run_worker_first
  const coversFiles = (path: string): boolean => path.startsWith('/') && draft.has(path.split('*', 1)[0]!)
  const isGuard = Array.isArray(first) ? first.some(coversFiles) : first === true
  const options = await optionsWithSecrets(draft, config, code, isGuard ? [main] : [])
  if (!Array.isArray(first)) return draft.setFunctions(options, code, first ? everything : undefined)
  const exclude = first.filter(path => path.startsWith('!')).map(path => path.slice(1))
  const isApplication = assets?.not_found_handling === 'single-page-application'
  if (isApplication) draft.addFallback()
  const include = first.filter(path => !path.startsWith('!'))
  draft.setFunctions({ ...options, answersRest: !isApplication }, code, { include, exclude })
}

/** A function for all paths of a folder acts as middleware if it passes requests on. */
function mayGuard(file: string): boolean {
  const name = basename(file)
  return (
    name.startsWith('_middleware.') ||
    (name.startsWith('[[') && /\bnext\(|\bASSETS\b/.test(readFileSync(file, 'utf8')))
  )
}

/** `guards` are the modules that run before files. They wait for their values, unless the author lists secrets. */
async function optionsWithSecrets(
  draft: SiteDraft,
  config: Wrangler | undefined,
  { importsOf }: Built,
  guards: readonly string[],
): Promise<object> {
  const options = { ...functionOptionsOf(config), ...databaseOptionsOf(draft.root, config) }
  if (options.secrets !== undefined) return options
  const read = await Promise.all(guards.map(file => valuesOfGuard(importsOf(realpathSync(file)))))
  const { env = {}, previewEnv = env, kv = [] } = options
  const bindings = new Set([
    ...kv,
    ...Object.keys(options.databases ?? {}),
    ...linkNamesOf(options),
    config?.assets?.binding,
    config?.images?.binding,
    config?.version_metadata?.binding,
  ])
  const isSet = (name: string): boolean => bindings.has(name) || (name in env && name in previewEnv)
  const secrets = [...new Set(read.flat())].filter(name => !isSet(name))
  if (secrets.length === 0) return options
  draft.notes.push(
    `a guard reads ${secrets.join(', ')}, so the functions fail until each has a value: ` +
      `inxt secret set ${secrets[0]}, and --preview for previews. ` +
      'If one is optional, list the others as secrets.required in wrangler.toml',
  )
  return { ...options, secrets }
}

/** Returns a program that adds the bindings that edges lack to `env`, and then runs the module `main`. */
function entryOf(main: string, config: Wrangler | undefined): { prelude: string; main: string } {
  const { assets, images, version_metadata: metadata } = config ?? {}
  const isApplication = assets?.not_found_handling === 'single-page-application'
  const binding = (name: string | undefined, value: string): string =>
    name === undefined ? '' : `env[${JSON.stringify(name)}] = ${value}\n`
  const prelude = `import { env } from 'cloudflare:workers'
const files = env.ASSETS
const withFallback = async (input, init) => {
  const request = new Request(input, init)
  const response = await files.fetch(request)
  return response.status === 404 ? files.fetch(new URL('/', request.url), request) : response
}
${isApplication ? 'env.ASSETS = { fetch: withFallback }' : ''}
const unchanged = image => ({
  transform: () => unchanged(image),
  output: async () => ({ image: () => image, response: () => new Response(image) }),
})
${binding(assets?.binding, 'env.ASSETS')}${binding(images?.binding, '{ input: unchanged }')}\
${binding(metadata?.binding, "{ id: '', tag: '', timestamp: '' }")}`
  const path = JSON.stringify(main)
  if (!isApplication || assets?.run_worker_first) return { prelude, main: `export { default } from ${path}` }
  return {
    prelude,
    main: `import worker from ${path}
const handlers = (env, ctx) => (typeof worker === 'function' ? new worker(ctx, env) : worker)
export default {
  fetch: (request, env, ctx) =>
    request.method === 'GET' && request.headers.get('sec-fetch-mode') === 'navigate'
      ? env.ASSETS.fetch(request)
      : handlers(env, ctx).fetch(request, env, ctx),
  scheduled: (controller, env, ctx) => handlers(env, ctx).scheduled(controller, env, ctx),
}`,
  }
}

const loaders: Readonly<Record<string, 'text' | 'binary' | undefined>> = { Text: 'text', Data: 'binary' }

function bundleOptionsOf(config: Wrangler | undefined): BundleOptions {
  if (config === undefined) return {}
  const { define, alias, tsconfig, jsx_factory: jsxFactory, jsx_fragment: jsxFragment, rules = [] } = config
  const endings = rules.flatMap(({ type, globs }) =>
    globs.flatMap(glob => {
      const [ending, loader] = [/\.\w+$/.exec(glob)?.[0], loaders[type]]
      return ending && loader ? [[ending, loader] as const] : []
    }),
  )
  return {
    loader: Object.fromEntries(endings),
    ...(define && { define }),
    ...(alias && { alias }),
    ...(tsconfig && { tsconfig: resolve(config.base, tsconfig) }),
    ...(jsxFactory && { jsxFactory }),
    ...(jsxFragment && { jsxFragment }),
  }
}
