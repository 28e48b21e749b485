// Makes esbuild bundle a folder that somebody else has sent, without reading other files of this machine.
//
// esbuild's own resolver reads absolute paths, the folders above, and whatever tsconfig.json and package.json name, and
// its errors quote those files. So it is not used: the modules are virtual, and `ConfinedModules` finds them.

import { readFile } from 'node:fs/promises'
import { posix, relative, sep } from 'node:path'
import type {
  BuildOptions,
  Loader,
  Message,
  OnResolveArgs,
  OnResolveResult,
  PartialMessage,
  Plugin,
  PluginBuild,
} from 'esbuild'
import { isFault } from '../../base/fault.ts'
import { ConfinedModules } from './confined-modules.ts'

const namespace = 'sent'
const externalName = /^(cloudflare|workerd|https?):/
const computedText = 'The path of an import is computed. Write it as a plain string.'
const codeLoaders: Readonly<Record<string, Loader>> = {
  '.js': 'jsx',
  '.mjs': 'jsx',
  '.cjs': 'js',
  '.jsx': 'jsx',
  '.ts': 'ts',
  '.mts': 'ts',
  '.cts': 'ts',
  '.tsx': 'tsx',
}

/** Returns the path in the folder for a name that esbuild reports. Other names stay as they are. */
export const withoutNamespace = (name: string): string => name.replace(new RegExp(`^${namespace}:`), '')

/** `entryPoints` must map names to absolute paths in `top`. Faults of `ConfinedModules`. */
export function confinedBuild(top: string, options: BuildOptions): BuildOptions {
  const entries = Object.entries(options.entryPoints as Record<string, string>)
  const paths = entries.map(([, source]) => relative(top, source).replaceAll(sep, '/'))
  const modules = new ConfinedModules(top, {
    conditions: options.conditions ?? [],
    mainFields: options.mainFields ?? [],
    codeFolder: posix.dirname(paths[0] ?? '').split('/')[0]!,
  })
  const { paths: _, baseUrl: __, ...compilerOptions } = modules.compilerOptions
  const tsconfigRaw = JSON.stringify({ compilerOptions })
  const resolve = ({ path: name, importer, kind }: OnResolveArgs): OnResolveResult => {
    if (kind === 'entry-point') return { path: paths[Number(name.replace(/\D/g, ''))]!, namespace }
    if (externalName.test(name)) return { external: true }
    const path = modules.resolve(name, importer, kind === 'require-call' ? 'require' : 'import')
    if (path !== undefined) return path === false ? { path: name, namespace: 'empty' } : { path, namespace }
    // Packages try optional ones in this way, and catch the error.
    const isOptional =
      kind !== 'import-statement' && importer.includes('node_modules/') && /^[\w@]/.test(name)
    return isOptional ? { external: true } : { errors: [{ text: `The folder contains no "${name}"` }] }
  }
  const setup = (build: PluginBuild): void => {
    // Every import gets a result, because esbuild would look for it otherwise.
    build.onResolve({ filter: /^/ }, request => {
      try {
        return resolve(request)
      } catch (error) {
        if (!isFault(error)) throw error
        return { errors: [{ text: error.message }] }
      }
    })
    build.onLoad({ filter: /^/, namespace: 'empty' }, () => ({ contents: '' }))
    build.onLoad({ filter: /^/, namespace }, async ({ path }) => {
      const source = modules.sourceOf(path)
      if (source === undefined) return { errors: [{ text: `${path} is not a regular file in the folder` }] }
      const contents = await readFile(source)
      const errors = await errorsIn(build, path, contents)
      return errors.length > 0 ? { errors } : { contents, loader: 'default' }
    })
    build.onLoad({ filter: /^/, namespace: 'file' }, () => ({ errors: [{ text: computedText }] }))
  }
  const plugin: Plugin = { name: 'files of the folder', setup }
  return {
    ...options,
    // esbuild would take a `*` in the name of a file for a pattern.
    entryPoints: Object.fromEntries(entries.map(([name], i) => [name, namespace + i])),
    tsconfigRaw,
    plugins: [...(options.plugins ?? []), plugin],
  }
}

/** Matches a call in normalised code whose argument is neither a plain string nor a variable. */
const computedCall = /\b(import|require)(\?\.)?\((?!\\|("[^"\\]*"|'[^'\\]*'|`[^`\\$]*`|[\w$.]*)[,)]).{0,40}/

/** For `import('../' + name)`, esbuild searches the disk and asks no plugin. So such code must not reach the build. */
async function errorsIn(
  { esbuild, initialOptions: { define = {}, tsconfigRaw = '' } }: PluginBuild,
  path: string,
  contents: Uint8Array,
): Promise<PartialMessage[]> {
  // A file without an ending is JavaScript.
  const loader = codeLoaders[/\.\w+$/.exec(path)?.[0] ?? '.cjs']
  if (loader === undefined) return []
  const options = { loader, define, tsconfigRaw, sourcefile: path, minifyWhitespace: true }
  try {
    const { code } = await esbuild.transform(contents, { ...options, charset: 'utf8', legalComments: 'none' })
    const [call] = computedCall.exec(code) ?? []
    return call === undefined ? [] : [{ text: `${computedText} See ${path}: ${call}` }]
  } catch (error) {
    const { errors } = error as { errors?: Message[] }
    if (errors === undefined) throw error
    return errors
  }
}
