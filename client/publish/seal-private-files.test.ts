import assert from 'node:assert/strict'
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { sealPrivateFiles } from './seal-private-files.ts'

test('a sender cannot test a guess against the code of the machine or of another sender', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-seal-'))
  process.env['XDG_CACHE_HOME'] = join(folder.path, '.cache')
  await writeFile(join(folder.path, '_functions.json'), '{}')
  await writeFile(join(folder.path, '_worker.js'), 'export default { password: "guess" }')
  const scan = await scanFolder(folder.path)
  const pathsOf = async (sender?: string): Promise<string> =>
    [...(await sealPrivateFiles(scan, sender)).scan.files.keys()].join()
  const all = [await pathsOf(), await pathsOf('one'), await pathsOf('two')]
  assert.equal(new Set(all).size, 3)
  assert.equal(await pathsOf('one'), all[1])
})

test('the example of a guarded file is the start page, which alone may be requested unasked', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-seal-'))
  process.env['XDG_CACHE_HOME'] = join(folder.path, '.cache')
  await mkdir(join(folder.path, 'functions'))
  const files = {
    '_functions.json': '{}',
    'functions/_middleware.js': 'export const onRequest = ({ next }) => next()',
    'about.html': 'about',
    'index.html': 'start',
  }
  for (const [path, text] of Object.entries(files)) await writeFile(join(folder.path, path), text)
  const { sealed } = await sealPrivateFiles(await scanFolder(folder.path), undefined)
  assert.deepEqual([sealed?.guardedFiles, sealed?.guardedPath], [2, '/'])
})
