import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildFixture, type Tree } from '../../content/dag/testing-dags.ts'
import { siteFormat } from '../../edge/sites/rule-files.ts'
import type { Session, SessionOptions } from './publication-session.ts'
import { requireReadable } from './site-format.ts'

const current = { content: { siteFormat }, chain: {} }
const behind = { content: {}, chain: {} }
const encrypted = { _private: { info: JSON.stringify({ keyId: 'a'.repeat(32), hasProtectedFiles: true }) } }
const withHttp = { '_proxy.json': '{"allowHttp":true}' }

async function check(
  tree: Tree,
  second: object | undefined,
  options: Partial<SessionOptions> = {},
  isReturn = false,
) {
  const { root, get } = await buildFixture(tree)
  const reports = [current, second].map((status, i) => ({ edge: { address: `192.0.2.${i + 1}` }, status }))
  await requireReadable({ reports, blocks: { get } } as unknown as Session, root, options, { isReturn })
}

test('a version does not go live while an edge would close its site', async () => {
  for (const [tree, message] of [
    [encrypted, /^192.0.2.2 cannot read the encrypted rule files/],
    [withHttp, /^192.0.2.2 cannot read the allowHttp/],
  ] as const) {
    await assert.rejects(check(tree, behind), { code: 'edge/failed', message, hint: /Upgrade 192.0.2.2/ })
    const warnings: string[] = []
    await check(tree, behind, { skipTrial: true, onWarning: text => warnings.push(text) })
    assert.match(warnings.join(), message)
    await check(tree, current)
    await check(tree, undefined)
  }
})

test("another operator's edge does not stop a rollback, but an edge of a private network does", async () => {
  const warnings: string[] = []
  await check(encrypted, behind, { onWarning: text => warnings.push(text) }, true)
  assert.match(warnings.join(), /^192.0.2.2 cannot read the encrypted rule files/)
  const own = { ...behind, chain: { sequencer: '192.0.2.1' } }
  await assert.rejects(check(withHttp, own, {}, true), { code: 'edge/failed' })
})

test('an ordinary version goes live beside an edge with an older format', async () => {
  await assert.doesNotReject(check({ 'index.html': 'a', '_proxy.json': '{"httpsOnly":true}' }, behind))
})
