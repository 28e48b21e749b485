// Turns the upload that Wrangler has made into the modules of `_worker.js/`.

import { existsSync, globSync } from 'node:fs'
import { basename, join, posix, relative, resolve } from 'node:path'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import type { Built } from '../../content/io/bundle-functions.ts'
import { type SourceMap, withSourceLines } from '../../content/source-lines.ts'
import { workerName } from '../../edge/sites/function-routes.ts'
import { moduleFolderOf, type Upload } from './run-wrangler.ts'
import { pathWithin, type SiteDraft } from './site-draft.ts'
import { type EntryOptions, entryOf } from './worker-entry.ts'
import type { Wrangler } from './wrangler-config.ts'

/**
 * Edges detect a module's type by its extension. Lists each media type's valid extensions, and one to add otherwise.
 */
const endings: Readonly<Record<string, readonly [fitting: RegExp, added: string]>> = {
  'application/javascript+module': [/\.m?js$/, '.js'],
  'application/javascript': [/\.cjs$/, '.cjs'],
  'application/wasm': [/\.wasm$/, '.wasm'],
  'text/plain': [/\.(txt|html|css|md|svg|xml|sql)$/, '.txt'],
  'application/octet-stream': [/(?<!\.([cm]?js|m?ts|json|wasm|txt|html|css|md|svg|xml|sql))$/, '.bin'],
}
const folder = 'worker'

export function modulesOf(draft: SiteDraft, config: Wrangler, upload: Upload, options: EntryOptions): Built {
  const main = (upload.main_module ?? upload.body_part)!
  const blobs = upload.bindings.filter(({ part }) => part !== undefined)
  const isBound = (name: string): boolean => name === main || blobs.some(({ part }) => part === name)
  const names = new Map<string, string>()
  const contents = new Map(Array.from(upload.parts, ([name, { bytes }]) => [name, bytes]))
  for (const [name, { type }] of upload.parts) {
    const [fitting, added] = endings[type] ?? []
    const fits = fitting?.test(name) === true
    const renamed = fits ? name : `${name.replace('?', '.')}${added}`
    const isReached = fits || isBound(name) || (added && renameImports(upload, contents, name, renamed))
    if (added && isReached && pathOf(renamed).startsWith(`${folder}/`)) names.set(name, pathOf(renamed))
    else draft.refuse(`the module ${name} (${type})`, 'Use JavaScript, and import the file by its name.')
  }
  const globals = blobs.map(({ name, part }) => [name, `./${names.get(part!)}`] as const)
  const entry = entryOf(`./${names.get(main)}`, config, {
    ...options,
    isListener: !upload.main_module,
    globals,
  })
  const modules = new Map([
    [`${workerName}/index.js`, utf8(`import './prelude.js'\n${entry.main}`)],
    [`${workerName}/prelude.js`, utf8(entry.prelude)],
  ])
  const maps = new Map<string, SourceMap>()
  const shown = (source: string): string => relative(draft.root, source).replaceAll('\\', '/')
  for (const [name, path] of names) {
    modules.set(`${workerName}/${path}`, contents.get(name)!)
    const map = upload.maps.get(name)
    if (map) maps.set(`${workerName}/${path}`, { ...map, sources: map.sources.map(shown) })
  }
  const sources = sourcesOf(draft, config, upload)
  return { files: withSourceLines(modules, maps), sources, sourcesElsewhere: [], importsOf: () => sources }
}

const pathOf = (name: string): string => posix.join(folder, name)

/** Returns false if no module has the name as a plain string. */
function renameImports(upload: Upload, contents: Map<string, Uint8Array>, from: string, to: string): boolean {
  let isFound = false
  for (const [name, { type }] of upload.parts) {
    const code = type.includes('javascript') ? (fromUtf8(contents.get(name)!) ?? '') : ''
    const specifier = (target: string): string =>
      posix.relative(posix.dirname(`/${name}`), `/${target}`).replace(/^(?!\.\.\/)/, './')
    const changed = ['"', "'"].reduce(
      (text, quote) => text.split(quote + specifier(from) + quote).join(quote + specifier(to) + quote),
      code,
    )
    if (changed === code) continue
    contents.set(name, utf8(changed))
    isFound = true
  }
  return isFound
}

/** Returns the files of the project that the upload contains. */
function sourcesOf({ folder: assets }: SiteDraft, config: Wrangler, { parts, maps }: Upload): string[] {
  const main = resolve(config.base, config.main!)
  const mapped = config.no_bundle ? [] : [...maps.values()].flatMap(({ sources }) => sources)
  const modules = [...parts.keys()].flatMap(name => {
    // Wrangler puts a hash in the place of the folder of an imported file.
    const [, original] = /^[0-9a-f]{40}-([^?]+)/.exec(basename(name)) ?? []
    if (original === undefined) return resolve(moduleFolderOf(config), name)
    if (assets === undefined || pathWithin(assets, main) === undefined) return []
    const found = globSync(`**/${original}`, { cwd: assets, exclude: ['**/node_modules'] })
    return found.map(path => join(assets, path))
  })
  return [...new Set([main, ...mapped, ...modules])].filter(
    path => !path.includes('node_modules') && existsSync(path),
  )
}
