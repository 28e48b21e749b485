// `npm run lock` completes the lock files: every package of every platform has an entry with its hash.
//
// npm drops packages of other platforms if a registry lacks them, after which `npm ci` fails elsewhere. It never adds a
// missing hash to an entry either. So incomplete entries are removed, and npm adds them again.
//
// It also copies the hashes of the packages that commands install on demand (base/io/optional-packages.ts).

import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

interface Entry {
  readonly version?: string
  readonly integrity?: string
  readonly inBundle?: boolean
  readonly link?: boolean
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

interface Lock {
  readonly packages: Record<string, Entry>
}

const root = join(import.meta.dirname, '..')
export const lockFiles = ['', 'test/checkers'].map(folder => join(root, folder, 'package-lock.json'))
const pinnedFile = join(root, 'base', 'io', 'pinned-packages.json')
const onDemand =
  /^node_modules\/(esbuild$|@(esbuild\/|cloudflare\/workerd-|foundry-rs\/anvil-)(linux|darwin|win\w+)-(x|amd|arm)?64$)/

function readLock(file: string): Lock {
  return JSON.parse(readFileSync(file, 'utf8')) as Lock
}

function withoutHash({ packages }: Lock): string[] {
  return Object.entries(packages).flatMap(([path, { integrity, inBundle, link }]) =>
    path === '' || integrity !== undefined || inBundle || link ? [] : path,
  )
}

/** Packages without an entry or without a hash, by their path in node_modules. */
export function incompleteEntries(file: string): readonly string[] {
  const lock = readLock(file)
  const { packages } = lock
  const missing = Object.entries(packages).flatMap(([path, { optionalDependencies = {} }]) =>
    Object.keys(optionalDependencies)
      .filter(name => !(`node_modules/${name}` in packages) && !(`${path}/node_modules/${name}` in packages))
      .map(name => `node_modules/${name}`),
  )
  return [...missing, ...withoutHash(lock)]
}

/** Returns what pinned-packages.json must contain. */
export function packagesToPin(): Record<string, Entry> {
  const pinned = Object.entries(readLock(lockFiles[0]!).packages).flatMap(([path, { version, integrity }]) =>
    onDemand.test(path) ? [[path.replace('node_modules/', ''), { version, integrity }]] : [],
  )
  return Object.fromEntries(pinned)
}

if (import.meta.main) {
  for (const file of lockFiles) {
    const lock = readLock(file)
    for (const path of withoutHash(lock)) delete lock.packages[path]
    writeFileSync(file, `${JSON.stringify(lock, null, 2)}\n`)
    const options = ['--package-lock-only', '--ignore-scripts', '--omit-lockfile-registry-resolved']
    execFileSync('npm', ['install', `--prefix=${dirname(file)}`, ...options], { stdio: 'inherit' })
  }
  writeFileSync(pinnedFile, `${JSON.stringify(packagesToPin(), null, 2)}\n`)
  const left = lockFiles.flatMap(incompleteEntries)
  if (left.length > 0) {
    console.error(`The registry lacks ${left.join(', ')}. Use another one: npm run lock --registry URL`)
    process.exitCode = 1
  }
}
