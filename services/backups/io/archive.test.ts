import assert from 'node:assert/strict'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { fileOf, readArchive, writeArchive } from './archive.ts'

test('an archive that is cut within a file is refused with that cause', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-'))
  const parts: Uint8Array[] = []
  await writeArchive(
    async part => void parts.push(part),
    add => add(fileOf('edge.json', new Uint8Array(4096))),
  )
  const cut = join(folder.path, 'cut.tar')
  await writeFile(cut, gunzipSync(Buffer.concat(parts)).subarray(0, 2048))
  await assert.rejects(readArchive(cut, join(folder.path, 'files')), {
    code: 'state/broken',
    message: /breaks off within a file|Unexpected end of data/,
  })
})

test('the folder of the archives is not called a damaged backup', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-'))
  await assert.rejects(readArchive(folder.path), { code: 'input/invalid', message: /is a folder$/ })
})
