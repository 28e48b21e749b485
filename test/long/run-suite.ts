// Runs one long suite in a process of its own.

import { type StdioOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '../groups.ts'
import type { Suite } from './suites.ts'

interface Options {
  readonly args: readonly string[]
  readonly stdio: StdioOptions
  /** Sends SIGTERM to the suite. */
  readonly signal?: AbortSignal
}

/** Returns why the suite has not passed, or undefined. A skipped test is such a reason. */
export async function runSuite(
  { command, env }: Pick<Suite, 'command' | 'env'>,
  { args, stdio, signal }: Options,
): Promise<string | undefined> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-long-'))
  const skipsFile = join(folder.path, 'skipped')
  const reporters = [
    '--test-reporter=spec',
    '--test-reporter-destination=stdout',
    `--test-reporter=${join(import.meta.dirname, 'skip-reporter.ts')}`,
    `--test-reporter-destination=${skipsFile}`,
  ]
  const words = [...reporters, ...command.split(' '), ...args]
  const child = spawn(process.execPath, words, { cwd: root, env: { ...process.env, ...env }, stdio })
  const stop = (): void => void child.kill()
  signal?.addEventListener('abort', stop)
  const [code, endingSignal] = await once(child, 'exit')
  signal?.removeEventListener('abort', stop)
  if (code !== 0) return `ended with ${endingSignal ?? `exit code ${code}`}`
  const skipped = existsSync(skipsFile) ? readFileSync(skipsFile, 'utf8').trim() : ''
  return skipped === '' ? undefined : `skipped ${skipped.replaceAll('\n', ', ')}`
}
