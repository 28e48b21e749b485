// Makes the commands that this process starts use a current build. The dashboard's page exists only in a build.

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { commitOf } from '../base/io/version.ts'
import { isBuildCurrent } from '../cli/current-build.mjs'

const root = join(import.meta.dirname, '..')

function runIfOutdated([program, ...words]: readonly string[]): void {
  if (!isBuildCurrent(commitOf(root))) execFileSync(program!, words, { stdio: ['ignore', 2, 2] })
}

export function useBuild(): void {
  // Concurrent builds delete each other's files, so runs take a lock and check again once they hold it.
  const lock = process.platform === 'linux' ? ['flock', join(root, 'deploy')] : []
  runIfOutdated([...lock, process.execPath, import.meta.filename])
  process.env['INXT_BUILT'] = 'on'
}

if (import.meta.main) runIfOutdated([process.execPath, join(root, 'deploy', 'build.ts')])
