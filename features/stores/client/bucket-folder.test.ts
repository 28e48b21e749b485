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
  for (const file of ['../private', '.env', 'images/logo']) await writeFile(join(folder, file), 'abc')
  await writeFile(join(folder, '.inxtignore'), 'images')
  const links = { alias: 'images', broken: 'missing', logo: 'images/logo', loop: '.', outside: '../private' }
  for (const [name, target] of Object.entries(links)) await symlink(target, join(folder, name))
  const { files, skipped } = await readBucketFolder(folder)
  assert.deepEqual(
    files.map(({ key, size }) => `${key} ${size}`),
    ['.env 3', '.inxtignore 6', 'alias/logo 3', 'images/logo 3', 'logo 3'],
  )
  assert.deepEqual(skipped, [
    'broken: the symbolic link is broken',
    'loop: the symbolic link points to a folder that contains it',
    'outside: the symbolic link points outside the folder',
  ])
})
