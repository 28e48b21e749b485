import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { gitSource } from './git-source.ts'

test('only the repository of the working folder runs the programs that its configuration names', async () => {
  await using parent = await mkdtempDisposable(join(tmpdir(), 'inxt-git-'))
  const [folder, mark] = [join(parent.path, 'download'), join(parent.path, 'ran')]
  const git = (...words: string[]) => execFileSync('git', words, { cwd: folder, encoding: 'utf8' }).trim()
  await mkdir(join(folder, 'dist'), { recursive: true })
  await writeFile(join(folder, 'index.html'), 'first')
  git('init', '--initial-branch=main')
  git('add', '.')
  git('-c', 'user.name=Ann', '-c', 'user.email=ann@example.com', 'commit', '--no-gpg-sign', '-m', 'Begin')
  git('config', 'core.fsmonitor', `touch '${mark}'; false`)
  await writeFile(join(folder, 'index.html'), 'changed')
  const source = { commit: git('rev-parse', 'HEAD'), branch: 'main', subject: 'Begin' }
  assert.deepEqual(await gitSource(folder, parent.path), source)
  assert.ok(!existsSync(mark))
  assert.deepEqual(await gitSource(join(folder, 'dist'), folder), { ...source, isModified: true })
  assert.ok(existsSync(mark))
})

test('an untracked folder has no commit, but an ignored output has', async () => {
  await using parent = await mkdtempDisposable(join(tmpdir(), 'inxt-git-'))
  const git = (...words: string[]) =>
    execFileSync('git', words, { cwd: parent.path, encoding: 'utf8' }).trim()
  const add = async (folder: string, file = 'index.html') => {
    await mkdir(join(parent.path, folder), { recursive: true })
    await writeFile(join(parent.path, folder, file), 'dist/')
  }
  await add('.', '.gitignore')
  await add('site')
  git('init', '--initial-branch=main')
  git('add', '.')
  git('-c', 'user.name=Ann', '-c', 'user.email=ann@example.com', 'commit', '--no-gpg-sign', '-m', 'Begin')
  const head = git('rev-parse', 'HEAD')
  const untracked = { flyer: undefined, 'downloads/flyer': undefined, 'dist/.inxt/mysite': undefined }
  const commits = { '.': head, site: head, dist: head, ...untracked }
  for (const [folder, commit] of Object.entries(commits)) {
    await add(folder, 'new.html')
    assert.equal((await gitSource(join(parent.path, folder))).commit, commit, folder)
  }
})
