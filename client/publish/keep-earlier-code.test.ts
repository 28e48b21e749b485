import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatCid } from '../../content/dag/cid.ts'
import { buildFixture } from '../../content/dag/testing-dags.ts'
import { findEarlierCode } from '../../registry-contract/signed/earlier-code.ts'
import type { FileChange } from './compare-versions.ts'
import { keepEarlierCode } from './keep-earlier-code.ts'

/** Publishes the live files again, long after the day of the earlier code. */
async function codeAfter(changes: FileChange[] | undefined) {
  const { root: cid, get } = await buildFixture({ 'index.html': 'page' })
  const root = formatCid(cid)
  const replacement = { name: 'shop', live: root, code: { root, days: [1] }, changes }
  return findEarlierCode(await keepEarlierCode({ blocks: { get } } as never, [{ root }], replacement))
}

test('expired code stays in the list, so that edges do not serve it from the last versions again', async () => {
  const { days, isPartial } = (await codeAfter([]))!
  assert.deepEqual([days, isPartial], [[1], false])
})

test('edges search the last versions if the removed files are unknown', async () => {
  assert.equal((await codeAfter(undefined))?.isPartial, true)
})
