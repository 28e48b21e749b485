// Runs git to read from a repository.

import { type ExecFileException, execFile } from 'node:child_process'
import { existsSync, realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { Fault } from '../../base/fault.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { repositoryOf } from './repository.ts'

const outputBytesMax = 256 * 1024 * 1024
/** Git's other variables, which it sets for hooks, would select another repository, index or work tree. */
const ownSetting = /^GIT_(EXEC_PATH|CONFIG_(GLOBAL|SYSTEM|NOSYSTEM|COUNT|KEY_\d+|VALUE_\d+))$/

/**
 * Returns undefined outside a repository, and if git answers no, as for a commit that it lacks.
 * Fault config/unreadable if git cannot read the repository.
 */
export async function git(folder: string, ...args: string[]): Promise<string | undefined> {
  try {
    return await requireGit(folder, ...args)
  } catch (error) {
    if (typeof ((error as Fault).cause as ExecFileException | undefined)?.code !== 'number') throw error
    // Git has the same exit code for a missing commit and for a repository that it refuses.
    await requireGit(folder, 'rev-parse', '--git-dir')
    return undefined
  }
}

/** Returns undefined only outside a repository. Fault config/unreadable for every failure of git. */
export async function requireGit(folder: string, ...args: string[]): Promise<string | undefined> {
  const repository = existsSync(folder) ? repositoryOf(realpathSync(folder)) : undefined
  const inherited = Object.entries(process.env).filter(
    ([name]) => !name.startsWith('GIT_') || ownSetting.test(name),
  )
  const env = {
    ...Object.fromEntries(inherited),
    // A partial clone would fetch a commit that it lacks.
    GIT_ALLOW_PROTOCOL: '',
    // Git would pass over a damaged repository, and answer for one around it.
    GIT_CEILING_DIRECTORIES: dirname(repository ?? folder),
    GIT_DISCOVERY_ACROSS_FILESYSTEM: '1',
  }
  const options = { cwd: folder, env, timeout: 60_000, maxBuffer: outputBytesMax }
  try {
    return (await promisify(execFile)('git', ['--no-optional-locks', ...args], options)).stdout.trim()
  } catch (cause) {
    if (repository === undefined) return undefined
    const { code, stderr, message } = cause as ExecFileException
    const isMissing = code === 'ENOENT'
    const reason = isMissing ? 'git is not installed' : stderr?.toString().trim() || message
    const lines = `git cannot read the repository ${repository}: ${reason}`.split(/\n\s*/)
    throw new Fault('config/unreadable', lines.map(line => printableText(line)).join('\n'), {
      cause,
      meaning: 'Only git can tell which files are private, and which commit this is.',
      hint: isMissing ? 'Install git.' : 'Correct this, so that `git status` works there.',
    })
  }
}
