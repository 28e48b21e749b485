import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { algorithms } from '../../resolver/dnssec/algorithms.ts'
import { timingOfUnknownZone } from '../../resolver/dnssec/rollover.ts'
import { passphrasesOf } from './prepare-signing.ts'
import { firstRing, openKeys } from './zone-keys.ts'

test('keys that rested for 400 days open if the edges confirm the clock', async t => {
  const options = { zone: 'example.com', keys: await mkdtemp(join(tmpdir(), 'inxt-keys-')) }
  t.after(() => rm(options.keys, { recursive: true }))
  const [passphrases, restS] = [passphrasesOf({}), 400 * 86_400]
  {
    await using folder = await openKeys(options, passphrases)
    const ring = await firstRing(folder, algorithms.ECDSAP256SHA256, true, timingOfUnknownZone)
    await folder.keys.writeRing({ ...ring, usedAtS: folder.nowS - restS })
  }
  let now = Date.now() - 1000 * restS
  const withdrawal = {
    hasWrongClock: false,
    hasFullDisk: false,
    deniedSites: [],
    incompleteSites: [],
    deniedRoots: [],
  }
  const server = createServer((_, response) =>
    response.end(JSON.stringify({ peer: 'edge', now, withdrawal })),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  const edges = [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }]
  await assert.rejects(openKeys(options, passphrases), { hint: /--trust-clock/ })
  await assert.rejects(openKeys(options, passphrases, edges), { hint: /do not confirm/ })
  now = Date.now()
  await using folder = await openKeys(options, passphrases, edges)
  assert.equal(folder.ring?.keys.length, 2)
})
