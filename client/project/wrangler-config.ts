// The configuration of a project for Cloudflare: that of its author, or the one that a build has generated from it.

import { existsSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { type Infer, parse, recordOf } from '../../base/schema.ts'
import { placementSchema } from '../../edge/sites/function-routes.ts'
import { flagNotes } from './compatibility-flags.ts'
import { firstExisting, isEmpty, readConfig } from './config-files.ts'
import { cloudflareScript, wranglerFiles } from './host-files.ts'
import type { SiteDraft } from './site-draft.ts'
import { isRestricted, publicPathsOf, routeSchemas } from './worker-routes.ts'
import { databaseSchemas } from './wrangler-databases.ts'
import { checkKeys } from './wrangler-keys.ts'
import { checkLinks, linkOptionsOf, linkSchemas } from './wrangler-links.ts'

export const redirectFile = '.wrangler/deploy/config.json'

const texts = v.optional(v.array(v.string()))
const textsByName = v.optional(recordOf(v.string(), v.string()))
const environment = {
  vars: v.optional(recordOf(v.string(), v.unknown())),
  kv_namespaces: v.optional(v.array(v.object({ binding: v.string(), id: v.optional(v.unknown()) }))),
  compatibility_date: v.optional(
    v.pipe(v.string('must be a date in quotes'), v.isoDate('must be a date such as 2026-12-01')),
  ),
  compatibility_flags: texts,
  ...linkSchemas,
  ...databaseSchemas,
}
const schema = v.looseObject({
  ...environment,
  name: v.optional(v.string()),
  main: v.optional(v.string()),
  ...routeSchemas,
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
  build: v.optional(v.object({ command: v.optional(v.string()), cwd: v.optional(v.string()) })),
  triggers: v.optional(v.object({ crons: texts })),
  secrets: v.optional(v.object({ required: texts })),
  images: v.optional(v.object({ binding: v.optional(v.string()) })),
  version_metadata: v.optional(v.object({ binding: v.string() })),
  rules: v.optional(v.array(v.object({ type: v.string(), globs: v.array(v.string()) }))),
  no_bundle: v.optional(v.boolean()),
  find_additional_modules: v.optional(v.boolean()),
  base_dir: v.optional(v.string()),
  define: textsByName,
  alias: textsByName,
  tsconfig: v.optional(v.string()),
  jsx_factory: v.optional(v.string()),
  jsx_fragment: v.optional(v.string()),
  previews: v.optional(v.object({ vars: environment.vars })),
  env: v.optional(v.record(v.string(), v.looseObject(environment))),
})

export type Wrangler = Infer<typeof schema> & {
  /** Relative to the project. */
  readonly file: string
  /** Paths in the file are relative to this folder. */
  readonly base: string
  /** Section of `env` that applies. */
  readonly section: string | undefined
  /** Set if a build has generated the file for a Worker: its environment, or '' for the top-level settings. */
  readonly builtFor: string | undefined
  /** Applicable keys as written, including those that the schema drops. */
  readonly written: object
}

/** Top-level keys that an environment inherits. Variables and bindings are not inherited. */
const inherited = new Set(
  `$schema account_id compatibility_date compatibility_flags main find_additional_modules preserve_file_names base_dir
  workers_dev preview_urls route routes tsconfig jsx_factory jsx_fragment migrations exports triggers limits rules build
  no_bundle minify keep_names logfwdr logpush upload_source_maps placement assets observability access cache previews
  compliance_region site alias wasm_modules text_blobs data_blobs addresses env`.split(/\s+/),
)
const knownPlacement = v.looseObject({ mode: v.optional(v.picklist(['off', 'smart', 'targeted'])) })
const sections = v.looseObject({
  vars: environment.vars,
  env: v.optional(v.record(v.string(), v.looseObject({}))),
  targetEnvironment: v.optional(v.string()),
})

/** Returns undefined if the project has none. Faults: config/invalid, config/unreadable, input/invalid. */
export async function readWrangler(
  root: string,
  { isBuilt = true, env }: { readonly isBuilt?: boolean; readonly env?: string | undefined } = {},
): Promise<Wrangler | undefined> {
  const generated = isBuilt ? await generatedFile(root) : undefined
  const file = generated ?? firstExisting(root, [...wranglerFiles, cloudflareScript])
  if (file === undefined) return undefined
  if (file === cloudflareScript)
    return { file, base: root, section: undefined, builtFor: undefined, written: {} }
  const top = await readConfig(root, file, sections)
  const isPages = top['pages_build_output_dir'] !== undefined
  const section = generated === undefined ? env : undefined
  const names = [...Object.keys(top.env ?? {}), ...(isPages ? ['production', 'preview'] : [])]
  if (section !== undefined && !names.includes(section))
    throw new Fault('input/invalid', `${file} has no environment ${section}`, {
      hint:
        names.length === 0
          ? 'Leave out --env, and unset CLOUDFLARE_ENV.'
          : `It has ${[...new Set(names)].join(', ')}.`,
    })
  // Pages applies its section by itself. A Worker uses one only if its command line says so.
  const chosen = isPages ? (env ?? 'production') : section
  const own = chosen === undefined ? undefined : top.env?.[chosen]
  const base = own === undefined || isPages ? top : inheritedBy(chosen!, top)
  const written = { ...base, ...own }
  const config = parse(schema, written, 'config/invalid', file)
  const named = isEmpty(config.previews?.vars) ? undefined : config.previews?.vars
  const usual = config.env?.['preview']?.vars ?? named
  // Previews must not get the values of production. Those of another environment are chosen on purpose.
  const isBuiltForProduction = generated !== undefined && !isPages && top.targetEnvironment === 'production'
  const vars = isBuiltForProduction
    ? (named ?? (await readWrangler(root, { isBuilt: false, env: 'production' }))?.previews?.vars)
    : chosen === 'production'
      ? (usual ?? (own?.['vars'] ? (top.vars ?? {}) : undefined))
      : chosen
        ? named
        : usual
  return {
    ...config,
    previews: { vars },
    file,
    base: dirname(join(root, file)),
    section,
    builtFor: generated === undefined || isPages ? undefined : (top.targetEnvironment ?? ''),
    written,
  } as Wrangler
}

function inheritedBy(section: string, top: Record<string, unknown>): object {
  const name = typeof top['name'] === 'string' ? `${top['name']}-${section}` : undefined
  return { ...Object.fromEntries(Object.entries(top).filter(([key]) => inherited.has(key))), name }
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

/** Checks the configuration without needing packages or a build. */
export function checkWrangler(draft: SiteDraft, config: Wrangler): void {
  const { file, section } = config
  if (file === cloudflareScript) draft.refuse(file, 'Write its settings to wrangler.jsonc.', file)
  checkKeys(draft, file, config.written)
  const paths = publicPathsOf(config)
  if (isRestricted(config))
    draft.notes.push(
      `${file}: as at Cloudflare, this Worker answers only ${['service bindings', ...paths!].join(', ')}. ` +
        'To open it to all visitors, set "workers_dev" to true',
    )
  else if (paths !== undefined)
    draft.lostProtections.push({
      name: 'workers_dev',
      what: `Edges serve all assets to everybody, but ${file} gives visitors ${paths.join(', ') || 'no route'}`,
      advice: 'If the site is public, set "workers_dev" to true.',
    })
  const unused = Object.keys(config.env ?? {}).filter(
    name => name !== 'preview' && (name !== 'production' || config.pages_build_output_dir === undefined),
  )
  if (section === undefined && unused.length > 0)
    draft.notes.push(`${file}: the top-level settings apply; --env chooses those of ${unused.join(', ')}`)
  const handling = config.assets?.html_handling
  if (handling === 'force-trailing-slash')
    draft.urlStyle = { trailingSlash: 'always', htmlExtension: 'never' }
  else if (handling === 'drop-trailing-slash')
    draft.urlStyle = { trailingSlash: 'never', htmlExtension: 'never' }
  else if (handling !== undefined && handling !== 'auto-trailing-slash')
    draft.notes.push(`${file}: "html_handling" has no effect; /about shows about.html or about/index.html`)
  if (!isEmpty(config['placement']) && !v.is(knownPlacement, config['placement']))
    draft.notes.push(`${file}: "placement" has no effect; its "mode" must be "smart", "targeted" or "off"`)
  draft.notes.push(...flagNotes(config).map(note => `${file}: ${note}`))
  for (const [id, same] of Map.groupBy(config.kv_namespaces ?? [], ({ id }) => id))
    if (id && same.length > 1)
      draft.refuse(
        `${file}: the same id for ${same.map(({ binding }) => binding).join(', ')}`,
        'Each binding has its own keys here, so use one name in the code.',
      )
  checkLinks(draft, config)
  const stores = [config.kv_namespaces ?? [], config.d1_databases ?? []].flat().map(({ binding }) => binding)
  if (stores.length > 0)
    draft.notes.push(`${stores.join(', ')}: values are stored here, and not copied from Cloudflare`)
}

/** Returns the content of `_functions.json`. */
export function functionOptionsOf(config: Wrangler | undefined) {
  const placement = config?.['placement']
  const isSmart = v.is(knownPlacement, placement) && placement.mode === 'smart'
  // These name a server elsewhere, which may be far from the home edge.
  const isPlaced = isSmart && !['region', 'host', 'hostname'].some(key => key in placement)
  return {
    ...(isPlaced && { $schema: placementSchema }),
    compatibilityDate: config?.compatibility_date,
    compatibilityFlags: config?.compatibility_flags,
    crons: config?.triggers?.crons?.map(withSundayAsZero),
    env: config?.vars,
    previewEnv: config?.previews?.vars,
    // Every function has the store KV already.
    kv: config?.kv_namespaces?.map(({ binding }) => binding).filter(name => name !== 'KV'),
    secrets: config?.secrets?.required,
    ...linkOptionsOf(config ?? {}),
  }
}

/** Cloudflare counts weekdays from 1 for Sunday. A number after "/" or "#" is not a weekday. */
export function withSundayAsZero(cron: string): string {
  return cron.trim().replace(/\S+$/, days => days.replace(/(?<![/#\d])[1-7]/g, day => `${Number(day) - 1}`))
}
