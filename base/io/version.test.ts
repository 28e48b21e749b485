import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { commitOf, versionText } from './version.ts'

test('the commit is that of the checkout, and unknown elsewhere', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-version-'))
  const hash = '0123456789abcdef0123456789abcdef01234567'
  const write = async (name: string, text: string): Promise<void> => {
    await mkdir(join(folder, '.git', 'refs', 'heads'), { recursive: true })
    await writeFile(join(folder, '.git', name), `${text}\n`)
  }
  try {
    assert.equal(commitOf(folder), undefined)
    await write('HEAD', hash)
    assert.equal(commitOf(folder), hash)
    await write('HEAD', 'ref: refs/heads/main')
    assert.equal(commitOf(folder), undefined)
    await write('packed-refs', `# pack-refs\n${hash} refs/heads/main`)
    assert.equal(commitOf(folder), hash)
    await write('refs/heads/main', hash.replace('0', 'f'))
    assert.equal(commitOf(folder), hash.replace('0', 'f'))
    const worktree = join(folder, 'linked')
    for (const path of [worktree, join(folder, '.git/worktrees/linked')])
      await mkdir(path, { recursive: true })
    await writeFile(join(worktree, '.git'), 'gitdir: ../.git/worktrees/linked\n')
    await write('worktrees/linked/commondir', '../..')
    await write('worktrees/linked/HEAD', 'ref: refs/heads/other')
    await write('refs/heads/other', hash)
    assert.equal(commitOf(worktree), hash)
  } finally {
    await rm(folder, { recursive: true })
  }
  assert.equal(versionText({ version: '1.2.3', commit: undefined }), '1.2.3')
  assert.equal(versionText({ version: '1.2.3', commit: '0123456' }), '1.2.3 (commit 0123456)')
})
