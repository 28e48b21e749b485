import assert from 'node:assert/strict'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { targetOf } from '../base/api/route.ts'
import { realClock } from '../base/io/clock.ts'
import { callEdge, type EdgeEndpoint, upgradeAt } from '../base/io/edge-client.ts'
import { silentLog } from '../base/io/log.ts'
import { keyText } from '../base/io/pinned/key-certificate.ts'
import { encodeFrame, readFrames } from '../base/typed-frames.ts'
import type { UncheckedRequest } from '../edge/serve-route.ts'
import { hostingApi } from '../features/containers/api.ts'
import { sessionRoutes } from '../features/containers/service/io/sessions.ts'
import { kinds } from '../features/containers/service/session-frames.ts'
import type { Host } from '../services/host.ts'
import { serveRoutes } from './serve-routes.ts'

test('a ticket opens one session over pinned TLS, and only for its holder', async () => {
  await using stack = new AsyncDisposableStack()
  const check = ({ peer }: UncheckedRequest) => ({
    grant: { holder: { key: peer } },
    isValid: () => true,
    record() {},
  })
  const peers = { self: 'machine' }
  const host = { peers, publishers: { caller: 'publisher', check }, clock: realClock, log: silentLog }
  const routes = sessionRoutes(
    host as unknown as Host,
    () =>
      ({ input, send }) =>
        send('output', input).then(() => 7),
  )
  const [address, identity] = ['127.0.0.1', generateKeyPairSync('ed25519').privateKey]
  const edge = {
    address,
    httpPort: await serveRoutes(routes, { address, port: 0, identity }, stack),
    peerKey: keyText(identity),
  }
  const params = await callEdge(edge, hostingApi.session, {
    params: { name: 'shop' },
    body: { machine: 'machine', task: { kind: 'import', volume: 'data' } },
  })
  const route = hostingApi.sessionStream
  const open = (at: EdgeEndpoint) => upgradeAt(at, targetOf(route, { params }), route.upgrade)
  await assert.rejects(open({ ...edge, ownKey: identity }), /ticket is unknown/)
  await assert.rejects(open({ ...edge, peerKey: undefined }), /ticket is unknown/)
  const stream = await open(edge)
  const sent = Array.from({ length: 64 }, () => randomBytes(32_768))
  for (const bytes of sent) stream.write(encodeFrame(kinds.input, bytes))
  stream.write(encodeFrame(kinds.inputEnd))
  const frames = await Readable.from(readFrames(stream)).toArray()
  assert.deepEqual([...frames.pop()![1]], [7])
  assert.ok(Buffer.concat(frames.map(([, bytes]) => bytes)).equals(Buffer.concat(sent)))
  await assert.rejects(open(edge), /ticket is unknown/)
})
