// A GET at an edge that does not store the site, beside a bare HTTP request to the same edge.
//
//   npm run bench -- remote-cache
//
// Both edges run in this process, with the channel, the HTTP server and the client that edges use. The difference is
// what the cache adds to a round trip.

import { generateKeyPairSync, sign, verify } from 'node:crypto'
import * as v from 'valibot'
import { peerApi } from '../../base/api/peers.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { collect } from '../../edge/semantics/body.ts'
import { fieldValue, type Handler } from '../../edge/semantics/message.ts'
import { openSealedBox, sealBox } from '../../overlay/io/sealed-box.ts'
import { EdgeChannel } from '../../services/cache/io/edge-channel.ts'
import { openSqliteStore } from '../../services/cache/io/sqlite-store.ts'
import { ReplicatedValues } from '../../services/cache/replicated-values.ts'

const count = 2000
const bodyBytesMax = 2 ** 20

function createChannel(self: string): EdgeChannel {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519')
  const raw = Buffer.from(publicKey.export({ format: 'jwk' }).x!, 'base64url')
  keys.set(self, { publicKey, raw })
  return new EdgeChannel({
    self,
    now: Date.now,
    isEdge: () => true,
    serves: () => true,
    sign: bytes => sign(null, bytes, privateKey),
    verify: (edge, bytes, signature) => verify(null, bytes, keys.get(edge)!.publicKey, signature),
    seal: (to, text, purpose) => sealBox(text, keys.get(to)!.raw, purpose),
    open: (box, purpose) => openSealedBox(box, privateKey, purpose),
  })
}

const keys = new Map<
  string,
  { publicKey: ReturnType<typeof generateKeyPairSync>['publicKey']; raw: Buffer }
>()
const [near, far] = [createChannel('near'), createChannel('far')]
const limits = { path: ':memory:', bytesMax: 2 ** 26, siteBytesMax: 2 ** 26, now: Date.now, onBroken() {} }
const shared = { edgesOf: () => ['far'], now: Date.now }
const stored = new ReplicatedValues({
  ...shared,
  store: await openSqliteStore(limits),
  self: 'far',
  ask: async () => ({}),
})
const ingress: Handler = async ({ target, fields, body }) => {
  const bytes = await collect(body, bodyBytesMax)
  const { answer } =
    target === '/bare'
      ? { answer: bytes }
      : await far.respond(fieldValue(fields, 'authorization') ?? '', bytes, question =>
          stored.answer(question),
        )
  const text = Buffer.from(
    JSON.stringify({ answer: Buffer.from(answer).toString('base64'), isKeyKept: true }),
  )
  return { status: 200, fields: [['Content-Length', `${text.length}`]], body: text, sizeBytes: text.length }
}
const server = await serveHttp({
  address: '127.0.0.1',
  port: 0,
  ingress,
  log: silentLog,
  meter: createMeter(),
})
const edge = { address: '127.0.0.1', httpPort: server.port }
const values = new ReplicatedValues({
  ...shared,
  store: await openSqliteStore(limits),
  self: 'near',
  ask: (_, question) =>
    near.ask('far', question, async sealed => {
      const { answer } = await callEdge(edge, { ...peerApi.values, path: '/values' }, sealed)
      return { answer: Buffer.from(answer, 'base64'), isKeyKept: true }
    }),
})
for (let i = 0; i < count; i++)
  await stored.put('site', `${i}`, new Uint8Array(100), { metadata: undefined, expiresAt: undefined })

async function medianMs(work: (i: number) => Promise<unknown>): Promise<number> {
  const times: number[] = []
  for (let i = 0; i < count; i++) {
    const startedAt = performance.now()
    await work(i)
    times.push(performance.now() - startedAt)
  }
  return times.sort((a, b) => a - b)[count / 2]!
}

const body = new Uint8Array(150)
for (let run = 0; run < 3; run++) {
  const bare = await medianMs(() =>
    callEdge(edge, { ...peerApi.values, path: '/bare', response: v.unknown() }, { body }),
  )
  const remote = await medianMs(i => values.get('site', `${i}`))
  const figures = `remote hit ${remote.toFixed(2)} ms, bare request ${bare.toFixed(2)} ms`
  console.log(`${figures}, difference ${(remote - bare).toFixed(2)} ms`)
}
await server.close(0)
