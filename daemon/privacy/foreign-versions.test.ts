import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatCid } from '../../content/dag/cid.ts'
import { buildFixture, type Tree } from '../../content/dag/testing-dags.ts'
import { refuseForeignVersions } from './foreign-versions.ts'

test('a foreign version is found at the root and in any folder', async () => {
  const payroll = { 'index.html': 'salaries' }
  const live = formatCid((await buildFixture(payroll)).root)
  async function check(tree: Tree): Promise<void> {
    const { root, get } = await buildFixture(tree)
    await refuseForeignVersions(formatCid(root), {
      isForeign: async cid => cid === live,
      get: async cid => get(cid),
      blocksMax: 100,
    })
  }
  await check({ 'index.html': 'blog' })
  for (const tree of [payroll, { deep: { inside: payroll } }])
    await assert.rejects(check(tree), { code: 'publish/refused' })
})
