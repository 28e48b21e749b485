// Lets the Wrangler that a project has installed make the upload of its Worker, without a network and an account.

import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { mkdtemp, readFile, realpath, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { promisify, stripVTControlCharacters } from 'node:util'
import semverGte from 'semver/functions/gte.js'
import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { type Infer, parseJson } from '../../base/schema.ts'
import { printableLines } from '../../base/text/printable-text.ts'
import { type SourceMap, unescaped } from '../../content/source-lines.ts'
import { readConfig } from './config-files.ts'
import type { Wrangler } from './wrangler-config.ts'

const metadataSchema = v.object({
  main_module: v.optional(v.string()),
  /** Replaces `main_module` in a Worker that uses `addEventListener`. */
  body_part: v.optional(v.string()),
  bindings: v.optional(
    v.array(v.object({ name: v.string(), type: v.string(), part: v.optional(v.string()) })),
    [],
  ),
})
const mapSchema = v.object({ sources: v.array(v.string()), mappings: v.string() })

export interface Upload extends Infer<typeof metadataSchema> {
  /** `type` is a media type. */
  readonly parts: ReadonlyMap<string, { readonly type: string; readonly bytes: Uint8Array }>
  /** Source maps, with absolute source paths. */
  readonly maps: ReadonlyMap<string, SourceMap>
}

const packageName = 'wrangler'
const timeoutMs = 600_000
/** The build has run already, the assets are read here, and containers would start Docker. */
const notForBundle = ['build', 'assets', 'site', 'containers', 'route', 'routes']
const passedVariables = /^(PATH|SYSTEMROOT|COMSPEC|TEMP|TMP|TMPDIR|ESBUILD_BINARY_PATH|WRANGLER_BUILD_\w+)$/i
/** Wrangler 3 has no switch for its check for updates. */
const withoutNetwork = `require('node:net').Socket.prototype.connect = function () {
  process.nextTick(() => this.destroy(new Error('Wrangler runs without a network')))
  return this
}`

/** Returns the path of its program, or undefined if the project has none that can write an upload to a file. */
export function findWrangler(root: string): string | undefined {
  const require = createRequire(join(root, 'package.json'))
  try {
    const { version } = JSON.parse(readFileSync(require.resolve(`${packageName}/package.json`), 'utf8'))
    return semverGte(version, '3.114.0') ? require.resolve(packageName) : undefined
  } catch {
    return undefined
  }
}

/** Faults: config/invalid, config/unreadable. */
export async function runWrangler(program: string, root: string, config: Wrangler): Promise<Upload> {
  await using stack = new AsyncDisposableStack()
  const home = await realpath(await mkdtemp(join(tmpdir(), 'inxt-wrangler-')))
  stack.defer(() => rm(home, { recursive: true, force: true, maxRetries: 5 }))
  // Paths in a configuration are relative to its folder.
  const copy = join(config.base, `.inxt-${randomUUID()}.json`)
  stack.defer(() => rm(copy, { force: true }))
  await writeFile(copy, await configForBundle(root, config.file), { mode: 0o600 }).catch(cause => {
    throw new Fault('config/unreadable', `Wrangler needs to write into ${config.base}`, { cause })
  })
  const preload = join(home, 'offline.cjs')
  const outfile = join(home, 'upload')
  const outdir = join(home, 'out')
  await writeFile(preload, withoutNetwork)
  const args = [
    ...['--no-warnings', '--require', preload, program, 'deploy', '--dry-run'],
    ...['--config', copy, '--outfile', outfile, '--outdir', outdir],
    ...(config.section === undefined ? [] : [`--env=${config.section}`]),
    ...(config.compatibility_date === undefined ? ['--latest'] : []),
    ...(config.no_bundle ? [] : ['--upload-source-maps']),
  ]
  const options = { cwd: root, env: variablesFor(home), timeout: timeoutMs, maxBuffer: 64 * 1024 * 1024 }
  await promisify(execFile)(process.execPath, args, options).catch(cause => {
    const printed = stripVTControlCharacters(`${cause.stderr || cause.message}`)
    const text = printed.replaceAll(basename(copy), basename(config.file))
    const errors = text.slice(Math.max(0, text.indexOf('[ERROR]'))).replace(/\n.*Logs were written.*/, '')
    throw new Fault('config/invalid', `Wrangler says: ${printableLines(errors.slice(0, 4000)).trim()}`, {
      hint: 'Correct this until `npx wrangler deploy --dry-run` succeeds.',
      cause,
    })
  })
  return readUpload(await readFile(outfile), config.no_bundle ? moduleFolderOf(config) : outdir)
}

/** Returns the base folder for the names of unbundled modules. */
export const moduleFolderOf = ({ base, base_dir: folder, main }: Wrangler): string =>
  resolve(base, folder ?? dirname(main!))

async function configForBundle(root: string, file: string): Promise<string> {
  const section = v.looseObject({})
  const all = await readConfig(root, file, v.looseObject({ env: v.optional(v.record(v.string(), section)) }))
  for (const one of [all, ...Object.values(all.env ?? {})])
    for (const key of notForBundle) Reflect.deleteProperty(one, key)
  return JSON.stringify({ name: 'worker', ...all })
}

/** With an empty home folder, Wrangler finds no log-in. */
function variablesFor(home: string): NodeJS.ProcessEnv {
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => passedVariables.test(name))),
    HOME: home,
    USERPROFILE: home,
    XDG_CONFIG_HOME: home,
    CI: 'true',
    NO_COLOR: '1',
    NODE_ENV: 'production',
    // Otherwise a value in .env could choose another environment.
    CLOUDFLARE_ENV: '',
    WRANGLER_HIDE_BANNER: 'true',
    WRANGLER_SEND_METRICS: 'false',
    WRANGLER_SEND_ERROR_REPORTS: 'false',
  }
}

/** The upload is the body of a form. `folder` may have a source map for each module. */
async function readUpload(body: Buffer<ArrayBuffer>, folder: string): Promise<Upload> {
  const boundary = body.toString('latin1', 2, body.indexOf('\r\n'))
  const headers = { 'content-type': `multipart/form-data; boundary=${boundary}` }
  const form = await new Response(body, { headers }).formData()
  const metadata = parseJson(metadataSchema, `${form.get('metadata')}`, 'config/invalid', "Wrangler's upload")
  const parts = new Map<string, { type: string; bytes: Uint8Array }>()
  const maps = new Map<string, SourceMap>()
  for (const [name, part] of form) {
    if (typeof part === 'string' || part.type === 'application/source-map') continue
    parts.set(name, { type: part.type, bytes: await part.bytes() })
    const map = part.type.includes('javascript') && (await readMap(resolve(folder, `${name}.map`)))
    if (map) maps.set(name, map)
  }
  return { ...metadata, parts, maps }
}

/** Without a usable map, stack traces name the built file. */
async function readMap(path: string): Promise<SourceMap | undefined> {
  try {
    const { sources, mappings } = v.parse(mapSchema, JSON.parse(await readFile(path, 'utf8')))
    return { sources: sources.map(source => resolve(dirname(path), unescaped(source))), mappings }
  } catch {
    return undefined
  }
}
