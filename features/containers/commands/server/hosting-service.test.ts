import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shippedUnit } from '../../../../cli/commands/edge/systemd-service.ts'
import { gib, mib } from '../../../../config/setting-definition.ts'
import { usualOffer } from './hosting-offer.ts'
import { hostingUnitText } from './hosting-service.ts'

test('both commands of the unit name the installed program', async () => {
  const text = hostingUnitText(await shippedUnit('inxt-hosting'), ['/usr/bin/node', '/opt/a $b/inxt.mjs'])
  assert.equal(text.split('/usr/bin/node "/opt/a $$b/inxt.mjs" edge runtime').length, 3)
  assert.doesNotMatch(text, /\/opt\/inxt\/current/)
})

test('a machine offers all that the edge does not need', () => {
  const offer = (cores: number, memoryBytes: number, freeDiskBytes: number) =>
    Object.values(usualOffer({ cores, memoryBytes, freeDiskBytes }))
  assert.deepEqual(offer(1, 960 * mib, 2 * gib), [1, 448 * mib, gib, 4 * gib])
  assert.deepEqual(offer(8, 16 * gib, 101 * gib), [7, 15 * gib, 20 * gib, 20 * gib])
  assert.deepEqual(offer(2, 4 * gib, 90_000 * gib), [2, 3 * gib, 1024 * gib, 1024 * gib])
})
