import assert from 'node:assert/strict'
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { formatCid } from '../../content/dag/cid.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { createSteps } from '../operations/progress.ts'
import { prepareFolder } from '../project/folder-request.ts'
import { Project } from '../project/project.ts'
import { hashFiles, importSite } from './hash-folder.ts'
import { importVersion } from './import-version.ts'

test('a folder restores its version, with or without rules for final slashes', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-version-'))
  const { path } = folder
  await writeFile(join(path, 'news.html'), '<link rel=canonical href=/news/>')
  const plain = formatCid((await hashFiles(await scanFolder(path))).root)
  const withRules = formatCid((await importSite(path, { isTemporary: true }, createSteps())).root)
  assert.notEqual(plain, withRules)
  for (const root of [plain, withRules])
    assert.equal(formatCid((await importVersion(path, root, {})).imported.root), root)
  await writeFile(join(path, 'news.html'), 'changed')
  await assert.rejects(importVersion(path, withRules, {}), { code: 'input/invalid' })
})

test("a project restores its version of release 0.5.0, which ignored the host's setting", async () => {
  await using project = await mkdtempDisposable(join(tmpdir(), 'inxt-version-'))
  const path = join(project.path, 'public')
  await mkdir(path)
  await writeFile(join(path, 'news.html'), 'news')
  await writeFile(join(project.path, 'vercel.json'), '{"trailingSlash":true,"outputDirectory":"public"}')
  const root = formatCid((await hashFiles(await scanFolder(path))).root)
  const files = await prepareFolder(await Project.around(path, { isPreview: false }), path, {})
  assert.ok(files.generated?.has('_headers'))
  assert.equal(formatCid((await importVersion(path, root, files)).imported.root), root)
})
