import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildFixture } from '../../content/dag/testing-dags.ts'
import { versionFiles } from '../smoke-test/version-files.ts'
import { confirmPreviewBuild } from './preview-build.ts'

test('a build for the address of a preview does not go live unnoticed', async () => {
  const { get, root } = await buildFixture({
    'index.html': '<link rel=stylesheet href=https://pr-7--shop.ipfs.example.test/a.css>',
  })
  const files = versionFiles(get, root)
  const warnings: string[] = []
  await confirmPreviewBuild({ onWarning: text => warnings.push(text) }, 'shop', files)
  assert.match(warnings.join(), /refers to the preview pr-7--shop/)
  const declining = { askFirst: async () => false }
  await assert.rejects(confirmPreviewBuild(declining, 'shop', files), /Nothing was changed/)
  await assert.doesNotReject(confirmPreviewBuild(declining, 'blog', files))
})
