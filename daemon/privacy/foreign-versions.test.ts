import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatCid } from '../../content/dag/cid.ts'
import { buildFixture, type Tree } from '../../content/dag/testing-dags.ts'
import { refuseForeignVersions } from './foreign-versions.ts'

test('a preview may contain the version of another site only if its maker can read that anyway', async () => {
  const payroll = { 'index.html': 'salaries' }
  const live = formatCid((await buildFixture(payroll)).root)
  async function check(tree: Tree, { isPublic = false, maySee = false } = {}): Promise<void> {
    const { root, get } = await buildFixture(tree)
    await refuseForeignVersions(formatCid(root), {
      versions: {
        usesOf: cid => (cid === live ? [{ label: 'payroll', kind: 'live', live }] : []),
        isPublic: async () => isPublic,
      },
      maySee: () => maySee,
      get: async cid => get(cid),
      blocksMax: 100,
    })
  }
  await check({ 'index.html': 'blog' })
  for (const tree of [payroll, { deep: { inside: payroll } }]) {
    await assert.rejects(check(tree), { code: 'publish/refused' })
    await check(tree, { isPublic: true })
    await check(tree, { maySee: true })
  }
})
