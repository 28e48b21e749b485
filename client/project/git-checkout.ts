// What is checked out: a branch, a pull request, a tag or only a commit.
//
// CI services check out a detached commit, and describe it in environment variables.

import { git } from './run-git.ts'

export type Checkout =
  | { readonly kind: 'branch' | 'tag'; readonly name: string }
  | { readonly kind: 'pull request'; readonly id: string }
  /** `tipOf` has the local branches and those of `origin` that point to the commit. */
  | { readonly kind: 'commit'; readonly tipOf: readonly string[] }

type Variables = Readonly<Record<string, string | undefined>>

/** Of GitLab, Bitbucket, Woodpecker, Drone, Buildkite, Travis, CircleCI, Azure and Jenkins. */
const variableNames = {
  pullRequest: [
    'CI_MERGE_REQUEST_IID',
    'CI_EXTERNAL_PULL_REQUEST_IID',
    'BITBUCKET_PR_ID',
    'CI_COMMIT_PULL_REQUEST',
    'DRONE_PULL_REQUEST',
    'BUILDKITE_PULL_REQUEST',
    'TRAVIS_PULL_REQUEST',
    'CIRCLE_PR_NUMBER',
    'SYSTEM_PULLREQUEST_PULLREQUESTID',
    'CHANGE_ID',
  ],
  tag: ['CI_COMMIT_TAG', 'BITBUCKET_TAG', 'DRONE_TAG', 'BUILDKITE_TAG', 'TRAVIS_TAG', 'CIRCLE_TAG'],
  branch: [
    'GITHUB_REF_NAME',
    'CI_COMMIT_BRANCH',
    'CI_COMMIT_REF_NAME',
    'BITBUCKET_BRANCH',
    'DRONE_BRANCH',
    'BUILDKITE_BRANCH',
    'TRAVIS_BRANCH',
    'CIRCLE_BRANCH',
    'BRANCH_NAME',
  ],
  commit: ['GITHUB_SHA', 'CI_COMMIT_SHA'],
}

/** Returns undefined if neither git nor a CI service knows it. */
export async function readCheckout(folder: string, variables: Variables): Promise<Checkout | undefined> {
  const job = checkoutOfJob(variables)
  // The branch of a fork can have any name.
  if (job?.kind === 'pull request') return job
  const branch = await currentBranch(folder)
  if (branch !== undefined) return { kind: 'branch', name: branch }
  const commit = await git(folder, 'rev-parse', '--verify', 'HEAD')
  if (commit === undefined) return job
  // A job of the default branch, such as one that a comment has started, may check out any other commit.
  const jobCommit = firstSet(variables, variableNames.commit) ?? commit
  if (job !== undefined && jobCommit === commit) return job
  return { kind: 'commit', tipOf: await listBranches(folder, '--points-at=HEAD') }
}

/** Returns the default branch of `origin`, else `main` or `master`, else the current one. */
export async function defaultBranch(folder: string): Promise<string | undefined> {
  const ofOrigin = await git(folder, 'symbolic-ref', 'refs/remotes/origin/HEAD')
  if (ofOrigin !== undefined) return branchName(ofOrigin)
  const [branches, current] = await Promise.all([listBranches(folder), currentBranch(folder)])
  const usual = ['main', 'master'].filter(name => branches.includes(name))
  return usual.find(name => name === current) ?? usual[0] ?? current
}

/** Lists the local branches and those of `origin`. */
export async function listBranches(folder: string, ...filters: string[]): Promise<string[]> {
  const args = ['--format=%(refname)', ...filters, 'refs/heads', 'refs/remotes/origin']
  const refs = await git(folder, 'for-each-ref', ...args)
  return refs ? refs.split('\n').map(branchName) : []
}

export async function currentBranch(folder: string): Promise<string | undefined> {
  // With --short, git answers "heads/main" if a tag has the same name.
  const ref = await git(folder, 'symbolic-ref', 'HEAD')
  return ref && branchName(ref)
}

function branchName(ref: string): string {
  return ref.replace(/^refs\/(heads|remotes\/origin)\//, '')
}

/** Azure and Jenkins do not set `CI`. */
export function isCiJob({ CI = '', TF_BUILD, JENKINS_URL }: Variables): boolean {
  return !/^(false|0|)$/i.test(CI) || Boolean(TF_BUILD || JENKINS_URL)
}

export function checkoutOfJob(variables: Variables): Checkout | undefined {
  const ref = firstSet(variables, ['GITHUB_REF', 'BUILD_SOURCEBRANCH']) ?? ''
  const id =
    /^refs\/pull\/(\d+)\//.exec(ref)?.[1] ??
    // GitHub's pull_request_target has the ref of the base branch, and no number.
    firstSet(variables, [...variableNames.pullRequest, 'GITHUB_HEAD_REF'])
  if (id !== undefined) return { kind: 'pull request', id }
  const tag = /^refs\/tags\/(.+)/.exec(ref)?.[1] ?? firstSet(variables, variableNames.tag)
  if (tag !== undefined) return { kind: 'tag', name: tag }
  const branch = /^refs\/heads\/(.+)/.exec(ref)?.[1] ?? firstSet(variables, variableNames.branch)
  return branch === undefined ? undefined : { kind: 'branch', name: branch }
}

/** Buildkite and Travis set "false" outside a pull request. */
function firstSet(variables: Variables, names: readonly string[]): string | undefined {
  const isSet = (name: string): boolean =>
    Boolean(variables[name]) && !(name.endsWith('_PULL_REQUEST') && variables[name] === 'false')
  const name = names.find(isSet)
  return name && variables[name]
}
