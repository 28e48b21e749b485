// The programs of earlier commits, for the tests of upgrades.

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempDisposableSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { projectRoot } from './harness/processes.ts'
import { withRegistries } from './private-network.ts'
import { testCache } from './tools.ts'

/** Release 0.10.0. */
export const previousRelease = '9a3ca6726'

/**
 * Returns the folder of a built checkout of the commit, which runs with INXT_BUILT=on. The first call for a commit
 * takes some minutes, unless INXT_EARLIER lists such a checkout, separated from others as in PATH.
 */
export function checkOutEarlier(commit: string): string {
  const id = git('rev-parse', '--verify', `${commit}^{commit}`).toString().trim()
  const listed = process.env['INXT_EARLIER']?.split(delimiter).filter(Boolean) ?? []
  const cached = join(testCache, 'earlier', id)
  const ready = listed.find(folder => builtCommitOf(folder) === id) ?? cached
  if (!existsSync(ready)) install(id, cached)
  return ready
}

function git(...words: string[]): Buffer {
  return execFileSync('git', words, { cwd: projectRoot, maxBuffer: 1 << 30 })
}

function builtCommitOf(folder: string): string | undefined {
  return JSON.parse(readFileSync(join(folder, 'dist', 'build.json'), 'utf8')).commit
}

export function cloneWithPackages(commit: string, folder: string): void {
  const options = { cwd: folder, stdio: 'inherit' } as const
  git('clone', '--quiet', '--shared', '--no-checkout', '.', folder)
  execFileSync('git', ['checkout', '--quiet', '--detach', commit], options)
  execFileSync(...withRegistries('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund']), options)
}

/** Builds in a temporary folder, because Node.js runs no TypeScript below node_modules. */
function install(id: string, target: string): void {
  console.log(`Installing and building ${id}`)
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'inxt-earlier-'))
  const options = { cwd: join(temporary.path, 'checkout'), stdio: 'inherit' } as const
  cloneWithPackages(id, options.cwd)
  execFileSync(process.execPath, [join('deploy', 'build.ts')], options)
  // A move between file systems is a copy, which an interruption would leave incomplete.
  const incomplete = `${target}.incomplete`
  rmSync(incomplete, { recursive: true, force: true })
  mkdirSync(join(target, '..'), { recursive: true })
  execFileSync('mv', [options.cwd, incomplete])
  renameSync(incomplete, target)
}
