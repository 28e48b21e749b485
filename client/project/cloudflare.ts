// Turns a project for Cloudflare into a site: a Worker with its assets, the output of an adapter, or a Pages project.

import { existsSync, globSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { basename, join, relative, resolve } from 'node:path'
import { Fault, withoutFault } from '../../base/fault.ts'
import {
  type Built,
  type BundleOptions,
  bundleModules,
  bundleWorker,
} from '../../content/io/bundle-functions.ts'
import { functionsFolderOf, workerName } from '../../edge/sites/function-routes.ts'
import { routesFile } from '../../edge/sites/routes-file.ts'
import { exportsDefault, exportsPagesHandler } from '../gate/server-code.ts'
import { applyCloudflareRules } from './cloudflare-rules.ts'
import { hasNodeModules, runtimeFlags } from './compatibility-flags.ts'
import { firstExisting } from './config-files.ts'
import { openNextBuild } from './detect-framework.ts'
import { valuesOfGuard } from './guard-secrets.ts'
import { wranglerFiles } from './host-files.ts'
import { readExports } from './module-exports.ts'
import { withNodeModules } from './node-module-flags.ts'
import { addOpenNext, pagesPattern } from './open-next.ts'
import { findWrangler, runWrangler } from './run-wrangler.ts'
import { pathWithin, type SiteDraft } from './site-draft.ts'
import { type EntryOptions, entryOf } from './worker-entry.ts'
import { checkWrangler, functionOptionsOf, redirectFile, type Wrangler } from './wrangler-config.ts'
import { databaseOptionsOf } from './wrangler-databases.ts'
import { modulesOf } from './wrangler-modules.ts'

const uncalledHandlers = ['email', 'queue', 'tail', 'tailStream', 'trace', 'connect']
/** Edges load 500 modules, and two are generated. */
const modulesMax = 498
const workerFiles = [`${workerName}/index.js`, workerName]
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
  const handlers = texts.filter(([, text]) => exportsPagesHandler.test(text))
  // A module may also pass on the handlers of another one.
  const forwarding = texts.filter(([, text]) => handlers.length > 0 && /\bexport\s*\*\s*from/.test(text))
  return [...new Set([...handlers, ...forwarding].map(([path]) => path))]
}

/** Whether a folder has the Worker of a Pages project. A script for browsers may have the same name. */
export function hasPagesWorker(folder: string): boolean {
  const file = join(folder, firstExisting(folder, workerFiles) ?? '')
  return statSync(file).isFile() && exportsDefault.test(readFileSync(file, 'utf8'))
}

/** Faults: config/invalid, config/unreadable, tool/missing. */
export async function addCloudflare(
  draft: SiteDraft,
  config: Wrangler | undefined,
  runsTools = false,
): Promise<void> {
  if (config !== undefined) checkWrangler(draft, config)
  for (const path of [...wranglerFiles, redirectFile, config?.file ?? []].flat()) draft.omit(path)
  await draft.omitByFile('.assetsignore')
  const worker = draft.folder && firstExisting(draft.folder, workerFiles)
  const functions = pagesFunctionsOf(draft.root)
  if (config !== undefined || functions.length > 0 || (worker && hasPagesWorker(draft.folder!)))
    applyCloudflareRules(draft)
  if (config?.main !== undefined) return addWorker(draft, config, runsTools)
  if (config?.assets?.not_found_handling === 'single-page-application') draft.addFallback()
  if (worker) {
    const main = join(draft.folder!, worker)
    const code = await bundleWorker(draft.root, entryOf(main, config), bundleOptionsOf(config))
    draft.omitted.push(`/${workerName}`, `/${workerName}.map`, '/nitro.json')
    if (pagesFunctionsOf(draft.root).length > 0) draft.omit('functions')
    // Without _routes.json, which frameworks write, Pages sends every request to the worker.
    const isFirst = !draft.has(routesFile)
    const options = await optionsWithSecrets(draft, config, code, isFirst ? [main] : [])
    draft.setFunctions(options, code, isFirst ? everything : undefined)
    draft.mayGuardPages = true
    return
  }
  if (functions.length > 0) {
    const folder = functionsFolderOf(true)
    const entries = functions.map(path => [`${folder}/${path}`, join(draft.root, 'functions', path)] as const)
    const code = await bundleModules(draft.root, folder, new Map(entries), bundleOptionsOf(config))
    draft.omit('functions')
    if (draft.folder !== draft.root)
      draft.notes.push(`the functions come from ${join(draft.root, 'functions')}, outside the site's folder`)
    if (config === undefined && code.sources.some(namesBindingType))
      draft.notes.push(
        "the bindings of Cloudflare's dashboard are unknown here: declare them in wrangler.toml",
      )
    const guards = entries.map(([, file]) => file).filter(mayGuard)
    draft.setFunctions({ ...(await optionsWithSecrets(draft, config, code, guards)), pages: true }, code)
    draft.mayGuardPages = true
    if (config?.images !== undefined)
      draft.refuse(`${config.file}: "images"`, 'Publish the images already resized.')
  }
  const isPages = functions.length > 0 || config?.pages_build_output_dir !== undefined
  if (isPages && !draft.has('404.html')) draft.addFallback()
}

async function addWorker(draft: SiteDraft, config: Wrangler, runsTools: boolean): Promise<void> {
  const main = resolve(config.base, config.main!)
  if (!existsSync(main))
    throw new Fault('config/invalid', `${config.file}: "main" names ${config.main}, which does not exist`, {
      hint: main.includes('.open-next')
        ? `Build the project with \`${openNextBuild}\`: \`inxt init --force\` chooses this command.`
        : 'Build the project first, or correct the path.',
    })
  const { images, assets } = config
  if (images?.binding !== undefined)
    draft.notes.push(`${images.binding} returns images as they are: edges do not resize them`)
  const entry = { before: await addOpenNext(draft, config) }
  const program = runsTools ? findWrangler(draft.root) : undefined
  const code =
    (program && (await bundleByWrangler(draft, config, program, entry))) ||
    (await bundleWithoutWrangler(draft, config, main, entry))
  await checkHandlers(draft, main)
  draft.omit(main)
  draft.omitted.push(`/${workerName}`, `/${routesFile}`)
  const first = assets?.run_worker_first
  const coversFiles = (path: string): boolean => path.startsWith('/') && draft.has(path.split('*', 1)[0]!)
  const isGuard = Array.isArray(first) ? first.some(coversFiles) : first === true
  draft.mayGuardPages = Array.isArray(first) ? first.some(path => mayCoverPage(draft, path)) : first === true
  const options = await optionsWithSecrets(draft, config, code, isGuard ? [main] : [])
  const own = entry.before === undefined ? [] : [pagesPattern]
  if (!first && own.length > 0)
    return draft.setFunctions({ ...options, answersRest: true }, code, { include: own })
  if (!Array.isArray(first)) return draft.setFunctions(options, code, first ? everything : undefined)
  const exclude = first.filter(path => path.startsWith('!')).map(path => path.slice(1))
  const isApplication = assets?.not_found_handling === 'single-page-application'
  if (isApplication) draft.addFallback()
  const include = [...first.filter(path => !path.startsWith('!')), ...own]
  if (own.length > 0 && exclude.some(path => pagesPattern.startsWith(path.split('*', 1)[0]!)))
    throw new Fault('config/invalid', `${config.file}: "run_worker_first" must not exclude ${pagesPattern}`)
  draft.setFunctions({ ...options, answersRest: !isApplication }, code, { include, exclude })
}

/** `pattern` is an entry of `run_worker_first`. Only its first segment is compared. */
function mayCoverPage(draft: SiteDraft, pattern: string): boolean {
  if (pattern.startsWith('!')) return false
  const [, name = ''] = pattern.split('/')
  return name.includes('*') || draft.has(name) || draft.has(`${name}.html`)
}

/** Returns undefined if the upload has more modules than edges load. The other bundler joins them. */
async function bundleByWrangler(
  draft: SiteDraft,
  config: Wrangler,
  program: string,
  entry: EntryOptions,
): Promise<Built | undefined> {
  const upload = await runWrangler(program, draft.root, config)
  // A later Wrangler may read the configuration differently. Skip what is already refused.
  const known = new Set([...bindingsOf(config), ...Object.keys(config.vars ?? {}), 'KV'])
  const others = upload.bindings.filter(
    ({ name, type, part }) => !(known.has(name) || part || type === 'inherit'),
  )
  for (const { name, type } of draft.unsupported.length === 0 ? others : [])
    draft.refuse(`the binding ${name} (${type})`, `Remove it from ${config.file}.`)
  if (upload.parts.size > modulesMax) return undefined
  const code = modulesOf(draft, config, upload, entry)
  return { ...code, sources: [...new Set([...code.sources, ...(await importsAmongAssets(draft, config))])] }
}

/** Wrangler's source maps lack each module that leaves no code of its own, such as one with only constants. */
async function importsAmongAssets(draft: SiteDraft, config: Wrangler): Promise<readonly string[]> {
  const main = realpathSync(resolve(config.base, config.main!))
  if (draft.folder === undefined || pathWithin(draft.folder, main) === undefined) return []
  const entry = { prelude: '', main: `import ${JSON.stringify(main)}` }
  const built = await bundleWorker(draft.root, entry, bundleOptionsOf(config)).catch(withoutFault)
  if (built === undefined)
    draft.lostProtections.push({
      name: 'imports',
      what: 'The Worker is among the assets, and the files that it imports could not be found to leave them out',
      advice: 'List them in .assetsignore, or move the assets to a folder of their own.',
    })
  return built?.sources ?? []
}

async function bundleWithoutWrangler(
  draft: SiteDraft,
  config: Wrangler,
  main: string,
  entry: EntryOptions,
): Promise<Built> {
  if (config.find_additional_modules && !config.no_bundle)
    draft.refuse(`${config.file}: "find_additional_modules"`, 'Install Wrangler: npm install -D wrangler')
  const isListener =
    !/\bexport\s+default\b|\bas default\b|\bexports\b/.test(readFileSync(main, 'utf8')) &&
    !(await readExports(main, relative(draft.root, main))).names.has('default')
  return bundleWorker(draft.root, entryOf(main, config, { ...entry, isListener }), bundleOptionsOf(config))
}

async function checkHandlers(draft: SiteDraft, main: string): Promise<void> {
  const text = /\.[cm]?[jt]sx?$/.test(main) ? readFileSync(main, 'utf8') : ''
  if (!uncalledHandlers.some(name => text.includes(name))) return
  // The bundler has accepted the module, so an error here only means that its syntax is newer.
  const exports = await readExports(main, main).catch(withoutFault)
  for (const name of uncalledHandlers.filter(one => exports?.defaultMembers.includes(one)))
    if (name === 'email')
      draft.refuse(
        'the handler "email"',
        'Edges receive no mail: have a mail service post it to the fetch handler.',
      )
    else draft.notes.push(`the handler "${name}" is never called: edges call only fetch and scheduled`)
}

function bindingsOf(config: Wrangler | undefined): (string | undefined)[] {
  const { kv_namespaces, d1_databases, r2_buckets, services, hyperdrive } = config ?? {}
  const single = [config?.assets, config?.images, config?.version_metadata]
  return [kv_namespaces, d1_databases, r2_buckets, services, hyperdrive, single]
    .flat()
    .map(one => one?.binding)
}

const namesBindingType = (file: string): boolean =>
  file.endsWith('.ts') &&
  existsSync(file) &&
  /\b(KVNamespace|R2Bucket|D1Database)\b/.test(readFileSync(file, 'utf8'))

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
  { importsOf, builtIns }: Built,
  guards: readonly string[],
): Promise<object> {
  const options = {
    ...functionOptionsOf(config),
    ...databaseOptionsOf(draft.root, config),
    compatibilityFlags: withNodeModules(runtimeFlags(config), builtIns),
  }
  if (options.secrets !== undefined) return options
  const read = await Promise.all(guards.map(file => valuesOfGuard(importsOf(realpathSync(file)))))
  const { env = {}, previewEnv = env } = options
  const bindings = new Set(bindingsOf(config))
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

const loaders: Readonly<Record<string, 'text' | 'binary' | undefined>> = { Text: 'text', Data: 'binary' }

function bundleOptionsOf(config: Wrangler | undefined): BundleOptions {
  if (config === undefined) return {}
  const { define, alias, tsconfig, jsx_factory: jsxFactory, jsx_fragment: jsxFragment, rules = [] } = config
  const endings = rules.flatMap(({ type, globs }) =>
    globs.flatMap(glob => {
      const ending = /\.\w+$/.exec(glob)?.[0]
      const loader = loaders[type]
      return ending && loader ? [[ending, loader] as const] : []
    }),
  )
  return {
    loader: Object.fromEntries(endings),
    prefersPackages: !hasNodeModules(config),
    ...(define && { define }),
    ...(alias && { alias }),
    ...(tsconfig && { tsconfig: resolve(config.base, tsconfig) }),
    ...(jsxFactory && { jsxFactory }),
    ...(jsxFragment && { jsxFragment }),
  }
}
