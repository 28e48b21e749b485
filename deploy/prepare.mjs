// Runs a script of this folder in any checkout: npm does not install the dependencies before `npm pack` or `npm run`,
// and the Node.js of the system may be too old for TypeScript.
//
//   node deploy/prepare.mjs SCRIPT [ARGUMENT…]

import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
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

// npm would report success, and leave a link to a clone that it has deleted (npm/cli#8440). With --install-links, two
// of its processes write to the same folder, and files are lost.
if (process.env.npm_config_global === 'true' && /_cacache.tmp.git-clone/.test(root))
  fail('npm cannot install inxt globally from git. Run `npm pack git+URL`, and install that file.')

if (!['esbuild', 'rolldown', 'typescript'].every(name => existsSync(join(modules, name)))) {
  // The npm 9.2 of Debian and Ubuntu fails at the overrides of package.json, and reports a missing lock file.
  if (/^npm\/\d\./.test(process.env.npm_config_user_agent ?? ''))
    fail('A checkout needs npm 10 or newer. Run `sudo npm install -g npm@11`, and open a new shell.')
  const npm = process.env.npm_execpath ?? fail('The dependencies are missing. Run `npm install` first.')
  console.error('Installing the dependencies of the build.')
  // The options of the calling npm arrive in the environment, and its standard output is the name of the package.
  const local = ['--global=false', '--location=project', `--prefix=${root}`, '--dry-run=false']
  const words = [npm, 'ci', ...local, '--include=dev', '--include=optional', '--ignore-scripts']
  run(process.execPath, words, { cwd: root, stdio: ['ignore', 2, 2] })
}

const installed = join(modules, `node-${process.platform.replace('win32', 'win')}-${process.arch}`, 'bin')
// npm 10 deletes this link with the Node.js of the other platforms, and scripts would then run with that of the system.
const link = join(modules, '.bin', 'node')
if (!existsSync(link) && existsSync(join(installed, 'node'))) {
  rmSync(link, { force: true })
  mkdirSync(dirname(link), { recursive: true })
  symlinkSync(relative(dirname(link), join(installed, 'node')), link)
}
const node =
  Number.parseInt(process.versions.node, 10) >= 26
    ? process.execPath
    : (['node', 'node.exe'].map(name => join(installed, name)).find(existsSync) ??
      fail(`The build needs Node.js 26 on this system. This is Node.js ${process.versions.node}.`))
const [script, ...words] = process.argv.slice(2)
run(node, [join(root, 'deploy', script), ...words], { stdio: 'inherit' })
