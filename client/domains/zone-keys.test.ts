import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, readdir, rm, truncate, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { algorithms } from '../../resolver/dnssec/algorithms.ts'
import { readKeys } from '../../resolver/dnssec/io/key-folder.ts'
import { keyFileName } from '../../resolver/dnssec/key-file.ts'
import { timingOfUnknownZone } from '../../resolver/dnssec/rollover.ts'
import { passphrasesOf } from './choose-keys.ts'
import { requireNoOtherKeys } from './known-keys.ts'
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

const algorithm = algorithms.ECDSAP256SHA256

async function opener(t: TestContext) {
  const keys = await mkdtemp(join(tmpdir(), 'inxt-keys-'))
  t.after(() => rm(keys, { recursive: true }))
  return () => openKeys({ zone: 'example.com', keys }, passphrasesOf({}))
}

const crashes: Record<string, (file: string) => Promise<unknown>> = {
  'before the private key': file => Promise.all([rm(`${file}.key`), rm(`${file}.private`)]),
  'within the private key': file => Promise.all([rm(`${file}.key`), truncate(`${file}.private`, 10)]),
  'before the public key': file => rm(`${file}.key`),
  'before the key ring': async () => {},
}

for (const [moment, undoRest] of Object.entries(crashes)) {
  test(`the first keys are made again after a crash ${moment}`, async t => {
    const open = await opener(t)
    {
      await using crashed = await open()
      const first = await crashed.keys.makeKey(algorithm, 'ksk', 3600, [])
      const { tag } = await crashed.keys.makeKey(algorithm, 'zsk', 3600, [first.tag])
      await undoRest(join(crashed.keys.folder, keyFileName(crashed.apex, algorithm, tag)))
      // An edge reads the folder without its lock, and must not sign with these keys.
      assert.equal(await crashed.keys.readRing(), undefined)
    }
    await using folder = await open()
    assert.equal(folder.ring, undefined)
    await requireNoOtherKeys(folder.apex, folder.keys.folder)
    const ring = await firstRing(folder, algorithm, true, timingOfUnknownZone)
    assert.equal((await readKeys(folder.keys, ring)).length, 2)
    const files = (await readdir(folder.keys.folder)).join(' ')
    assert.match(files, /\.private\.unused/)
    assert.doesNotMatch(files, /unfinished/)
  })
}

test('a key that the key ring names survives a crash before its mark is removed', async t => {
  const open = await opener(t)
  {
    await using crashed = await open()
    const { keys } = await firstRing(crashed, algorithm, true, timingOfUnknownZone)
    const name = keyFileName(crashed.apex, algorithm, keys[0]!.tag)
    await writeFile(join(crashed.keys.folder, `${name}.unfinished`), '')
  }
  await using folder = await open()
  assert.equal((await readKeys(folder.keys, folder.ring!)).length, 2)
  assert.doesNotMatch((await readdir(folder.keys.folder)).join(' '), /unfinished|unused/)
})
