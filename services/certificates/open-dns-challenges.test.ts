import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { test } from 'node:test'
import type { PeerId } from '../../overlay/peer-id.ts'
import { rcodes } from '../../resolver/wire/codes.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { queryTexts } from './open-dns-challenges.ts'

test("a partner's SERVFAIL does not hold up a wildcard order, unlike a denial or the failure of an edge", async () => {
  let rcode: number = rcodes.SERVFAIL
  await using socket = createSocket('udp4', (query, { address, port }) => {
    socket.send(encodeMessage({ ...decodeMessage(query), flags: flagBits.QR | rcode }), port, address)
  })
  await once(socket.bind(0, '127.0.0.1'), 'listening')
  const ask = (peer?: PeerId) => queryTexts({ ...socket.address(), peer }, '_acme-challenge.example.com')
  assert.equal(await ask(), undefined)
  assert.deepEqual(await ask('an edge' as PeerId), [])
  rcode = rcodes.NXDOMAIN
  assert.deepEqual(await ask(), [])
})
