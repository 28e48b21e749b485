// Runs a script of this folder in any checkout: npm does not install the dependencies before `npm pack` or `npm run`,
// and an older Node.js would fail at TypeScript with a misleading error.
//
//   node deploy/prepare.mjs SCRIPT [ARGUMENT…]

import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, realpathSync, renameSync, unlinkSync } from 'node:fs'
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

if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error(`inxt needs Node.js 26 or newer. This is Node.js ${process.versions.node}.`)
  fail('Install it from https://nodejs.org/en/download.')
}

/**
 * For `npm install -g git+URL`, npm runs a second `npm install` in its temporary clone, which inherits `-g`. That one
 * renames the folder that the first is about to fill, and links the clone in its place. npm would report success, and
 * delete the clone (npm/cli#8440). So this puts the folder back.
 *
 * The first npm must not write to the folder meanwhile. `bundleDependencies` in package.json ensures that: npm unpacks
 * a package that has some before it unpacks any of its dependencies.
 */
function undoGlobalLink(prefix) {
  const packages = join(prefix, process.platform === 'win32' ? '' : 'lib', 'node_modules')
  const link = join(packages, 'inxt')
  if (!existsSync(link) || realpathSync(link) !== root) return
  const renamed = readdirSync(packages).filter(name => /^\.inxt-[a-z\d]{8}$/i.test(name))
  if (renamed.length !== 1)
    fail('This npm cannot install inxt globally from git. Run `npm pack git+URL`, and install that file.')
  unlinkSync(link)
  renameSync(join(packages, renamed[0]), link)
}

const { npm_config_global_prefix: globalPrefix } = process.env
if (globalPrefix && /_cacache.tmp.git-clone/.test(root)) undoGlobalLink(globalPrefix)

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
