// `npm run bundle` packs a release that needs nothing on the target machine: the program, its libraries and Node.js in
// one archive, `inxt-VERSION-linux-ARCH.tar.gz`. The Ansible role and the container image install it.
//
//   npm run bundle -- [--arch x64|arm64] [--out FOLDER]

import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { installPinned } from '../base/io/optional-packages.ts'
import packageJson from '../package.json' with { type: 'json' }

const { values } = parseArgs({
  options: {
    arch: { type: 'string', default: process.arch },
    out: { type: 'string', default: '.' },
  },
})
const { arch } = values
if (arch !== 'x64' && arch !== 'arm64') throw new Error(`--arch ${arch}: use x64 or arm64`)

const root = join(import.meta.dirname, '..')
const out = resolve(values.out)
const work = mkdtempSync(join(tmpdir(), 'inxt-bundle-'))
try {
  const name = `inxt-${packageJson.version}-linux-${arch}`
  const home = join(work, name)
  mkdirSync(join(home, 'bin'), { recursive: true })
  const addOns = arch === process.arch ? ['--require'] : ['--all', '--require']
  execFileSync(process.execPath, [join(root, 'native', 'build.mjs'), ...addOns], { stdio: 'inherit' })
  execFileSync('npm', ['pack', '--pack-destination', work], { cwd: root, stdio: 'inherit' })
  const tarball = readdirSync(work).find(file => file.endsWith('.tgz'))!
  writeFileSync(join(home, 'package.json'), '{ "private": true }\n')
  const target = ['--os=linux', `--cpu=${arch}`, '--libc=glibc']
  const quiet = ['--no-audit', '--no-fund', '--no-package-lock', '--ignore-scripts']
  execFileSync('npm', ['install', ...target, ...quiet, join(work, tarball)], { cwd: home, stdio: 'inherit' })
  // Only a compiler needs the headers of Node.js.
  rmSync(join(home, 'node_modules', `node-linux-${arch}`, 'include'), { recursive: true, force: true })
  // An edge must run functions without npm and its registry.
  await installPinned([`@cloudflare/workerd-linux-${arch === 'x64' ? '64' : arch}`], join(work, 'runtime'))
  renameSync(join(work, 'runtime', 'node_modules', '@cloudflare'), join(home, 'node_modules', '@cloudflare'))
  const start = join(home, 'bin', 'inxt')
  const loader = arch === 'x64' ? '/lib64/ld-linux-x86-64.so.2' : '/lib/ld-linux-aarch64.so.1'
  writeFileSync(
    start,
    `#!/bin/sh
if [ ! -e ${loader} ]; then
  echo 'This archive needs Linux on ${arch} with glibc. Systems with musl, such as Alpine, are not supported.' >&2
  exit 1
fi
home=$(dirname "$(dirname "$(readlink -f "$0")")")
exec "$home/node_modules/node-linux-${arch}/bin/node" "$home/node_modules/inxt/cli/inxt.mjs" "$@"
`,
  )
  chmodSync(start, 0o755)
  mkdirSync(out, { recursive: true })
  const archive = join(out, `${name}.tar.gz`)
  execFileSync('tar', ['--owner=0', '--group=0', '-czf', archive, '-C', work, name])
  console.log(archive)
} finally {
  rmSync(work, { recursive: true, force: true })
}
