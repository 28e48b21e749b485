// Makes the commands that this process starts use a current build. The dashboard's page exists only in a build.

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { commitOf } from '../base/io/version.ts'
import { isBuildCurrent } from '../cli/current-build.mjs'

const root = join(import.meta.dirname, '..')

export function useBuild(): void {
  if (!isBuildCurrent(commitOf(root)))
    execFileSync(process.execPath, [join(root, 'deploy', 'build.ts')], { stdio: ['ignore', 2, 2] })
  process.env['INXT_BUILT'] = 'on'
}
