// `npm run test:tools`: installs the missing programs of the system tests. `npm run test:system` runs it first.
// `--debian NAME` and `--conda NAME` add the packages of a long suite. `--only PROGRAM` leaves out the other programs.
//
// Debian starts and enables the server of a package when it installs it. Tests start their own servers, so here none
// is started, and those that the installation has enabled are disabled again.

import { spawnSync } from 'node:child_process'
import { existsSync, globSync, lstatSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { parseArgs } from 'node:util'
import { useTemporaryHome } from './temporary-home.ts'
import { condaFolder, condaPackages, hasProgram, missingPackages, type Tool, valkeyFolder } from './tools.ts'

/** The scripts of a package start its server with one of these. */
const starters = ['invoke-rc.d', 'deb-systemd-invoke', 'service', 'systemctl']
const systemPath = '/usr/sbin:/usr/bin:/sbin:/bin'

const names = { type: 'string', multiple: true, default: [] as string[] } as const
const { values: further } = parseArgs({ options: { debian: names, conda: names, only: names } })
const missing = missingPackages(further.only.length > 0 ? (further.only as Tool[]) : undefined)
const wanted = [...new Set([...missing.debian, ...further.debian.filter(name => !isInDebian(name))])]
const conda = [...new Set([...missing.conda, ...further.conda.filter(name => !isInConda(name))])]
const folderOf = (name: string): string => (name === condaPackages.valkey ? valkeyFolder : condaFolder)
if (conda.length > 0) useTemporaryHome()
for (const [folder, packages] of Map.groupBy(conda, folderOf)) installFromConda(folder, packages)
if (wanted.length > 0 && (process.getuid?.() !== 0 || !hasProgram('apt-get'))) {
  console.log(`Some tests need these Debian packages, which only root can install: ${wanted.join(' ')}\n`)
  process.exitCode = 1
} else if (wanted.length > 0) {
  console.log(`Installing Debian packages for the tests: ${wanted.join(' ')}`)
  const folder = mkdtempSync(join(tmpdir(), 'inxt-apt-'))
  const linksBefore = serviceLinks()
  try {
    for (const name of starters) symlinkSync('/bin/true', join(folder, name))
    install(`${folder}:${systemPath}`)
  } finally {
    for (const link of serviceLinks().difference(linksBefore)) disable(link)
    rmSync(folder, { recursive: true })
  }
}

function isInDebian(name: string): boolean {
  const { stdout } = spawnSync('dpkg-query', ['--status', name], { encoding: 'utf8' })
  return /^Status: \w+ ok installed$/m.test(stdout ?? '')
}

function isInConda(name: string): boolean {
  return globSync(`${name}-[0-9]*.json`, { cwd: join(condaFolder, 'conda-meta') }).length > 0
}

function installFromConda(folder: string, packages: string[]): void {
  console.log(`Installing packages of conda-forge for the tests: ${packages.join(' ')}`)
  const verb = existsSync(join(folder, 'conda-meta')) ? 'install' : 'create'
  const words = [verb, '-qy', '-p', folder, '--override-channels', '-c', 'conda-forge', ...packages]
  const { error, status } = spawnSync('micromamba', words, { stdio: ['ignore', 'ignore', 'inherit'] })
  if (error !== undefined) console.log('They need micromamba: https://mamba.readthedocs.io\n')
  if (status !== 0) process.exitCode = 1
}

function install(scriptPath: string): void {
  /** Returns the last lines of apt's output if it fails. */
  const apt = (...words: string[]): string | undefined => {
    const options = ['-qq', '-o', `DPkg::Path=${scriptPath}`, '-o', 'DPkg::Lock::Timeout=600']
    const { status, stderr, stdout } = spawnSync('apt-get', [...options, ...words], {
      env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
      encoding: 'utf8',
      maxBuffer: 2 ** 26,
    })
    return status === 0 ? undefined : `${stdout}${stderr}`.trim().split('\n').slice(-8).join('\n    ')
  }
  const add = (...names: string[]) => apt('install', '-y', '--no-install-recommends', '--no-remove', ...names)
  const notUpdated = apt('update')
  if (notUpdated !== undefined) console.error(`apt-get update failed:\n    ${notUpdated}`)
  if (add(...wanted) === undefined) return
  // apt gives up on all packages if one of them fails.
  for (const name of wanted) {
    const error = add(name)
    if (error === undefined) continue
    console.error(`The package ${name} could not be installed:\n    ${error}`)
    process.exitCode = 1
  }
}

/** Returns the links by which systemd and SysV init start services. */
function serviceLinks(): Set<string> {
  const paths = globSync(['/etc/systemd/{system,user}/{*,*.wants/*,*.requires/*}', '/etc/rc2.d/S*'])
  return new Set(paths.filter(path => lstatSync(path).isSymbolicLink()))
}

function disable(link: string): void {
  if (link.startsWith('/etc/systemd/')) rmSync(link, { force: true })
  else spawnSync('/usr/sbin/update-rc.d', [basename(link).replace(/^S\d+/, ''), 'disable'])
}
