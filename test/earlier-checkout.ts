// The program of an earlier commit, for the tests of upgrades.

import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { projectRoot } from './harness/processes.ts'
import { withRegistries } from './private-network.ts'

/** Release 0.4.0, from which a rolling upgrade is promised. */
export const previousRelease = '12232fd3'

/** Unpacks the commit into a new folder. If its packages differ from ours, installing them takes a minute or two. */
export function checkOutEarlier(commit: string, folder: string): void {
  const ready = process.env['INXT_EARLIER']
  if (ready) return void symlinkSync(ready, folder)
  mkdirSync(folder)
  const archive = execFileSync('git', ['archive', commit], { cwd: projectRoot, maxBuffer: 1 << 30 })
  execFileSync('tar', ['-x', '-C', folder], { input: archive })
  const lockOf = (root: string): string => readFileSync(join(root, 'package-lock.json'), 'utf8')
  const words = ['ci', '--ignore-scripts', '--no-audit', '--no-fund']
  if (lockOf(folder) === lockOf(projectRoot))
    symlinkSync(join(projectRoot, 'node_modules'), join(folder, 'node_modules'))
  else execFileSync(...withRegistries('npm', words), { cwd: folder, stdio: 'inherit' })
}
