import assert from 'node:assert/strict'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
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
