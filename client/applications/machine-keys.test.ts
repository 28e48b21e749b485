import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openSealedBox } from '../../overlay/io/sealed-box.ts'
import { freshIdentity } from '../../overlay/io/testing-identity.ts'
import { volumePurpose } from '../../services/hosting/application.ts'
import { keepVolumeKeys, sealKey } from './machine-keys.ts'

test('a machine keeps the key of its archives, and a new one gets another', async () => {
  const [old, dropped, added] = [await freshIdentity(), await freshIdentity(), await freshIdentity()]
  const before = sealKey(new Uint8Array(32).fill(7), [old.id, dropped.id], volumePurpose('app'))
  const keys = keepVolumeKeys('app', [old.id, added.id], before)
  assert.deepEqual(Object.keys(keys), [old.id, added.id])
  assert.equal(keys[old.id], before[old.id])
  const opened = openSealedBox(Buffer.from(keys[added.id]!, 'base64url'), added.key, volumePurpose('app'))
  assert.equal(opened.length, 32)
})
