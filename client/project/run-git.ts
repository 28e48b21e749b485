// Runs git to read from a repository.

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

const outputBytesMax = 256 * 1024 * 1024

/** Returns undefined if git is missing, or the folder is not in a repository. */
export async function git(folder: string, ...args: string[]): Promise<string | undefined> {
  // A partial clone would fetch a commit that it lacks.
  const env = { ...process.env, GIT_ALLOW_PROTOCOL: '' }
  const options = { cwd: folder, env, timeout: 10_000, maxBuffer: outputBytesMax }
  const ran = promisify(execFile)('git', ['--no-optional-locks', ...args], options)
  return (await ran.catch(() => undefined))?.stdout.trim()
}
