// Runs git to read from a repository.

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

/** Returns undefined if git is missing, or the folder is not in a repository. */
export async function git(folder: string, ...args: string[]): Promise<string | undefined> {
  const ran = promisify(execFile)('git', ['--no-optional-locks', ...args], { cwd: folder, timeout: 10_000 })
  return (await ran.catch(() => undefined))?.stdout.trim()
}
