import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withTarget } from './publish-target.ts'
import type { PublishOptions } from './site-to-publish.ts'

test("without a production branch, a pull request's job goes live only if it asks to", async t => {
  const target = (options: Partial<PublishOptions>) => withTarget('shop', options as PublishOptions)
  t.mock.property(process, 'env', { GITHUB_REF: 'refs/heads/draft' })
  assert.deepEqual(await target({}), {})
  process.env.GITHUB_REF = 'refs/pull/7/merge'
  assert.deepEqual(await target({}), { preview: true, branch: 'pr-7' })
  assert.deepEqual(await target({ production: true }), { production: true })
})
