// Compiles the add-ons: each `.cc` file of this folder becomes a file such as `udp.linux-x64.node`. Users of other
// platforms run it in the installed package, so it is plain JavaScript.
//
// Without Linux, a C++ compiler or the headers of Node.js nothing is built: servers then use `node:dgram` and read the
// files that they send, which is slower. `--all` also builds for the other architecture of the package, with Debian's
// cross compiler. `--require` fails if a file is missing in the end.
//
//   node native/build.mjs [--all] [--require] [--sanitize] [FOLDER/udp.node]

import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'

// Test inputs: native
const folder = import.meta.dirname
const isSanitized = process.argv.includes('--sanitize')
const wanted = process.argv.slice(2).find(word => !word.startsWith('--'))
const sources = readdirSync(folder).filter(name => name.endsWith('.cc'))
const crossCompilers = { x64: 'x86_64-linux-gnu-g++', arm64: 'aarch64-linux-gnu-g++' }
const headerFolders = [join(dirname(dirname(process.execPath)), 'include', 'node'), '/usr/include/node']
const architectures = process.argv.includes('--all') ? Object.keys(crossCompilers) : [process.arch]

for (const arch of architectures) {
  const usual = sources.map(name => join(folder, name.replace('.cc', `.linux-${arch}.node`)))
  const files = wanted === undefined ? usual : [wanted]
  if (process.platform === 'linux')
    for (const file of files) if (isSanitized || !isBuilt(file, arch)) build(file, arch)
  const isRequired = process.argv.includes('--require')
  if ((architectures.length === 1 && !isRequired) || files.every(file => existsSync(file))) continue
  console.error(
    `There are no add-ons for ${arch}. They need Linux, ${crossCompilers[arch] ?? 'g++'} and the headers of Node.js.`,
  )
  if (isRequired) process.exitCode = 1
}

function sourceOf(file) {
  return join(folder, basename(file).replace(/\..*/, '.cc'))
}

/** The add-on names the source that it was compiled from; base/io/native-addon.ts compares it at each start. */
function hashOf(file) {
  const own = basename(sourceOf(file))
  const hash = createHash('sha256')
  for (const name of readdirSync(folder).sort())
    if (name === own || name.endsWith('.h')) hash.update(readFileSync(join(folder, name)))
  return hash.digest('hex')
}

/** An add-on of the package may not load here, for example with another C library. */
function isBuilt(file, arch) {
  try {
    if (arch !== process.arch) return readFileSync(file).includes(hashOf(file))
    return createRequire(import.meta.url)(file).source === hashOf(file)
  } catch {
    return false
  }
}

function build(file, arch) {
  rmSync(file, { force: true })
  const headers = headerFolders.find(path => existsSync(join(path, 'node_api.h')))
  if (headers === undefined) return
  // The optimizer takes six times as long with the checks, and removes what some of them would find.
  const checks = isSanitized ? ['-O0', '-fsanitize=address,undefined', '-g'] : ['-static-libgcc']
  const words = ['-std=c++17', '-O2', '-fPIC', '-shared', '-fno-exceptions', '-fno-rtti', '-Wall', '-Wextra']
  const own = [process.env.CXX, 'g++', 'clang++', 'c++']
  for (const compiler of arch === process.arch ? own : [crossCompilers[arch]]) {
    if (!compiler) continue
    const source = `-DSOURCE_HASH="${hashOf(file)}"`
    const all = [...words, ...checks, source, `-I${headers}`, sourceOf(file), '-Wl,--as-needed', '-o', file]
    const { status, error } = spawnSync(compiler, all, { stdio: 'inherit' })
    if (status === 0) return
    if (error?.code !== 'ENOENT') console.error(`${compiler} could not compile ${sourceOf(file)}.`)
  }
}
