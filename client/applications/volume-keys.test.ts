import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { openIdentity } from '../../overlay/io/identity.ts'
import { sealVolumeKeys } from './volume-keys.ts'

test('a colleague deploys an application with volumes without the key of the first publisher', async t => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-volume-keys-'))
  const settings = process.env['XDG_CONFIG_HOME']
  t.after(() => {
    if (settings === undefined) delete process.env['XDG_CONFIG_HOME']
    else process.env['XDG_CONFIG_HOME'] = settings
  })
  const [old, added] = await Promise.all(
    ['old', 'added'].map(async name => (await openIdentity(join(folder.path, `${name}.pem`))).id),
  )
  process.env['XDG_CONFIG_HOME'] = join(folder.path, 'first')
  const before = await sealVolumeKeys('app', 'inxt', { peers: [old!], before: undefined, silent: [] })
  process.env['XDG_CONFIG_HOME'] = join(folder.path, 'colleague')
  const next = { peers: [old!, added!], before }
  const keys = await sealVolumeKeys('app', 'inxt', { ...next, silent: [] })
  assert.deepEqual(Object.keys(keys), next.peers)
  assert.equal(keys[old!], before[old!])
  await assert.rejects(
    sealVolumeKeys('app', 'inxt', { ...next, silent: ['192.0.2.7'] }),
    /a machine of app does not answer: 192\.0\.2\.7/,
  )
})
