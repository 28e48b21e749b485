// The configuration of a project for Cloudflare: that of its author, or the one that a build has generated from it.

import { existsSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import * as v from 'valibot'
import { type Infer, recordOf } from '../../base/schema.ts'
import { firstExisting, isEmpty, readConfig } from './config-files.ts'
import type { SiteDraft } from './site-draft.ts'
import { databaseSchemas } from './wrangler-databases.ts'
import { checkLinks, linkOptionsOf, linkSchemas } from './wrangler-links.ts'

/** The order is that of Wrangler. */
export const wranglerFiles = ['wrangler.json', 'wrangler.jsonc', 'wrangler.toml']
export const redirectFile = '.wrangler/deploy/config.json'

const texts = v.optional(v.array(v.string()))
const textsByName = v.optional(recordOf(v.string(), v.string()))
const environment = {
  vars: v.optional(recordOf(v.string(), v.unknown())),
  kv_namespaces: v.optional(v.array(v.object({ binding: v.string() }))),
  compatibility_date: v.optional(v.string('must be a date in quotes')),
  compatibility_flags: texts,
  ...linkSchemas,
  ...databaseSchemas,
}
const schema = v.looseObject({
  ...environment,
  name: v.optional(v.string()),
  main: v.optional(v.string()),
  pages_build_output_dir: v.optional(v.string()),
  assets: v.optional(
    v.object({
      directory: v.optional(v.string()),
      binding: v.optional(v.string()),
      html_handling: v.optional(v.string()),
      not_found_handling: v.optional(v.string()),
      run_worker_first: v.optional(v.union([v.boolean(), v.array(v.string())])),
    }),
  ),
  build: v.optional(v.object({ command: v.optional(v.string()) })),
  triggers: v.optional(v.object({ crons: texts })),
  secrets: v.optional(v.object({ required: texts })),
  images: v.optional(v.object({ binding: v.string() })),
  version_metadata: v.optional(v.object({ binding: v.string() })),
  rules: v.optional(v.array(v.object({ type: v.string(), globs: v.array(v.string()) }))),
  define: textsByName,
  alias: textsByName,
  tsconfig: v.optional(v.string()),
  jsx_factory: v.optional(v.string()),
  jsx_fragment: v.optional(v.string()),
  previews: v.optional(v.object({ vars: environment.vars })),
  env: v.optional(v.record(v.string(), v.looseObject(environment))),
})

export type Wrangler = Infer<typeof schema> & {
  /** The path is relative to the project. */
  readonly file: string
  /** Paths in the file are relative to this folder. */
  readonly base: string
}

/** These keys concern the account, Wrangler's own commands, or what Cloudflare measures. */
const withoutEffect = new Set(
  `$schema account_id workers_dev preview_urls observability logpush placement limits dev minify no_bundle keep_vars
  keep_names upload_source_maps send_metrics find_additional_modules preserve_file_names base_dir python_modules
  usage_model compliance_region migrations route routes topLevelName configPath userConfigPath definedEnvironments
  targetEnvironment legacy_env cache`.split(/\s+/),
)

const useStore = 'Keep the data in a D1 database or in a KV namespace.'
const products: Readonly<Record<string, readonly [name: string, advice: string]>> = {
  durable_objects: ['Durable Objects', useStore],
  queues: ['Queues', 'Do the work in ctx.waitUntil() or in a scheduled handler.'],
  site: ['Workers Sites', 'Name the folder in "assets" instead.'],
}

/** Returns undefined if the project has none. Faults: config/invalid, config/unreadable. */
export async function readWrangler(root: string, { isBuilt = true } = {}): Promise<Wrangler | undefined> {
  const file = (isBuilt ? await generatedFile(root) : undefined) ?? firstExisting(root, wranglerFiles)
  if (file === undefined) return undefined
  const config = await readConfig(root, file, schema)
  // Pages applies these sections by itself. A Worker uses one only if its command line says so.
  const production = config.pages_build_output_dir === undefined ? undefined : config.env?.['production']
  const own = isEmpty(config.previews?.vars) ? undefined : config.previews?.vars
  // Previews must not get the values of production.
  const previews = { vars: own ?? (production?.vars && (config.vars ?? {})) }
  return { ...config, ...production, previews, file, base: dirname(join(root, file)) } as Wrangler
}

async function generatedFile(root: string): Promise<string | undefined> {
  if (!existsSync(join(root, redirectFile))) return undefined
  const { configPath } = await readConfig(root, redirectFile, v.object({ configPath: v.string() }))
  const path = resolve(root, dirname(redirectFile), configPath)
  return existsSync(path) ? relative(root, path) : undefined
}

/** Returns the folder of the static files. */
export function assetsFolderOf({
  base,
  assets,
  pages_build_output_dir: pages,
}: Wrangler): string | undefined {
  const folder = pages ?? assets?.directory
  return folder === undefined ? undefined : resolve(base, folder)
}

/** Every key that is neither applied nor known to be harmless is refused, so a new kind of binding is too. */
export function checkWrangler(draft: SiteDraft, config: Wrangler): void {
  const { file, base: _, ...keys } = config
  for (const [key, value] of Object.entries(keys)) {
    if (Object.hasOwn(schema.entries, key) || withoutEffect.has(key) || isEmpty(value)) continue
    const [name, advice] = products[key] ?? [undefined, 'Remove the key, or reach the service by fetch().']
    const bindings = [...JSON.stringify(value).matchAll(/"(?:binding|name)":"(\w+)"/g)].map(
      ([, name]) => name,
    )
    const details = [name, ...bindings].filter(Boolean).join(': ')
    draft.refuse(`${file}: "${key}"${details === '' ? '' : ` (${details})`}`, advice)
  }
  if (!isEmpty([config['route'], config['routes']]))
    draft.notes.push(`${file}: routes have no effect; \`inxt domain\` serves the site under your domain`)
  const unused = Object.keys(config.env ?? {}).filter(
    name => name !== 'preview' && (name !== 'production' || config.pages_build_output_dir === undefined),
  )
  if (unused.length > 0)
    draft.notes.push(`${file}: the top-level settings apply, not those of ${unused.join(', ')}`)
  const handling = config.assets?.html_handling
  if (handling !== undefined && handling !== 'auto-trailing-slash')
    draft.notes.push(`${file}: "html_handling" has no effect; /about shows about.html or about/index.html`)
  checkLinks(draft, config)
  const stores = [config.kv_namespaces ?? [], config.d1_databases ?? []].flat().map(({ binding }) => binding)
  if (stores.length > 0)
    draft.notes.push(`${stores.join(', ')}: values are stored here, and not copied from Cloudflare`)
}

/** Returns the content of `_functions.json`. */
export function functionOptionsOf(config: Wrangler | undefined) {
  return {
    compatibilityDate: config?.compatibility_date,
    compatibilityFlags: config?.compatibility_flags,
    crons: config?.triggers?.crons?.map(withSundayAsZero),
    env: config?.vars,
    previewEnv: config?.env?.['preview']?.vars ?? config?.previews?.vars,
    // Every function has the store KV already.
    kv: config?.kv_namespaces?.map(({ binding }) => binding).filter(name => name !== 'KV'),
    secrets: config?.secrets?.required,
    ...linkOptionsOf(config ?? {}),
  }
}

/** Cloudflare counts weekdays from 1 for Sunday. A number after "/" or "#" is no weekday. */
export function withSundayAsZero(cron: string): string {
  return cron.trim().replace(/\S+$/, days => days.replace(/(?<![/#\d])[1-7]/g, day => `${Number(day) - 1}`))
}
