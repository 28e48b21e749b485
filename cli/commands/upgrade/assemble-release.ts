// Turns the npm package into a folder that needs nothing else: the content of a release archive.

import { globSync } from 'node:fs'
import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readJson } from '../../../base/io/file.ts'
import { installPinned, type Pins } from '../../../base/io/optional-packages.ts'
import { addNode, type NodeRuntime, nodePath } from './node-runtime.ts'
import { runProgram } from './run-program.ts'

export const launcherIn = (release: string): string => join(release, 'bin', 'inxt')
export const packageIn = (release: string): string => join(release, 'node_modules', 'inxt')

/** Needs npm and its registry. Both paths are absolute. */
export async function assembleRelease(
  tarball: string,
  home: string,
  arch: string,
  node: NodeRuntime,
): Promise<void> {
  await mkdir(join(home, 'bin'), { recursive: true })
  await writeFile(join(home, 'package.json'), '{ "private": true }\n')
  const target = [`--prefix=${home}`, '--os=linux', `--cpu=${arch}`, '--libc=glibc', '--include=optional']
  const quiet = ['--no-audit', '--no-fund', '--no-package-lock', '--no-save', '--ignore-scripts']
  await runProgram(['npm', 'install', ...target, ...quiet, tarball])
  await addNode(node, home)
  const otherAddOns = `**/*.{darwin-*,win32-*,linux-${arch === 'x64' ? 'arm64' : 'x64'}*}.node`
  for (const path of globSync(otherAddOns, { cwd: home })) await rm(join(home, path))
  const runtime = join(home, 'runtime')
  const pins = (await readJson(join(packageIn(home), 'base/io/pinned-packages.json'))) as Pins | undefined
  await installPinned([`@cloudflare/workerd-linux-${arch === 'x64' ? '64' : arch}`], runtime, pins)
  await rename(join(runtime, 'node_modules', '@cloudflare'), join(home, 'node_modules', '@cloudflare'))
  await rm(runtime, { recursive: true })
  const loader = arch === 'x64' ? '/lib64/ld-linux-x86-64.so.2' : '/lib/ld-linux-aarch64.so.1'
  // The version gives a release that differs only in its Node.js a folder of its own (releases.ts).
  const launcher = `#!/bin/sh
# Node.js ${node.version}
if [ ! -e ${loader} ]; then
  echo 'This archive needs Linux on ${arch} with glibc. Systems with musl, such as Alpine, are not supported.' >&2
  exit 1
fi
home=$(dirname "$(dirname "$(readlink -f "$0")")")
exec "$home/${nodePath}" "$home/node_modules/inxt/cli/inxt.mjs" "$@"
`
  await writeFile(launcherIn(home), launcher, { mode: 0o755 })
}
