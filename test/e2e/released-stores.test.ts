// An edge with Redis serves the key-value store of each recorded release. released-data.test.ts checks the other data.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { releasesWith } from '../releases/recordings.ts'
import * as sample from '../releases/sample-network.ts'
import { toolsMissing } from '../tools.ts'
import { needsEngine, openReleasedNetwork, type ReleasedNetwork } from './released-network.ts'

for (const version of releasesWith('data.tar.gz'))
  describe(`the store of release ${version}`, { skip: toolsMissing('redis-check-rdb', 'bwrap') }, () => {
    const stack = new AsyncDisposableStack()
    let network: ReleasedNetwork

    before(async () => {
      network = await openReleasedNetwork(version, 'auto', stack)
    })
    after(() => stack.disposeAsync())

    test('visitors get the site with its secret, values, rows and objects', async () => {
      const { previewUrl, visits } = network.recorded('release.json')
      assert.deepEqual(await sample.visitNetwork(previewUrl), visits)
    })

    test('commands print the same data and fields', async () => {
      assert.deepEqual(await network.lostOutputs(needsEngine), [])
    })

    test("the API token lists the site's keys, and none of the edge's own", async () => {
      const { keys } = (await network.run('builder', 'kv list shop')) as { keys: { key: string }[] }
      assert.deepEqual(
        keys.map(({ key }) => key),
        ['SESSIONS:first', 'note'],
      )
    })
  })
