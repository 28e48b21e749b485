import assert from 'node:assert/strict'
import { mkdir, mkdtempDisposable, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { readBucketFolder } from './bucket-folder.ts'

test('symbolic links are followed within the folder, and no file is excluded by its name', async () => {
  await using top = await mkdtempDisposable(join(tmpdir(), 'inxt-bucket-'))
  const folder = join(top.path, 'uploads')
  await mkdir(join(folder, 'images'), { recursive: true })
  for (const file of ['.env', 'images/logo']) await writeFile(join(folder, file), 'abc')
  await writeFile(join(folder, '.inxtignore'), 'images')
  const links = { alias: 'images', logo: 'images/logo' }
  for (const [name, target] of Object.entries(links)) await symlink(target, join(folder, name))
  const files = await readBucketFolder(folder)
  assert.deepEqual(
    files.map(({ key, size }) => `${key} ${size}`),
    ['.env 3', '.inxtignore 6', 'alias/logo 3', 'images/logo 3', 'logo 3'],
  )
})

test('a folder with a path that cannot be stored is refused', async () => {
  await using top = await mkdtempDisposable(join(tmpdir(), 'inxt-bucket-'))
  await writeFile(join(top.path, 'private'), 'abc')
  for (const [target, message] of [
    ['missing', /link: the symbolic link is broken/],
    ['.', /link: the symbolic link points to a folder that contains it/],
    ['../private', /link: the symbolic link points outside the folder/],
  ] as const) {
    await using folder = await mkdtempDisposable(join(top.path, 'uploads-'))
    await symlink(target, join(folder.path, 'link'))
    await assert.rejects(readBucketFolder(folder.path), { code: 'input/invalid', message })
  }
})
