import assert from 'node:assert/strict'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { formatCid } from '../../content/dag/cid.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { createSteps } from '../operations/progress.ts'
import { hashFiles, importSite } from './hash-folder.ts'
import { importVersion } from './import-version.ts'

test('a folder restores its version, with its rules for final slashes', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-version-'))
  const { path } = folder
  await writeFile(join(path, 'news.html'), '<link rel=canonical href=/news/>')
  const plain = formatCid((await hashFiles(await scanFolder(path))).root)
  const withRules = formatCid((await importSite(path, { isTemporary: true }, createSteps())).root)
  assert.notEqual(plain, withRules)
  assert.equal(formatCid((await importVersion(path, withRules, {})).imported.root), withRules)
  await writeFile(join(path, 'news.html'), 'changed')
  await assert.rejects(importVersion(path, withRules, {}), { code: 'input/invalid' })
})
