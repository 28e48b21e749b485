// The test reads the advertisements as an indexer does: from the signed head back to the first one.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { test } from 'node:test'
import * as dagJson from '@ipld/dag-json'
import { publicKeyFromProtobuf } from '@libp2p/crypto/keys'
import { RecordEnvelope } from '@libp2p/peer-record'
import { multiaddr } from '@multiformats/multiaddr'
import type { CID } from 'multiformats/cid'
import { concatBytes, toHex, utf8 } from '../../../../base/bytes.ts'
import { eventually } from '../../../../base/io/eventually.ts'
import { parseCid } from '../../../../content/dag/cid.ts'
import { sha256 } from '../../../../content/dag/hash-functions.ts'
import { sourceRoot } from '../../../../content/ipfs/content-path.ts'
import { TestNetwork } from '../../../../services/testing-host.ts'
import type { Advertisements } from '../advertisements.ts'
import { announceToIndexers } from './announce-to-indexers.ts'

interface Advertisement {
  PreviousID?: CID
  Provider: string
  Addresses: string[]
  Signature: Uint8Array
  Entries: CID
  ContextID: Uint8Array
  Metadata: Uint8Array
  IsRm: boolean
}

/** Returns the hashes that the chain leaves in an index. */
async function indexOf(chain: Advertisements): Promise<string[]> {
  const read = <T>(name: string | CID): T => dagJson.decode<T>(chain.get(`${name}`)!)
  const { head, topic, pubkey, sig } = read<{
    head: CID
    topic: string
    pubkey: Uint8Array
    sig: Uint8Array
  }>('head')
  assert.ok(await publicKeyFromProtobuf(pubkey).verify(concatBytes([head.bytes, utf8(topic)]), sig))
  const ads: Advertisement[] = []
  for (let cid: CID | undefined = head; cid !== undefined; cid = ads[0]!.PreviousID) ads.unshift(read(cid))
  const index = new Map<string, string>()
  for (const ad of ads) {
    const { payload, publicKey } = await RecordEnvelope.openAndCertify(ad.Signature, 'indexer')
    const signed = [
      ad.PreviousID?.bytes ?? [],
      ad.Entries.bytes,
      utf8(ad.Provider),
      ...ad.Addresses.map(utf8),
      ad.Metadata,
      [+ad.IsRm],
    ]
    assert.equal(toHex(payload), `1220${toHex(sha256(Uint8Array.from(signed.flatMap(part => [...part]))))}`)
    assert.equal(`${publicKey}`, ad.Provider)
    if (ad.IsRm) index.delete(toHex(ad.ContextID))
    else index.set(toHex(ad.ContextID), toHex(read<{ Entries: Uint8Array[] }>(ad.Entries).Entries[0]!))
  }
  return [...index.values()]
}

test('an indexer learns of added and removed sites, also after it failed and after a restart', async t => {
  const announced: { Cid: { '/': string }; Addrs: string[] }[] = []
  let requests = 0
  const server = createServer(async (request, response) => {
    const isAccepted = ++requests > 1 && `${request.method} ${request.url}` === 'PUT /announce'
    if (isAccepted) announced.push((await json(request)) as never)
    response.writeHead(isAccepted ? 204 : 500).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const network = new TestNetwork()
  const [a, b, c] = ['a', 'b', 'c'].map(sourceRoot) as [string, string, string]
  let roots = [a, b]
  const address = '/ip4/192.0.2.1/tcp/80/http'
  const start = () => {
    const settings = { 'ipfs.indexers': `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
    const host = Object.assign(network.start(1, { settings }), {
      content: { publishedRoots: async () => roots },
    })
    return announceToIndexers(host, () => ['/dns/edge.test/tcp/443/tls/http', address])
  }
  const announcement = (count: number) =>
    eventually('the indexer has the announcement', async () => {
      await network.pass(60_000, 60_000)
      return announced.length === count
    })
  const hashesOf = (cids: string[]) => cids.map(cid => toHex(parseCid(cid).multihash.bytes))
  const first = await start()
  await announcement(1)
  assert.deepEqual(await indexOf(first), hashesOf(roots))
  assert.equal(announced[0]!.Cid['/'], `${first.head}`)
  const from = announced[0]!.Addrs.map(text => `${multiaddr(Buffer.from(text, 'base64'))}`)
  assert.deepEqual(from, [`${address}/p2p/${TestNetwork.peerOf(1)}`])
  await network.stop(1)
  roots = [b, c]
  const second = await start()
  assert.equal(`${second.head}`, `${first.head}`)
  await announcement(2)
  assert.deepEqual(await indexOf(second), hashesOf(roots))
  await network.stop(1)
})

test('a test restore announces nothing until it has replaced its original', async t => {
  let requests = 0
  const server = createServer((_, response) => {
    requests++
    response.writeHead(204).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const network = new TestNetwork()
  let isTestRestore = true
  const settings = { 'ipfs.indexers': `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
  const publishedRoots = t.mock.fn(async () => [sourceRoot('a')])
  const host = Object.assign(network.start(1, { settings }), {
    content: { publishedRoots },
    mayBeTestRestore: () => isTestRestore,
  })
  await announceToIndexers(host, () => ['/ip4/192.0.2.1/tcp/80/http'])
  await network.pass(600_000, 60_000)
  assert.equal(publishedRoots.mock.callCount(), 0)
  assert.equal(requests, 0)
  isTestRestore = false
  await eventually('the indexer has the announcement', async () => {
    await network.pass(60_000, 60_000)
    return requests > 0
  })
  await network.stop(1)
})
