import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { cidOf, formatCid, rawCodec } from '../../content/dag/cid.ts'
import { contenthashOf } from '../publish/point-name.ts'
import { findOlderCommit, type NextCommit } from './older-commit.ts'
import { notePublished } from './published-here.ts'
import { commit, gitIn } from './testing-repository.ts'

for (const name of ['CI', 'TF_BUILD', 'JENKINS_URL']) delete process.env[name]

const cid = cidOf(rawCodec, Uint8Array.of(1))

/** Bob has published the only commit, in a job that started at the time 100. */
function published(t: TestContext, { isModified = false, isKey = false } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-older-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const live = { root: formatCid(cid), commit: commit(folder, { 'index.html': '1' }), isModified }
  const site = {
    name: 'shop',
    contenthash: contenthashOf(cid),
    notes: async () => [{ at: 100, isPreview: false, versions: [live], signature: '' }],
    publisher: async () => ({ name: 'bob', isKey, isOwn: false }),
  }
  const check = async (next: Partial<NextCommit> = {}) => {
    const found = await findOlderCommit(site, { root: 'next', commit: live.commit, ...next }, folder)
    return found.map(({ what, isWarning }) => `${isWarning ? 'warning' : 'stop'}: ${what}`).join()
  }
  return { folder, live, check }
}

test('of two jobs with one commit, the one that started later wins', async t => {
  const { check } = published(t)
  assert.equal(await check({ liveBeforeBuild: '0x', startedAt: 101 }), '')
  await assert.rejects(check({ liveBeforeBuild: '0x', startedAt: 99 }), /during the build, .*by bob/)
})

test('a workflow that was started by hand counts from the last push only when it is repeated', async t => {
  const { folder, live, check } = published(t)
  const event = join(folder, '.git', 'event.json')
  writeFileSync(event, JSON.stringify({ repository: { pushed_at: new Date(0) } }))
  t.mock.property(process, 'env', { ...process.env, GITHUB_SHA: live.commit, GITHUB_EVENT_PATH: event })
  const overlapping = { liveBeforeBuild: '0x', startedAt: 101 }
  process.env['GITHUB_RUN_ATTEMPT'] = '1'
  assert.equal(await check(overlapping), '')
  process.env['GITHUB_RUN_ATTEMPT'] = '2'
  await assert.rejects(check(overlapping), /during the build/)
  assert.equal(await check(), '')
  writeFileSync(event, '{"repos')
  assert.equal(await check(overlapping), '')
})

test('uncommitted changes are replaced only by their clone, or if a job made them', async t => {
  const { folder, live, check } = published(t, { isModified: true })
  assert.match(await check(), /^stop: .* lacks the uncommitted changes .* which bob published$/)
  const next = { commit: commit(folder, { 'index.html': '2' }) }
  gitIn(folder, ['config', 'user.email', 'ann@example.com'])
  assert.match(await check(next), /^stop/)
  gitIn(folder, ['config', 'user.email', 'eve@example.com'])
  assert.match(await check(next), /^warning/)
  await notePublished(folder, 'shop', live)
  assert.equal(await check(next), '')
  assert.equal(await published(t, { isModified: true, isKey: true }).check(), '')
})

test('the reflog excuses an amended commit, but not an old preview', async t => {
  const { folder, live, check } = published(t)
  gitIn(folder, ['commit', '--amend', '--no-gpg-sign', '-m', 'Amended'])
  const amended = { commit: gitIn(folder, ['rev-parse', 'HEAD']) }
  assert.equal(await check(amended), '')
  gitIn(folder, ['reset', '--hard', live.commit])
  assert.match(await check(amended), /^stop: .* does not contain/)
})
