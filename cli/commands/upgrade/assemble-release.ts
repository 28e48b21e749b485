// Turns the npm package into a folder that needs nothing else: the content of a release archive.

import { existsSync } from 'node:fs'
import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { readJson } from '../../../base/io/file.ts'
import { installPinned, type Pins } from '../../../base/io/optional-packages.ts'
import { runProgram } from './run-program.ts'

export const launcherIn = (release: string): string => join(release, 'bin', 'inxt')
export const packageIn = (release: string): string => join(release, 'node_modules', 'inxt')

/** Needs npm and its registry. Both paths are absolute. */
export async function assembleRelease(tarball: string, home: string, arch: string): Promise<void> {
  await mkdir(join(home, 'bin'), { recursive: true })
  await installFor(arch, tarball, home)
  const node = join('node_modules', `node-linux-${arch}`)
  // npm skips an optional package whose download fails.
  if (!existsSync(join(home, node))) throw new Fault('edge/not-upgraded', `npm has not installed ${node}`)
  // Only a compiler needs the headers of Node.js.
  await rm(join(home, node, 'include'), { recursive: true, force: true })
  const runtime = join(home, 'runtime')
  const pins = (await readJson(join(packageIn(home), 'base/io/pinned-packages.json'))) as Pins | undefined
  await installPinned([`@cloudflare/workerd-linux-${arch === 'x64' ? '64' : arch}`], runtime, pins)
  await rename(join(runtime, 'node_modules', '@cloudflare'), join(home, 'node_modules', '@cloudflare'))
  await rm(runtime, { recursive: true })
  const loader = arch === 'x64' ? '/lib64/ld-linux-x86-64.so.2' : '/lib/ld-linux-aarch64.so.1'
  const launcher = `#!/bin/sh
if [ ! -e ${loader} ]; then
  echo 'This archive needs Linux on ${arch} with glibc. Systems with musl, such as Alpine, are not supported.' >&2
  exit 1
fi
home=$(dirname "$(dirname "$(readlink -f "$0")")")
exec "$home/${node}/bin/node" "$home/node_modules/inxt/cli/inxt.mjs" "$@"
`
  await writeFile(launcherIn(home), launcher, { mode: 0o755 })
}

interface Lock {
  packages: Record<string, { cpu?: string | string[] }>
}

/** Chooses the native packages in a lock file, because npm 9, as in Debian 13 and Ubuntu 24.04, ignores --cpu. */
async function installFor(arch: string, tarball: string, home: string): Promise<void> {
  const [manifestFile, lockFile] = [join(home, 'package.json'), join(home, 'package-lock.json')]
  const options = ['--include=optional', '--package-lock', '--no-audit', '--no-fund', '--ignore-scripts']
  const npm = (...words: string[]) => runProgram(['npm', ...words, `--prefix=${home}`, ...options])
  await writeFile(manifestFile, JSON.stringify({ dependencies: { inxt: `file:${tarball}` } }))
  await npm('install', '--package-lock-only')
  const lock = (await readJson(lockFile)) as Lock
  for (const [path, entry] of Object.entries(lock.packages)) {
    if (entry.cpu === undefined) continue
    const fits = [entry.cpu].flat().includes(arch) && !path.endsWith('-musl')
    entry.cpu = [fits ? process.arch : 'none']
  }
  await writeFile(lockFile, JSON.stringify(lock))
  await npm('ci')
  // These files name the temporary path of the package.
  for (const file of [lockFile, join(home, 'node_modules/.package-lock.json')])
    await rm(file, { force: true })
  await writeFile(manifestFile, '{ "private": true }\n')
}
