// Builds dist/, which is all that an installed package runs: the program and its libraries in a few JavaScript files,
// types, the compiled contracts, and the devnet's first site. npm calls it as `prepare`, before packing and after an
// installation from git.
//
// Node.js does not strip types from files under node_modules, so a package cannot contain TypeScript only. Loading
// the bundles of an edge takes a quarter of the CPU time that its 1,250 single modules take.

import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, relative } from 'node:path'
import { build, type Plugin } from 'esbuild'
import { commitOf } from '../base/io/version.ts'
import { forgetBuild, isBuildCurrent, recordBuild } from '../cli/current-build.mjs'
import { compileContracts } from '../registry-contract/io/deployment/compile.ts'
import { withoutNameCalls } from './function-names.ts'
import { licenceTexts } from './licences.ts'
import { withoutRepeatedImports } from './repeated-imports.ts'

const startedAt = Date.now()
const root = join(import.meta.dirname, '..')
// The first `npx inxt` in a checkout links the checkout into npm's cache, and npm then calls `prepare` again.
if (process.env['npm_command'] === 'exec' && isBuildCurrent()) process.exit()
const dist = join(root, 'dist')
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
 * These libraries are not bundled. They have native code or threads, or few commands load them, or they are CommonJS
 * and imported on demand, in which case a bundle would lose their named exports.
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

/** The client for Kubernetes takes two names from an index that would bring in the classes of all kinds of objects. */
const smallClusterClient: Plugin = {
  name: 'small cluster client',
  setup({ onLoad }) {
    onLoad({ filter: /@kubernetes.client-node.dist.gen.index\.js$/ }, () => ({
      contents: "export * from './configuration.js'; export * from './servers.js'",
    }))
  },
}

function replacing(filter: RegExp, text: RegExp, replacement: string): Plugin {
  return {
    name: `replacing ${text}`,
    setup({ onLoad }) {
      onLoad({ filter }, ({ path }) => {
        const source = readFileSync(path, 'utf8')
        const contents = source.replace(text, replacement)
        if (contents === source) throw new Error(`${path} no longer contains ${text}`)
        return { contents }
      })
    },
  }
}

/**
 * Before its first key, the curve of ethers fills a table of 4,224 points, which pays off after hundreds of signatures.
 * A command makes a few. This table has 520 points.
 */
const smallCurveTable = replacing(
  /ethers.node_modules.@noble.curves.esm.abstract.weierstrass\.js$/,
  /BASE\._setWindowSize\(8\)/,
  'BASE._setWindowSize(4)',
)

/** Each cache begins with arrays of its full size, which `Array.from` is slow to make. An edge has some 50 caches. */
const quickCaches = replacing(
  /lru-cache.dist.esm.node.index\.min\.js$/,
  /Array\.from\(\{length:(\w+)\}\)/g,
  'new Array($1)',
)

/** The EVM would scan all code of a contract for each call of it, which takes longer than most calls. */
const knownJumps = replacing(
  /@ethereumjs.evm.dist.esm.interpreter\.js$/,
  /(export class Interpreter \{[\s\S]*?)this\._getValidJumpDestinations\(this\._runState\.code\)/,
  `const scans = new Map()
  function scanOnce(interpreter, code) {
    const { common } = interpreter
    const key = common.hardfork() + common.eips() + ' ' + Buffer.from(code).toString('latin1')
    if (!scans.has(key)) {
      if (scans.size === 16) scans.clear()
      scans.set(key, interpreter._getValidJumpDestinations(code))
    }
    return scans.get(key)
  }
  $1scanOnce(this, this._runState.code)`,
)

/** Libraries in CommonJS call `require`. */
const requireLine =
  "import { createRequire as requireOf } from 'node:module'; const require = requireOf(import.meta.url);"
const withoutUnusedRequire = (text: string): string =>
  /\brequire\b/.test(text.slice(requireLine.length)) ? text : text.replace(requireLine, '')

const { metafile, outputFiles } = await build({
  absWorkingDir: root,
  entryPoints,
  external,
  outdir: dist,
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
  plugins: [ownPaths, ownVersion, smallClusterClient, smallCurveTable, quickCaches, knownJumps],
  inject: [join(import.meta.dirname, 'source-path.js')],
  banner: { js: requireLine },
})
for (const { path, text } of outputFiles)
  if (/^export default require_/m.test(text))
    throw new Error(`${path}: add its CommonJS library to the external ones`)

const forBrowsers = {
  absWorkingDir: root,
  loader: { '.html': 'copy', '.svg': 'copy', '.webmanifest': 'copy' },
  bundle: true,
  minify: true,
  target: 'es2024',
  metafile: true,
  write: false,
  logLevel: 'warning',
} as const
const page = await build({
  ...forBrowsers,
  entryPoints: [
    'main.tsx',
    'main.css',
    'offline.ts',
    'index.html',
    'icon.svg',
    'app.webmanifest',
    'resolver/main.tsx',
    'resolver/index.html',
  ].map(name => `dashboard/page/${name}`),
  outdir: join(dist, 'dashboard'),
  format: 'esm',
})
const encryption = 'client/encryption/io'
const reader = await build({
  ...forBrowsers,
  entryPoints: ['reader-page.ts', 'reader-worker.ts', 'reader-page.html'].map(
    name => `${encryption}/${name}`,
  ),
  outdir: join(dist, encryption),
  format: 'iife',
})
const output = [...outputFiles, ...page.outputFiles, ...reader.outputFiles]
const files = new Map<string, Uint8Array | string>(output.map(({ path, contents }) => [path, contents]))
const bundles = outputFiles.filter(({ path }) => path.endsWith('.js'))
for (const [path, text] of withoutRepeatedImports(new Map(bundles.map(({ path, text }) => [path, text]))))
  files.set(path, withoutNameCalls(withoutUnusedRequire(text)))
const add = (path: string, content: Uint8Array | string): void => void files.set(join(dist, path), content)
// For each import of a chunk, Node.js reads the nearest package.json, and that of the project is large.
add('shared/package.json', '{ "type": "module" }\n')
add('LICENCES.txt', licenceTexts(root, Object.keys({ ...metafile.inputs, ...page.metafile.inputs })))
add('registry-contract/artifacts.json', JSON.stringify(await compileContracts()))
for (const path of ['cli/inxt.mjs', ...globSync('examples/sites/{welcome,guestbook}/**/*.*', { cwd: root })])
  add(path, readFileSync(join(root, path)))

forgetBuild()
// Programs that run from dist/ meanwhile still find their files.
for (const [path, content] of files) {
  if (existsSync(path) && readFileSync(path).equals(Buffer.from(content))) continue
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
}
removeOldFiles()

const compiler = createRequire(import.meta.url).resolve('typescript/package.json')
const types = ['-p', join(import.meta.dirname, 'tsconfig.json')]
execFileSync(process.execPath, [join(dirname(compiler), 'bin', 'tsc'), ...types], { stdio: 'inherit' })

/** Only internal functions use types of libraries, which an installed package lacks because they are bundled. */
for (const name of globSync('**/*.d.ts', { cwd: dist })) {
  const path = join(dist, name)
  const text = readFileSync(path, 'utf8')
  const plain = text.replace(/^import (?:type )?\{ (.*) \} from '(?!node:)[^.].*';$/gm, (_, names: string) =>
    names
      .split(', ')
      .map(one => one.replace(/^type /, ''))
      // A declaration may also name a function, as in `ReturnType<typeof f>`, or members, as in `Pick<T, 'a'>`.
      .map(one => `type ${one} = any; declare const ${one}: (...input: any[]) => unknown;`)
      .join(' '),
  )
  if (plain !== text) writeFileSync(path, plain)
}

// An installation runs no script, so a package has the add-ons of both architectures.
const addOnOptions =
  { pack: ['--all'], publish: ['--all', '--require'] }[`${process.env['npm_command']}`] ?? []
execFileSync(process.execPath, [join(root, 'native', 'build.mjs'), ...addOnOptions], { stdio: 'inherit' })

const inputs = [metafile, page.metafile, reader.metafile].flatMap(({ inputs }) => Object.keys(inputs))
const others = globSync(
  '{deploy/*.*,registry-contract/contracts/*.sol,examples/sites/{welcome,guestbook}/**/*.*}',
  {
    cwd: root,
  },
)
const packages = ['package.json', 'package-lock.json', 'node_modules/.package-lock.json']
const sources = new Set([...inputs, ...others, ...packages])
recordBuild(
  [...sources].filter(path => existsSync(join(root, path))),
  startedAt,
  commitOf(root),
)

/**
 * A devnet that was started from an earlier build loads some files when it needs them, so in a checkout they stay for a
 * day after they were replaced.
 */
function removeOldFiles(): void {
  const listFile = join(root, 'node_modules', '.cache', 'inxt', 'replaced-files.json')
  const isPacked = ['pack', 'publish'].includes(process.env['npm_command'] ?? '')
  const before = existsSync(listFile) ? JSON.parse(readFileSync(listFile, 'utf8')) : {}
  const replacedAt: Record<string, number> = {}
  for (const name of globSync('**/*.{js,map,ts}', { cwd: dist, exclude: ['node_modules/**'] })) {
    if (files.has(join(dist, name))) continue
    const at = before[name] ?? startedAt
    if (isPacked || name.endsWith('.d.ts') || at < startedAt - 24 * 3600 * 1000) rmSync(join(dist, name))
    else replacedAt[name] = at
  }
  mkdirSync(dirname(listFile), { recursive: true })
  writeFileSync(listFile, JSON.stringify(replacedAt))
  // `npm pack --ignore-scripts` takes the folder as it is.
  const ignored = Object.keys(replacedAt).map(name => `/${name}\n`)
  writeFileSync(join(dist, '.npmignore'), ignored.join(''))
}
