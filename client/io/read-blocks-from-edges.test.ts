import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { blockOf } from '../../content/dag/block.ts'
import { rawCodec } from '../../content/dag/cid.ts'
import {
  allSites,
  decodeGrant,
  encodeGrant,
  versionsRoot,
} from '../../registry-contract/signed/upload-grant.ts'
import { isEncrypted } from '../encryption/keep-encrypted.ts'
import { readBlocksFrom } from './read-blocks-from-edges.ts'

test('a refusal because of a wrong clock is not taken for a lost version', async () => {
  const grant = encodeGrant({
    name: allSites,
    root: versionsRoot,
    untilAt: Date.now() + 600_000,
    signature: '0x',
  })
  let days = 0
  await using server = createServer((_, response) => {
    const now = Date.now() + days * 86_400_000
    response.setHeader('date', new Date(now).toUTCString())
    try {
      decodeGrant(grant, now)
      response.end()
    } catch (error) {
      response.writeHead(403).end(`${error}`)
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  using blocks = readBlocksFrom([{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }])
  const { cid } = blockOf(rawCodec, Buffer.alloc(1000))
  // The grant has no holder, so it is also refused on the right day.
  await assert.rejects(blocks.get(cid), /only to their team/)
  assert.equal(await isEncrypted(cid, blocks.get), undefined)
  for (days of [1, -1])
    await assert.rejects(isEncrypted(cid, blocks.get), { code: 'access/denied', message: /clocks/ })
})
