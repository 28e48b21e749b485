// The compile cache of the tests. Stripping types and compiling would take a quarter of their time.
//
// Node.js caches only the code that a module runs while it loads, so each edge and command would compile all functions
// that it calls. With these in the cache, an edge takes a seventh less CPU time, but 25 MiB more memory. That suits
// tests, which start hundreds of edges, and not benchmarks, so the folder is not that of `inxt` in this checkout.

import { execFileSync } from 'node:child_process'
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { enableCompileCache, flushCompileCache, getCompileCacheDir } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { Script } from 'node:vm'
import { crc32 } from 'node:zlib'

// Test inputs: none
const root = join(import.meta.dirname, '..')
export const compileCache = join(root, 'node_modules', '.cache', 'inxt', 'test-code')

/** An entry has a header of Node.js that ends with a checksum of the rest (src/compile_cache.cc). */
const checksumAt = 16
const codeAt = 20
/** Position of the hash of V8's flags in compiled code (src/snapshot/code-serializer.h). */
const flagsAt = 12

/** Fills the cache with all functions of the present build. */
export function compileBuild(): void {
  execFileSync(process.execPath, [import.meta.filename], { stdio: 'inherit' })
}

const hashOfFlags = (): number => new Script('').createCachedData().readUInt32LE(flagsAt)

/** The import of a name that no module exports fails after all are compiled, and before any runs. */
async function compileWithoutRunning(files: readonly string[]): Promise<void> {
  const imports = files.map((file, i) => `import { missing as _${i} } from "${pathToFileURL(file)}"`)
  const source = `data:text/javascript,${encodeURIComponent(imports.join('\n'))}`
  await import(source).catch(({ message }: Error) => {
    if (!message.includes("export named 'missing'"))
      console.warn(`The compile cache is incomplete: ${message}`)
  })
  flushCompileCache()
}

/** V8 accepts only code that was compiled with its own flags, although `--no-lazy` changes no function's code. */
function replaceFlags(file: string, from: number, to: number): void {
  const entry = readFileSync(file)
  if (entry.length < codeAt + flagsAt + 4 || entry.readUInt32LE(codeAt + flagsAt) !== from) return
  entry.writeUInt32LE(to, codeAt + flagsAt)
  entry.writeUInt32LE(crc32(entry.subarray(codeAt)), checksumAt)
  writeFileSync(file, entry)
}

async function fillCache(): Promise<void> {
  enableCompileCache(compileCache)
  const folder = getCompileCacheDir()!
  const [build, compiled] = [join(root, 'dist', 'build.json'), join(folder, 'build.json')]
  if (!existsSync(build) || (existsSync(compiled) && readFileSync(compiled).equals(readFileSync(build))))
    return
  const forBrowsers = ['dashboard/*.js', 'dashboard/resolver', 'client/encryption', 'examples']
  const files = globSync('**/*.js', { cwd: join(root, 'dist'), exclude: [...forBrowsers, 'node_modules'] })
  const usualFlags = hashOfFlags()
  setFlagsFromString('--no-lazy')
  const eagerFlags = hashOfFlags()
  await compileWithoutRunning(files.map(file => join(root, 'dist', file)))
  for (const name of globSync('????????', { cwd: folder }))
    replaceFlags(join(folder, name), eagerFlags, usualFlags)
  writeFileSync(compiled, readFileSync(build))
}

if (import.meta.main) await fillCache()
