import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { folderFormat, formatOfFolder, markFolder } from './folder-format.ts'

test('a data folder is marked once; one of a newer version is used and keeps its mark', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-format-'))
  const file = join(folder, 'format.json')
  const warnings: unknown[] = []
  const log = { warn: (...words: unknown[]) => void warnings.push(words) }
  try {
    for (const before of [undefined, '', '{', '{"version":1}']) {
      if (before !== undefined) await writeFile(file, before)
      if (before === '' || before === '{')
        await assert.rejects(formatOfFolder(folder), { code: 'state/broken' })
      else assert.equal(await formatOfFolder(folder), 1)
      await markFolder(folder, log)
      assert.equal(JSON.parse(await readFile(file, 'utf8')).version, folderFormat)
    }
    warnings.length = 0
    await writeFile(file, '{"version":99}')
    await markFolder(folder, log)
    assert.equal(warnings.length, 1)
    assert.equal(await readFile(file, 'utf8'), '{"version":99}')
  } finally {
    await rm(folder, { recursive: true })
  }
})
