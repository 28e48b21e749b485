import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { cidOf, formatCid, rawCodec } from '../../content/dag/cid.ts'
import { contenthashOf } from '../publish/point-name.ts'
import { findRolledBack } from './rolled-back.ts'
import { commit, gitIn } from './testing-repository.ts'

test('only a commit that contains what a rollback has replaced is questioned', async t => {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-rolled-back-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const change = (text: string) => commit(folder, { 'index.html': text })
  const [good, bad, later] = [change('good'), change('bad'), change('later')]
  gitIn(folder, ['reset', '--hard', good])
  const rewritten = change('rewritten')
  const cid = cidOf(rawCodec, Uint8Array.of(1))
  async function asks(live: string, replaced: string | undefined, next: string): Promise<boolean> {
    const versions = [
      { root: formatCid(cid), commit: live },
      { root: 'replaced', commit: replaced },
    ]
    const notes = async () => [{ at: 1, isPreview: false, versions, signature: '' }]
    const site = { contenthash: contenthashOf(cid), notes }
    return (await findRolledBack(site, { root: 'next', commit: next }, folder)).length > 0
  }
  assert.ok(await asks(good, bad, later))
  assert.ok(await asks(good, bad, bad))
  assert.ok(!(await asks(good, bad, rewritten)), 'the commit was removed from the branch')
  assert.ok(!(await asks(bad, good, later)), 'nothing was rolled back')
  assert.ok(!(await asks(good, good, later)), 'one commit was published twice')
  assert.ok(!(await asks(rewritten, bad, later)), 'the commit was amended')
  assert.ok(!(await asks(good, undefined, later)), 'the replaced version has no commit')
})
