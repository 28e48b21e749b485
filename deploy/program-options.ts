// How esbuild bundles the program. Plugins may rewrite our own sources, but never a library (docs/decisions/0082).

import { readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import type { BuildOptions, Plugin } from 'esbuild'
import { commitOf } from '../base/io/version.ts'

const root = join(import.meta.dirname, '..')
/** The command, the library, worker threads and child processes each need an entry point. */
const entryPoints = [
  'cli/main.ts',
  'client/inxt.ts',
  'content/io/block-writer-thread.ts',
  'daemon/dns/thread/main.ts',
  'dashboard/server/team-main.ts',
  'resolver/zone/io/zone-reader-worker.ts',
  'daemon/readers/reader-thread.ts',
  'edge/sites/io/compression-worker.ts',
  'resolver/dnssec/io/validation-worker.ts',
  'registry-contract/built-in/io/ledger-thread.ts',
  'registry-contract/io/wallet/registration-child.ts',
  'services/io/sqlite/main.ts',
  'services/functions/io/strip-types-worker.ts',
  'services/hosting/io/port-forwarder.ts',
  'services/hosting/privileged/main.ts',
]
/**
 * Libraries that are not bundled: they have native code or threads, few commands load them, or they are CommonJS and
 * imported on demand, so that a bundle would lose their named exports.
 */
const external = ['@chainsafe/blst', '@lodestar/*', 'esbuild', 'mmdb-lib', 'pino', 'solc']

/**
 * Sources name files relative to themselves (`new URL('./zone-reader-worker.ts', import.meta.url)`), so each source
 * keeps its own path in dist/, whichever bundle contains it.
 */
const ownPaths: Plugin = {
  name: 'own paths',
  setup({ onLoad }) {
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8')
      if (path.includes('node_modules') || !source.includes('import.meta.')) return undefined
      for (const [, script] of source.matchAll(/new Worker\(new URL\('(\.[^']+\.ts)', import\.meta\.url\)/g))
        if (!entryPoints.includes(relative(root, join(dirname(path), script!))))
          throw new Error(`${path} starts ${script}: add it to the entry points`)
      const ownPath = JSON.stringify(relative(root, path))
      const contents = source
        .replace(/(new URL\('[^']+)\.ts(', import\.meta\.url\))/g, '$1.js$2')
        .replaceAll('import.meta.url', `sourceUrl(${ownPath})`)
        .replaceAll('import.meta.dirname', `sourceFolder(${ownPath})`)
      return { contents, loader: 'ts' }
    })
  },
}

/** npm writes the commit only into packages that it publishes, as `gitHead`. */
const ownVersion: Plugin = {
  name: 'own version',
  setup({ onLoad }) {
    const file = join(root, 'package.json')
    onLoad({ filter: /package\.json$/ }, ({ path }) => {
      if (path !== file) return undefined
      const contents = JSON.stringify({ gitHead: commitOf(root), ...JSON.parse(readFileSync(file, 'utf8')) })
      return { contents, loader: 'json' }
    })
  },
}

/** The Kubernetes client does not declare `sideEffects`, so its index would keep 25 MB of unused generated classes. */
const treeShakeClusterClient: Plugin = {
  name: 'tree-shake the cluster client',
  setup({ onResolve }) {
    onResolve(
      { filter: /^\.\/(gen\/index|models\/all|types\/ObjectParamAPI)\.js$/ },
      ({ path, resolveDir }) =>
        resolveDir.includes('@kubernetes') ? { path: join(resolveDir, path), sideEffects: false } : undefined,
    )
  },
}

export const programOptions = {
  absWorkingDir: root,
  entryPoints,
  external,
  outdir: join(root, 'dist'),
  outbase: root,
  chunkNames: 'shared/[name]-[hash]',
  bundle: true,
  splitting: true,
  platform: 'node',
  format: 'esm',
  target: 'node24',
  // Errors of libraries are told apart by the names of their classes.
  keepNames: true,
  sourcemap: true,
  sourcesContent: false,
  legalComments: 'none',
  metafile: true,
  write: false,
  logLevel: 'warning',
  plugins: [ownPaths, ownVersion, treeShakeClusterClient],
  inject: [join(import.meta.dirname, 'source-path.js')],
} satisfies BuildOptions
