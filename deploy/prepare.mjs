// Runs a script of this folder in any checkout: npm does not install the dependencies before `npm pack` or `npm run`,
// and an older Node.js would fail at TypeScript with a misleading error.
//
//   node deploy/prepare.mjs SCRIPT [ARGUMENT…]

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = dirname(dirname(fileURLToPath(import.meta.url)))
const modules = join(root, 'node_modules')

function fail(message) {
  console.error(message)
  process.exit(1)
}

function run(program, words, options) {
  const { status, error } = spawnSync(program, words, options)
  if (error !== undefined) fail(`${program} did not run: ${error.message}`)
  if (status !== 0) process.exit(status ?? 1)
}

if (Number.parseInt(process.versions.node, 10) < 26)
  fail(
    `inxt needs Node.js 26 or newer. This is Node.js ${process.versions.node}.\nInstall it from https://nodejs.org/en/download.`,
  )

// npm would report success, and leave a link to a clone that it has deleted (npm/cli#8440). With --install-links, two
// of its processes write to the same folder, and files are lost.
if (process.env.npm_config_global === 'true' && /_cacache.tmp.git-clone/.test(root))
  fail('npm cannot install inxt globally from git. Run `npm pack git+URL`, and install that file.')

if (!['esbuild', 'rolldown', 'typescript'].every(name => existsSync(join(modules, name)))) {
  const npm = process.env.npm_execpath ?? fail('The dependencies are missing. Run `npm install` first.')
  console.error('Installing the dependencies of the build.')
  // The options of the calling npm arrive in the environment, and its standard output is the name of the package.
  const local = ['--global=false', '--location=project', `--prefix=${root}`, '--dry-run=false']
  const words = [npm, 'ci', ...local, '--include=dev', '--include=optional', '--ignore-scripts']
  run(process.execPath, words, { cwd: root, stdio: ['ignore', 2, 2] })
}

const [script, ...words] = process.argv.slice(2)
run(process.execPath, [join(root, 'deploy', script), ...words], { stdio: 'inherit' })
