import assert from 'node:assert/strict'
import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { openSealedBox } from '../../overlay/io/sealed-box.ts'
import { freshIdentity } from '../../overlay/io/testing-identity.ts'
import { volumePurpose } from '../../services/hosting/application.ts'
import { keepVolumeKeys, saveVolumeKey, sealKey } from './machine-keys.ts'

test('a machine keeps the key of its archives, and a new one gets another', async () => {
  const [old, dropped, added] = [await freshIdentity(), await freshIdentity(), await freshIdentity()]
  const before = sealKey(new Uint8Array(32).fill(7), [old.id, dropped.id], volumePurpose('app'))
  const keys = keepVolumeKeys('app', [old.id, added.id], before)
  assert.deepEqual(Object.keys(keys), [old.id, added.id])
  assert.equal(keys[old.id], before[old.id])
  const opened = openSealedBox(Buffer.from(keys[added.id]!, 'base64url'), added.key, volumePurpose('app'))
  assert.equal(opened.length, 32)
})

test('the key file for release 0.3.0 is written once, and an unwritable folder is no error', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-keys-'))
  const file = join(folder.path, 'applications', 'app.inxt.json')
  await saveVolumeKey('app.inxt', folder.path)
  const text = await readFile(file, 'utf8')
  assert.equal(Buffer.from(JSON.parse(text).key, 'base64url').length, 32)
  await saveVolumeKey('app.inxt', folder.path)
  assert.equal(await readFile(file, 'utf8'), text)
  await assert.doesNotReject(saveVolumeKey('app.inxt', file))
})
