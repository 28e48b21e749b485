// Bundles the program with Rolldown. Plugins may rewrite our own sources, but never a library (docs/design/code.md).

import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { build, type CodeSplittingGroup, type OutputAsset, type OutputChunk, type Plugin } from 'rolldown'
import { commitOf } from '../base/io/version.ts'
import { commandChunks } from './command-chunks.ts'

// Test inputs: cli/main.ts client/inxt.ts
const root = join(import.meta.dirname, '..')
const inCheckout = (path: string): string => relative(root, path).replaceAll(sep, '/')
/** The command, the library and the dashboard share most of their code. A devnet's faults patch the edge's modules. */
const clientEntries = [
  'cli/main.ts',
  'client/inxt.ts',
  'dashboard/server/team-main.ts',
  'cli/devnet/faults/preload.js',
]
/**
 * Threads and child processes share no module with their parent, so each gets a bundle with only what it uses.
 * A checkout may lack a feature.
 */
const workerEntries = [
  'content/io/block-writer-thread.ts',
  'daemon/dns/thread/main.ts',
  'resolver/zone/io/zone-reader-worker.ts',
  'daemon/workers/worker-thread.ts',
  'edge/io/saved-cache/saver-thread.ts',
  'edge/sites/io/compression-worker.ts',
  'resolver/dnssec/io/validation-worker.ts',
  'local-resolver/filter/io/list-compiler.ts',
  'registry-contract/built-in/io/ledger-thread.ts',
  'registry-contract/io/wallet/registration-child.ts',
  'features/stores/sqlite/main.ts',
  'features/functions/service/io/strip-types-worker.ts',
  'features/containers/service/io/port-forwarder.ts',
  'features/containers/service/privileged/main.ts',
].filter(path => existsSync(join(root, /^features\/[^/]+/.exec(path)?.[0] ?? '')))
/** Libraries that are not bundled: they have native code or threads, or few commands load them. */
const external = /^(@chainsafe\/blst|esbuild|mmdb-lib|pino|solc)(\/|$)/

/**
 * Sources name files relative to themselves (`new URL('./zone-reader-worker.ts', import.meta.url)`), so each source
 * keeps its own path in dist/, whichever bundle contains it.
 */
const ownPaths: Plugin = {
  name: 'own paths',
  load(path) {
    if (!path.endsWith('.ts') || inCheckout(path).includes('node_modules')) return undefined
    const source = readFileSync(path, 'utf8')
    if (!source.includes('import.meta.')) return source
    for (const [, script] of source.matchAll(/new Worker\(new URL\('(\.[^']+\.ts)', import\.meta\.url\)/g))
      if (!workerEntries.some(entry => join(root, entry) === join(dirname(path), script!)))
        throw new Error(`${path} starts ${script}: add it to the entries of workers`)
    const ownPath = JSON.stringify(inCheckout(path))
    const helpers = JSON.stringify(join(import.meta.dirname, 'source-path.js'))
    const code = source
      .replace(/(new URL\('[^']+)\.ts(', import\.meta\.url\))/g, '$1.js$2')
      .replaceAll('import.meta.url', `sourceUrl(${ownPath})`)
      .replaceAll('import.meta.dirname', `sourceFolder(${ownPath})`)
    return `import { sourceFolder, sourceUrl } from ${helpers}; ${code}`
  },
}

/** npm writes the commit only into packages that it publishes, as `gitHead`. */
const ownVersion: Plugin = {
  name: 'own version',
  load(path) {
    if (path !== join(root, 'package.json')) return undefined
    return JSON.stringify({ gitHead: commitOf(root), ...JSON.parse(readFileSync(path, 'utf8')) })
  },
}

export interface BundledProgram {
  /** Bundles and their source maps, with names relative to dist/. */
  readonly files: readonly (OutputChunk | OutputAsset)[]
  /** Files that were read, relative to the checkout. */
  readonly inputs: readonly string[]
  /** Inputs of which tree shaking has left some code. */
  readonly included: readonly string[]
}

export async function bundleProgram(plugins: readonly Plugin[] = []): Promise<BundledProgram> {
  const inputs = new Set<string>()
  const listInputs: Plugin = {
    name: 'list inputs',
    load: path => void inputs.add(inCheckout(path)),
  }
  const allPlugins = [listInputs, ownPaths, ownVersion, ...plugins]
  const files = await bundle(clientEntries, [commandChunks()], allPlugins)
  for (const entry of workerEntries) files.push(...(await bundle([entry], [], allPlugins)))
  const included = files
    .flatMap(file => (file.type === 'chunk' ? Object.entries(file.modules) : []))
    .filter(([, { renderedLength }]) => renderedLength > 0)
    .map(([path]) => inCheckout(path))
  return { files, inputs: [...inputs], included }
}

async function bundle(
  entries: readonly string[],
  groups: CodeSplittingGroup[],
  plugins: Plugin[],
): Promise<(OutputChunk | OutputAsset)[]> {
  const { output } = await build({
    cwd: root,
    input: Object.fromEntries(entries.map(path => [path.replace(/\.[jt]s$/, ''), path])),
    external,
    plugins,
    preserveEntrySignatures: 'allow-extension',
    platform: 'node',
    // The package's main file is UMD, whose `require` calls a bundler cannot follow.
    resolve: { alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' } },
    // The paths of tsconfig.json lead to declarations.
    tsconfig: false,
    transform: { target: 'node26' },
    treeshake: {
      moduleSideEffects: [
        { external: true, sideEffects: false },
        // The Kubernetes client does not declare `sideEffects`, so its index would keep 25 MB of generated classes.
        { test: /client-node[\\/]dist[\\/]gen[\\/]/, sideEffects: false },
      ],
    },
    // Shared code stays out of entries, whose top-level `await` would block the chunks that import them.
    experimental: { chunkOptimization: false },
    checks: { ineffectiveDynamicImport: false },
    write: false,
    output: {
      dir: join(root, 'dist'),
      chunkFileNames: 'shared/[name]-[hash].js',
      codeSplitting: { groups },
      // Errors of libraries are told apart by the names of their classes.
      keepNames: true,
      comments: false,
      // V8 keeps the text of a file in memory, with two bytes a character unless all are in Latin-1.
      minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
      sourcemap: true,
      sourcemapExcludeSources: true,
    },
  })
  return output
}
