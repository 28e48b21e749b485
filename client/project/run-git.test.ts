import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { commit, write } from '../gate/testing-repository.ts'
import { git, requireGit } from './run-git.ts'

function repository(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-git-'))
  t.after(() => rmSync(folder, { recursive: true }))
  commit(folder, { 'www/index.html': '' })
  return folder
}

test('a missing commit or repository is no failure', async t => {
  const folder = repository(t)
  assert.equal(await git(folder, 'cat-file', 'commit', 'a'.repeat(40)), undefined)
  rmSync(join(folder, '.git'), { recursive: true })
  assert.equal(await requireGit(folder, 'ls-files'), undefined)
})

test("a hook's variables do not change the answer", async t => {
  const folder = repository(t)
  const hook = { GIT_DIR: join(folder, '.git'), GIT_INDEX_FILE: 'other', GIT_WORK_TREE: '.' }
  t.mock.property(process, 'env', { ...process.env, ...hook })
  assert.equal(await git(join(folder, 'www'), 'ls-files', '--full-name'), 'www/index.html')
})

test('a damaged repository and a missing git are failures', async t => {
  const folder = repository(t)
  write(folder, { 'www/.git/HEAD': 'damaged', '.git/index': 'damaged' })
  await assert.rejects(git(join(folder, 'www'), 'rev-parse', 'HEAD'), /cannot read the repository .*www: /)
  await assert.rejects(requireGit(folder, 'ls-files'), /\.git\/index/)
  t.mock.property(process, 'env', { ...process.env, PATH: folder })
  await assert.rejects(git(folder, 'rev-parse', 'HEAD'), /git is not installed/)
})
