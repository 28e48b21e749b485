// The git commit and branch from which a version is published.

import { basename, dirname, resolve } from 'node:path'
import { withoutFault } from '../../base/fault.ts'
import { messageLengthMax } from '../../registry-contract/signed/noted-versions.ts'
import type { GitSource } from '../publish/version-notes.ts'
import { currentBranch } from './git-checkout.ts'
import { privateFolder } from './output-files.ts'
import { git } from './run-git.ts'

/** Build servers check out a commit without its branch, and name the branch in one of these. */
const branchVariables = ['GITHUB_HEAD_REF', 'GITHUB_REF_NAME', 'CI_COMMIT_REF_NAME']

/** Unlike `git status`, this runs no program that the configuration of the repository names. */
export async function gitBranch(folder: string): Promise<string | undefined> {
  // Serving a project needs no git, and a publication reports the failure later.
  if ((await git(folder, 'rev-parse', '--verify', 'HEAD').catch(withoutFault)) === undefined) return undefined
  return branchOf(folder)
}

async function branchOf(folder: string): Promise<string | undefined> {
  const own = await currentBranch(folder)
  return own ?? branchVariables.map(name => process.env[name]).find(Boolean)
}

/** Only the repository of the working folder is asked. Another one may have come with the files of somebody else. */
async function changesOf(folder: string, workingFolder: string): Promise<string | undefined> {
  const [found, own] = await Promise.all(
    [folder, workingFolder].map(one => git(one, 'rev-parse', '--absolute-git-dir')),
  )
  if (own === undefined || found !== own) return undefined
  return git(folder, 'status', '--porcelain', '--untracked-files=no')
}

/** A folder that git ignores is the output of the commit's build, unless it is the starter site of a devnet. */
async function isUntracked(folder: string): Promise<boolean> {
  if (basename(dirname(resolve(folder))) === privateFolder) return true
  const options = ['--others', '--exclude-standard', '--directory', '--no-empty-directory']
  return (await git(folder, '-c', 'core.fsmonitor=false', 'ls-files', ...options)) === './'
}

export async function gitSource(folder: string, workingFolder = '.'): Promise<GitSource> {
  const commit = await git(folder, 'rev-parse', '--verify', 'HEAD')
  if (commit === undefined) return {}
  const [branch, changes, subjects, hasNoCommit] = await Promise.all([
    branchOf(folder),
    changesOf(folder, workingFolder),
    commitSubjects(folder, [commit]),
    isUntracked(folder),
  ])
  const ofBranch = branch ? { branch: branch.slice(0, 255) } : {}
  if (hasNoCommit) return ofBranch
  const subject = subjects
    .get(commit)
    ?.replace(/\p{Cc}+/gu, ' ')
    .slice(0, messageLengthMax)
    .toWellFormed()
    .trim()
  return {
    commit,
    ...ofBranch,
    ...(changes && { isModified: true }),
    ...(subject && { subject }),
  }
}

/** Returns the subjects of those commits that the repository has. */
export async function commitSubjects(
  folder: string,
  commits: readonly string[],
): Promise<Map<string, string>> {
  if (commits.length === 0) return new Map()
  // The configuration of a repository can name a program that checks signatures.
  const options = ['--no-walk', '--ignore-missing', '--no-show-signature', '--format=%H %s']
  const text = await git(folder, 'log', ...options, ...commits, '--').catch(() => undefined)
  const lines = text ? text.split('\n') : []
  return new Map(lines.map(line => [line.split(' ', 1)[0]!, line.split(' ').slice(1).join(' ')]))
}
