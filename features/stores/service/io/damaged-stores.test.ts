// A running edge finds damage in stores.sqlite.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { withoutFault } from '../../../../base/fault.ts'
import { eventually } from '../../../../base/io/eventually.ts'
import { damageFile } from '../../../../base/io/testing-damage.ts'
import { isComplete } from '../../../../services/key-value/store-log.ts'
import { openTestStores } from './testing-stores.ts'

const lasting = { metadata: undefined, expiresAt: undefined }

describe('a damaged store', { concurrency: true }, () => {
  for (const count of [1, 2, 3])
    test(count === 1 ? 'is refused by an only edge' : `returns by itself with ${count} edges`, async () => {
      await using stack = new AsyncDisposableStack()
      const edges = await openTestStores(stack, { edges: count, settings: {}, isOnDisk: true })
      const [shop, blog] = ['shop objects', 'blog objects']
      const value = Buffer.from('precious'.repeat(4000))
      await edges[0]!.keysOf(shop).put('key', value, lasting)
      await edges[0]!.keysOf(blog).put('key', Buffer.from('other'), lasting)
      const { keysOf, logs, damage, path, runTasks } = edges.find(edge => edge.leads(shop))!
      await damageFile(`${path}-wal`, 'a flipped bit', 'precious'.repeat(500))
      await damage.scrub()
      assert(logs.hasLost(shop) && !logs.hasLost(blog))
      const serves = (space: string, expected: Buffer) =>
        eventually(`${space} is served`, async () => {
          const found = await keysOf(space)
            .get('key')
            .then(one => one?.value ?? [], withoutFault)
          if (found !== undefined) assert.deepEqual(Buffer.from(found), expected)
          return found !== undefined
        })
      await serves(blog, Buffer.from('other'))
      if (count === 1) {
        await assert.rejects(keysOf(shop).get('key'), /is damaged/)
        return assert.rejects(keysOf(shop).put('key', value, lasting), /is damaged/)
      }
      await eventually('the damage is resolved', () => runTasks().then(() => damage.list().length === 0))
      assert(isComplete(logs.of(shop)))
      await serves(shop, value)
    })
})
