// An edge and the commands of today show what each recorded release showed of its private network. The edge has no
// Redis, so released-stores.test.ts checks the key-value store and the function that reads it.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { earlierVersionsIn } from '../../services/io/earlier-releases/folder-note.ts'
import { lostIn } from '../releases/compare-json.ts'
import { releasesWith } from '../releases/recordings.ts'
import * as sample from '../releases/sample-network.ts'
import { needsEngine, openReleasedNetwork, type ReleasedNetwork } from './released-network.ts'

/** A counter appears with its first event, and only some builds know their commit. */
const transient = /\/inxt\/status\.(counts\.|commit:)/

for (const version of releasesWith('data.tar.gz'))
  describe(`the network of release ${version}`, () => {
    const stack = new AsyncDisposableStack()
    let network: ReleasedNetwork
    const visit = () => sample.visitNetwork(network.recorded('release.json').previewUrl, sample.staticPaths)

    before(async () => {
      network = await openReleasedNetwork(version, { engine: 'off' }, stack)
    })
    after(() => stack.disposeAsync())

    test('visitors get the site with its rules and preview', async () => {
      const { visits } = network.recorded('release.json')
      delete visits[`http://shop.${sample.suffix}${sample.functionPath}`]
      assert.deepEqual(await visit(), visits)
    })

    test('commands print the same data and fields', async () => {
      assert.deepEqual(await network.lostOutputs(line => !needsEngine(line)), [])
    })

    test('responses have the same fields', async () => {
      const responses = await sample.callPublicRoutes(network.folder)
      const lost = lostIn(network.recorded('responses.json'), responses, () => false)
      assert.deepEqual(
        lost.filter(line => !transient.test(line)),
        [],
      )
    })

    test('only a version of release 0.4.0 keeps the defaults of that release', () => {
      const { content: cid } = network.recorded('outputs.json')['name show shop']
      assert.match(cid, /^baf/)
      const isEarlier = earlierVersionsIn(join(network.folder, 'edge'))
      assert.equal(isEarlier('shop', cid), version === '0.4.0')
      assert.equal(isEarlier('new-site', cid), false)
    })

    test('the members keep their roles, and the first version can be made live again', async () => {
      await assert.rejects(network.run('ben', 'rollback shop --yes'), /viewer/)
      await network.run('ada', 'rollback shop --yes')
      assert.equal((await visit())[`http://shop.${sample.suffix}/`], 'the first version')
    })
  })
