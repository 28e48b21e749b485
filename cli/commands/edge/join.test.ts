import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { writeWhole } from '../../../base/io/file.ts'
import { edgeDefaultsOf } from '../../../config/certificate-settings.ts'
import { openIdentity } from '../../../overlay/io/identity.ts'
import { TestNetwork } from '../../../registry-contract/built-in/io/testing-network.ts'
import { deriveSettings } from './derive-settings.ts'
import { edgeJoin } from './join.ts'
import { confirmReplacing } from './stale-registration.ts'

test('the edge at the address of a new server is replaced only with consent', async () => {
  const place = { address: '192.0.2.1', httpPort: 80 }
  await assert.rejects(confirmReplacing(place, false), {
    code: 'input/declined',
    message: /another edge is registered at 192\.0\.2\.1/,
    hint: /--yes/,
  })
  await confirmReplacing(place, true)
})

test('a new server inherits the private networks of origins, unless it names its own', async () => {
  const name = 'origin.privateNetworks'
  const defaults = edgeDefaultsOf({
    'certificates.authority': 'none',
    'certificates.contact': '',
    [name]: '10.1.0.0/16',
  })
  const derive = async (...set: string[]) => {
    const state = { data: '/data', config: 'edge.json', text: '{}', member: undefined }
    const network = { suffix: 'cdn.example.org', edges: [], ...defaults }
    return (await deriveSettings(state, { address: '127.0.0.1', set }, network)).settings[name]
  }
  assert.deepEqual([await derive(), await derive(`${name}=`)], ['10.1.0.0/16', ''])
})

test('a second set-up does not replace settings that it cannot find with defaults', async () => {
  await using network = await TestNetwork.found()
  const data = join(network.folder, 'data')
  await writeWhole(join(data, 'contracts.json'), JSON.stringify(network.addresses))
  await openIdentity(join(data, 'identity.pem'))
  const options = { data, address: '127.0.0.1', foreground: false, start: false, json: true, buyLimit: '0' }
  await assert.rejects(edgeJoin(undefined, options), { code: 'config/unreadable', hint: /--config/ })
  assert.deepEqual(await readdir(data), ['contracts.json', 'identity.pem'])
})
