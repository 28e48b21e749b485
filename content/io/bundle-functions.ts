// The code of a site's functions, joined with the packages and files outside the folder that it imports, because edges
// install nothing. Code that imports nothing of that kind stays as it is.
//
// The conditions, loaders and names are those by which frameworks build programs for Workers.

import { readFile } from 'node:fs/promises'
import { builtinModules, createRequire } from 'node:module'
import { dirname, join, posix, relative, resolve, sep } from 'node:path'
import type { BuildOptions, BuildResult, Message, OutputFile, Plugin } from 'esbuild'
import { Fault } from '../../base/fault.ts'
import { unreadable } from '../../base/io/file.ts'
import { installPackage } from '../../base/io/optional-packages.ts'
import { type SourceMap, unescaped, withSourceLines } from '../source-lines.ts'
import { confinedBuild, withoutNamespace } from './confined-build.ts'
import type { SelectionOptions } from './excluded-files.ts'

/** Marks a site as having functions. */
const optionsFile = '_functions.json'
const folder = 'functions/'
const worker = '_worker.js'
const workerFolder = `${worker}/`
const code = /\.(m?[jt]s|[jt]sx)$/
const declarations = /\.d\.m?ts$/
/** Whether a module is an entry point. Other modules are only imported. */
const isEntry = (path: string): boolean => !/\/_(?!middleware\.)/.test(path)
const builtin = /^(node|cloudflare|workerd):/
const shared = '_shared/[name]-[hash]'
const workerNames = { chunkNames: workerFolder + shared, assetNames: workerFolder + shared }
const errorsMax = 20
const confinedHint =
  'Functions can import only files of the folder that you have sent. Correct the lines above, or use `inxt publish`.'

type Esbuild = typeof import('esbuild')

export interface Built extends Omit<FunctionBundle, 'replaces'> {
  /** Returns a source, and the sources that it imports directly or through others. */
  readonly importsOf: (source: string) => string[]
  /** Modules that the runtime must provide, such as `node:fs`. */
  readonly builtIns?: readonly string[]
}

export type BundleOptions = Pick<
  BuildOptions,
  'define' | 'alias' | 'loader' | 'tsconfig' | 'jsxFactory' | 'jsxFragment' | 'platform' | 'conditions'
> &
  Pick<SelectionOptions, 'isConfined'> & {
    /** Whether an installed package such as `events` overrides the Node.js built-in of that name. */
    readonly prefersPackages?: boolean
  }

export interface FunctionBundle {
  /** By path within the site. */
  readonly files: ReadonlyMap<string, Uint8Array>
  /** Whether the bundle replaces a file. */
  readonly replaces: (path: string) => boolean
  /** Absolute paths of the bundled files, excluding packages. */
  readonly sources: readonly string[]
  /** Sources outside the folder. */
  readonly sourcesElsewhere: readonly string[]
}

/**
 * `top` is the folder of the site, and `paths` are its files. Undefined if the code can be published as it is. Faults:
 * config/invalid for errors in the code, tool/missing.
 */
export async function bundleFunctions(
  top: string,
  paths: ReadonlySet<string>,
  isConfined: boolean,
): Promise<FunctionBundle | undefined> {
  if (!paths.has(optionsFile)) return undefined
  const start = paths.has(worker) ? worker : paths.has(`${workerFolder}index.js`) ? workerFolder : folder
  const modules = [...paths].filter(
    path => path.startsWith(start) && code.test(path) && !declarations.test(path),
  )
  const loaded = new Set([...paths].filter(path => path.startsWith(start)))
  if (!(await importsOthers(top, modules, loaded))) return undefined
  const replaces = (path: string): boolean => path.startsWith(start) && (start !== folder || code.test(path))
  if (start === folder) {
    const entries = new Map(modules.filter(isEntry).map(path => [path, join(top, path)]))
    return { ...(await bundleModules(top, 'functions', entries, { isConfined })), replaces }
  }
  const source = join(top, start === worker ? worker : `${workerFolder}index.js`)
  const built = await build(top, {
    entryPoints: { [`${workerFolder}index`]: source },
    ...workerNames,
    splitting: start !== worker,
    isConfined,
  })
  return { ...built, files: withShortName(built.files), replaces }
}

const specifiers = /(?:\bfrom|\bimport|\brequire)\s*\(?\s*(["'])([^"'\n]+)\1/g

/** Syntax of TypeScript that is more than types: enums, namespaces, and parameters that become properties. */
const typedCode = new RegExp(
  [
    String.raw`^\s*(?:export\s+)?(?:const\s+)?(?:enum|namespace)\s+\w`,
    String.raw`constructor\s*\([^)]*\b(?:public|private|protected|readonly)\s`,
  ].join('|'),
  'm',
)

/** Whether a module needs what edges do not have: a package, a file elsewhere, JSX, or a name without its ending. */
async function importsOthers(
  top: string,
  modules: readonly string[],
  paths: ReadonlySet<string>,
): Promise<boolean> {
  if (modules.some(path => /x$/.test(path))) return true
  for (const path of modules) {
    const text = await readFile(join(top, path), 'utf8').catch(cause => {
      throw unreadable(join(top, path), cause)
    })
    if (/ts$/.test(path) && typedCode.test(text)) return true
    for (const [, , name = ''] of text.matchAll(specifiers)) {
      const isOwn = /^\.{1,2}\//.test(name) && paths.has(posix.join(dirname(path), name))
      if (!isOwn && !builtin.test(name)) return true
    }
  }
  return false
}

/** Fault tool/missing. */
async function loadEsbuild(): Promise<Esbuild> {
  return createRequire(import.meta.url)(await installPackage('esbuild')) as Esbuild
}

/** Returns the JavaScript of a module in TypeScript or JSX. Faults: config/invalid, tool/missing. */
export async function withoutTypes(source: string, path: string): Promise<string> {
  const loader = /\.[cm]?ts$/.test(path) ? 'ts' : path.endsWith('.tsx') ? 'tsx' : 'jsx'
  const esbuild = await loadEsbuild()
  return (await esbuild.transform(source, { loader, sourcefile: path, target: 'es2024' }).catch(throwErrors))
    .code
}

/** `entries` maps paths within `folder` of the site to their sources. Faults: config/invalid, tool/missing. */
export function bundleModules(
  top: string,
  folder: string,
  entries: ReadonlyMap<string, string>,
  options: BundleOptions = {},
): Promise<Built> {
  const entryPoints = Object.fromEntries(
    Array.from(entries, ([path, source]) => [path.replace(code, ''), source]),
  )
  const names = `${folder}/${shared}`
  return build(top, { ...options, entryPoints, splitting: true, chunkNames: names, assetNames: names })
}

/** Returns the files of `_worker.js` for a generated module. `prelude` runs before its imports. Faults as above. */
export async function bundleWorker(
  top: string,
  { prelude, main }: { readonly prelude: string; readonly main: string },
  options: BundleOptions = {},
): Promise<Built> {
  const sources: Record<string, string> = {
    'inxt:prelude': prelude,
    'inxt:main': `import 'inxt:prelude'\n${main}`,
  }
  const generated: Plugin = {
    name: 'generated modules',
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^inxt:/ }, ({ path }) => ({ path, namespace: 'generated' }))
      onLoad({ filter: /./, namespace: 'generated' }, ({ path }) => ({
        contents: sources[path]!,
        resolveDir: top,
      }))
    },
  }
  const entryPoints = { [`${workerFolder}index`]: 'inxt:main' }
  const built = await build(top, { ...options, ...workerNames, entryPoints, plugins: [generated] })
  return { ...built, files: withShortName(built.files) }
}

/** Only other files, such as WebAssembly, need a folder. */
function withShortName(files: Built['files']): Built['files'] {
  return files.size === 1 ? new Map([[worker, [...files.values()][0]!]]) : files
}

async function build(top: string, given: BuildOptions & BundleOptions): Promise<Built> {
  const { isConfined, prefersPackages = false, ...options } = given
  const esbuild = await loadEsbuild()
  const outdir = join(top, '.inxt-functions')
  const all: BuildOptions = {
    platform: 'browser',
    conditions: ['workerd', 'worker', 'browser'],
    mainFields: options.platform === 'node' ? ['module', 'main'] : ['browser', 'module', 'main'],
    ...options,
    absWorkingDir: top,
    outdir,
    write: false,
    metafile: true,
    bundle: true,
    format: 'esm',
    target: 'es2024',
    logLevel: 'silent',
    external: ['cloudflare:*', 'workerd:*'],
    plugins: [
      nodeModules(prefersPackages && !isConfined),
      ...(isConfined ? [] : [wasmSuffix]),
      ...(options.plugins ?? []),
    ],
    // A source can name any file of this machine as its map.
    sourcemap: !isConfined && 'external',
    sourcesContent: false,
    keepNames: true,
    define: { 'process.env.NODE_ENV': '"production"', ...options.define },
    loader: {
      '.js': 'jsx',
      '.mjs': 'jsx',
      '.wasm': 'copy',
      '.bin': 'copy',
      '.txt': 'text',
      '.html': 'text',
      '.sql': 'text',
      '.md': 'text',
      '.css': 'text',
      '.svg': 'text',
      ...options.loader,
    },
  }
  const result = await esbuild
    .build(isConfined ? confinedBuild(top, all) : all)
    .catch(error => throwErrors(error, isConfined ? confinedHint : undefined))
  const files = new Map<string, Uint8Array>()
  const maps = new Map<string, SourceMap>()
  for (const file of result.outputFiles ?? []) {
    const path = file.path.slice(outdir.length + 1).replaceAll('\\', '/')
    if (!path.endsWith('.js.map')) files.set(path, file.contents)
    else maps.set(path.slice(0, -'.map'.length), mapOf(top, file))
  }
  const imports = Object.values(result.metafile?.outputs ?? {}).flatMap(output => output.imports)
  const builtIns = imports.flatMap(({ path }) => (path.startsWith('node:') ? path : []))
  // Modules of plugins begin with their namespace and a colon.
  const graph = new Map<string, string[]>()
  for (const [name, { imports }] of Object.entries(result.metafile?.inputs ?? {})) {
    const path = withoutNamespace(name)
    if (!/node_modules|^[\w()]+:/.test(path))
      graph.set(
        join(top, path),
        imports.map(one => join(top, withoutNamespace(one.path))),
      )
  }
  const importsOf = (source: string): string[] => {
    const found = new Set([source])
    for (const path of found) for (const next of graph.get(path) ?? []) if (graph.has(next)) found.add(next)
    return [...found]
  }
  const sources = [...graph.keys()]
  const sourcesElsewhere = sources.filter(path => !path.startsWith(join(top, sep)))
  return { files: withSourceLines(files, maps), sources, sourcesElsewhere, importsOf, builtIns }
}

function mapOf(top: string, { path, text }: OutputFile): SourceMap {
  const { sources, mappings } = JSON.parse(text) as SourceMap
  const nameOf = (source: string): string =>
    /^\w{2,}:/.test(source)
      ? source
      : relative(top, resolve(dirname(path), unescaped(source))).replaceAll(sep, '/')
  return { sources: sources.map(nameOf), mappings }
}

function throwErrors(
  error: Partial<BuildResult>,
  hint = 'Install the packages that the functions import, and correct the lines above.',
): never {
  if (error.errors === undefined) throw error
  throw new Fault('config/invalid', error.errors.slice(0, errorsMax).map(errorText).join('\n'), {
    hint,
  })
}

function errorText({ text, location }: Message): string {
  return location === null
    ? text
    : `${withoutNamespace(location.file)}:${location.line}:${location.column + 1}: ${text}`
}

/** Resolves the runtime's Node.js built-ins. CommonJS packages `require` them, which ES modules cannot. */
const nodeModules = (prefersPackages: boolean): Plugin => ({
  name: 'modules of Node.js',
  setup({ onResolve, onLoad, resolve }) {
    const names = new RegExp(`^(node:.+|${builtinModules.filter(name => !name.startsWith('_')).join('|')})$`)
    onResolve({ filter: names }, async ({ path, kind, resolveDir, pluginData }) => {
      if (pluginData === 'package') return undefined
      if (prefersPackages && !path.startsWith('node:')) {
        const found = await resolve(path, { kind, resolveDir, pluginData: 'package' })
        if (found.errors.length === 0 && found.namespace === 'file' && !found.external)
          return { path: found.path }
      }
      const name = path.startsWith('node:') ? path : `node:${path}`
      return kind === 'require-call' ? { path: name, namespace: 'required' } : { path: name, external: true }
    })
    onLoad({ filter: /^node:/, namespace: 'required' }, ({ path }) => {
      return { contents: `import all from '${path}'; module.exports = all`, loader: 'js' }
    })
  },
})

/** Handles `?module`, which frameworks append to the file name when they import WebAssembly. */
const wasmSuffix: Plugin = {
  name: 'suffix of WebAssembly',
  setup({ onResolve, resolve }) {
    onResolve({ filter: /\.wasm\?module$/ }, async ({ path, kind, resolveDir }) => {
      const found = await resolve(path.slice(0, -'?module'.length), { kind, resolveDir })
      return found.errors.length > 0 ? { errors: found.errors } : { path: found.path }
    })
  },
}
