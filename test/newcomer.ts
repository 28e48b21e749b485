// `npm run test:newcomer -- [ARGUMENT …]`: runs `npm test` as a newcomer does, whatever this machine has installed.
//
// The tests run without root, with an empty home folder and empty caches, and without a network. Programs may search
// the system's folders whatever the PATH is, so in a mount namespace these folders contain only what CONTRIBUTING.md
// names. The checkout is mounted where every user can reach it, and stays unchanged. This needs root on Debian.

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmdirSync,
  statSync,
  symlinkSync,
} from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { artifactsCache } from '../registry-contract/io/deployment/compile.ts'
import { root } from './groups.ts'
import { endProcesses, enterPrivateNetwork, processesInPrivateNetwork } from './private-network.ts'

/** Needed beside a minimal Debian, which has the packages of the priority `required`. */
const furtherPackages = ['git', 'openssl']
const programFolders = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin']
/** User and group `nobody`. */
const id = 65_534

const run = (program: string, ...args: string[]): string => execFileSync(program, args, { encoding: 'utf8' })

function mount(folder: string, at: string): string {
  mkdirSync(at, { recursive: true })
  run('mount', '--bind', folder, at)
  return at
}

/** Returns the paths of the programs that a newcomer has, apart from Node.js and npm. */
function systemPrograms(): string[] {
  const required = run('dpkg-query', '--show', `--showformat=\${Priority} \${binary:Package}\n`)
    .split('\n')
    .flatMap(line => /^required (.+)/.exec(line)?.[1] ?? [])
  // Debian chooses one of several awks with a link that no package lists.
  const paths = [
    ...run('dpkg-query', '--listfiles', ...required, ...furtherPackages).split('\n'),
    '/usr/bin/awk',
  ]
  return paths.filter(
    path => programFolders.includes(dirname(path)) && statSync(path, { throwIfNoEntry: false })?.isFile(),
  )
}

/** Afterwards the system's folders have no other programs. */
function hidePrograms(top: string, node: string, npm: string): void {
  const copyOf = (folder: string): string => join(top, 'programs', realpathSync(folder))
  const folders = new Set(programFolders.filter(existsSync).map(folder => realpathSync(folder)))
  for (const folder of folders) mkdirSync(copyOf(folder), { recursive: true })
  for (const path of systemPrograms()) copyFileSync(path, join(copyOf(dirname(path)), basename(path)))
  copyFileSync(node, join(copyOf('/usr/bin'), 'node'))
  const npmScripts = join(mount(dirname(dirname(npm)), join(top, 'npm')), 'bin')
  for (const name of ['npm', 'npx'])
    symlinkSync(join(npmScripts, `${name}-cli.js`), join(copyOf('/usr/bin'), name))
  for (const folder of folders) mount(copyOf(folder), folder)
}

/** Returns an overlay of the checkout, which the newcomer can read and change. */
function mountCheckout(top: string): string {
  const checkout = join(top, 'inxt')
  for (const name of ['inxt', 'changes', 'work']) mkdirSync(join(top, name))
  // The options have no quoting, and the path of the checkout may contain a comma.
  const layers = `lowerdir=${mount(root, join(top, 'original'))},upperdir=${top}/changes,workdir=${top}/work`
  run('mount', '--types', 'overlay', '--options', layers, 'overlay', checkout)
  // `npm install` fills only the cache of the contracts.
  const caches = join('node_modules', '.cache')
  cpSync(artifactsCache, join(top, 'caches', relative(join(root, caches), artifactsCache)), {
    recursive: true,
  })
  mount(join(top, 'caches'), join(checkout, caches))
  // Sources keep their owner if they are readable: a change of the owner would outdate the build.
  const needed = ['(', '-type', 'd', '-o', '!', '-perm', '-o=r', '-o', '-path', `${checkout}/dist/*`, ')']
  const chown = ['-exec', 'chown', '--no-dereference', `${id}:${id}`, '{}', '+']
  run(
    'find',
    checkout,
    '-ignore_readdir_race',
    '-path',
    `${checkout}/.inxt`,
    '-prune',
    '-o',
    ...needed,
    ...chown,
  )
  return checkout
}

async function runTests(top: string, checkout: string): Promise<number> {
  const home = join(top, 'home')
  run('install', '--directory', `--owner=${id}`, `--group=${id}`, home)
  const { CI, LANG, TERM } = process.env
  // In a linked worktree, the repository still belongs to root.
  const git = { GIT_CONFIG_COUNT: '1', GIT_CONFIG_KEY_0: 'safe.directory', GIT_CONFIG_VALUE_0: checkout }
  const env = {
    CI,
    LANG,
    TERM,
    ...git,
    HOME: home,
    PATH: '/usr/bin:/bin',
    npm_config_update_notifier: 'false',
  }
  const options = { cwd: checkout, env, uid: id, gid: id, stdio: 'inherit' } as const
  const npm = spawn('npm', ['test', '--', ...process.argv.slice(2)], options)
  for (const signal of ['SIGINT', 'SIGTERM'])
    process.on(signal, () => endProcesses(processesInPrivateNetwork()))
  const [code] = await once(npm, 'exit')
  return code ?? 1
}

const { npm_node_execpath: node, npm_execpath: npm } = process.env
if (node === undefined || npm === undefined || !enterPrivateNetwork()) {
  console.error('Run `npm run test:newcomer` as root, on a machine that allows namespaces and has `ip`.')
  process.exit(2)
}
process.umask(0o022)
const top = mkdtempSync('/tmp/inxt-newcomer-')
run('mount', '--types', 'tmpfs', '--options', 'mode=755', 'tmpfs', top)
try {
  const checkout = mountCheckout(top)
  hidePrograms(top, node, realpathSync(npm))
  process.exitCode = await runTests(top, checkout)
} finally {
  endProcesses(processesInPrivateNetwork())
  // Never a recursive removal: the checkout is mounted in this folder.
  run('umount', '--lazy', top)
  rmdirSync(top)
}
