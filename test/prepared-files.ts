// Files that long suites build or download once, and keep for their next run.

import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { readOptionalText } from '../base/io/file.ts'
import { root } from './groups.ts'

/** Calls `create`, unless it has created `path` before from the same `input`. */
export async function prepareOnce(path: string, input: string, create: () => unknown): Promise<void> {
  const stampFile = `${path}.stamp`
  const stamp = hash('sha256', input)
  if (existsSync(path) && (await readOptionalText(stampFile)) === stamp) return
  rmSync(stampFile, { force: true })
  await create()
  writeFileSync(stampFile, stamp)
}

/** Returns a text that changes with any tracked file outside test/. */
export function sourceState(): string {
  const git = (...args: string[]) =>
    execFileSync('git', [...args, '--', ':!test'], { cwd: root, maxBuffer: 1 << 30 })
  return `${git('ls-files', '--stage')}${git('diff')}`
}
