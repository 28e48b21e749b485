import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { defaultBranch, readCheckout } from './git-checkout.ts'
import { chooseTarget, type WantedTarget } from './production-branch.ts'

test('only the production branch goes live', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-branch-'))
  const author = '-c user.name=a -c user.email=a@example.org'
  const git = (args: string): string =>
    `${execFileSync('git', `${author} ${args}`.split(' '), { cwd: folder.path, stdio: 'pipe' })}`.trim()
  const target = async (variables = {}, wanted: WantedTarget = {}): Promise<string> => {
    const { isPreview, branch } = chooseTarget('main', await readCheckout(folder.path, variables), wanted)
    return `${isPreview ? 'preview' : 'live'} ${branch}`
  }
  await assert.rejects(target(), /branch of this folder is unknown/)
  assert.equal(await target({}, { production: true }), 'live undefined')
  assert.equal(await target({ GITHUB_REF: 'refs/heads/main' }), 'live main')
  assert.equal(await defaultBranch(folder.path), undefined)
  git('init -b main')
  assert.equal(await target(), 'live main')
  git('commit --allow-empty -m first')
  const first = git('rev-parse HEAD')
  git('checkout -b draft')
  git('commit --allow-empty -m second')
  const second = git('rev-parse HEAD')
  git('tag main')
  assert.equal(await defaultBranch(folder.path), 'main')
  const ofFork = { GITHUB_REF: 'refs/pull/7/merge', GITHUB_HEAD_REF: 'main' }
  for (const [head, variables, wanted, expected] of [
    ['main', {}, {}, 'live main'],
    ['main', {}, { preview: true }, 'preview main'],
    ['main', {}, { branch: 'draft' }, 'preview draft'],
    ['main', ofFork, {}, 'preview pr-7'],
    ['main', ofFork, { branch: 'main' }, 'preview main'],
    ['main', { GITHUB_REF: 'refs/heads/main', GITHUB_HEAD_REF: 'main' }, {}, 'preview pr-main'],
    ['draft', {}, {}, 'preview draft'],
    ['draft', {}, { production: true }, 'live draft'],
    ['draft', { GITHUB_REF: 'refs/heads/main' }, {}, 'preview draft'],
    [first, {}, {}, 'live main'],
    [first, { CI_COMMIT_BRANCH: 'new' }, {}, 'preview new'],
    [first, { GITHUB_REF: 'refs/tags/v1' }, {}, 'preview v1'],
    [second, {}, {}, 'preview detached'],
    [second, { GITHUB_REF: 'refs/heads/main', GITHUB_HEAD_REF: '', GITHUB_SHA: second }, {}, 'live main'],
    [second, { GITHUB_REF: 'refs/heads/main', GITHUB_SHA: first }, {}, 'preview detached'],
    [second, { CI_COMMIT_REF_NAME: 'main', CI_COMMIT_TAG: 'main' }, {}, 'preview main'],
    [second, { CI_COMMIT_REF_NAME: 'main', CI_MERGE_REQUEST_IID: '3' }, {}, 'preview pr-3'],
    [second, { BUILDKITE_BRANCH: 'main', BUILDKITE_PULL_REQUEST: 'false' }, {}, 'live main'],
  ] as const) {
    git(`checkout ${head}`)
    assert.equal(await target(variables, wanted), expected, JSON.stringify([head, variables, wanted]))
  }
  git('symbolic-ref refs/remotes/origin/HEAD refs/remotes/origin/release/2')
  assert.equal(await defaultBranch(folder.path), 'release/2')
})
