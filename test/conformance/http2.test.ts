// HTTP/2 section by section: raw frames sent to the real server.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { codes, frame, frameTypes, settings, settingsFrame } from '../../edge/http2/frames.ts'
import { Decoder } from '../../edge/http2/hpack.ts'
import { type HttpServer, serveHttp } from '../../edge/io/server.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { createTestIngress } from '../../edge/transcripts/testing-sites.ts'
import { FrameClient, type ReceivedFrame } from './frame-client.ts'
import { cases } from './http2-cases.ts'
import * as c from './raw-frames.ts'

const bigBytes = 1024 * 1024
const world = createTestIngress()
let underWay = 0
const ingress: Handler = async request => {
  if (request.target === '/echo') {
    for await (const _ of request.body);
    return { status: 200, fields: [], body: new Uint8Array(3), sizeBytes: 3 }
  }
  if (request.target === '/slow' || request.target === '/never') {
    underWay++
    await new Promise<void>(resolve =>
      request.signal.addEventListener('abort', () => resolve(), { once: true }),
    )
    underWay--
  }
  if (request.target === '/streamed')
    return { status: 200, fields: [], body: arriving('ab', 'c'), sizeBytes: 3 }
  if (request.target === '/big')
    return { status: 200, fields: [], body: new Uint8Array(bigBytes), sizeBytes: bigBytes }
  return world(request)
}

async function* arriving(...parts: string[]): AsyncGenerator<Uint8Array> {
  for (const part of parts) yield Buffer.from(part)
}

describe('HTTP/2', () => {
  let server: HttpServer
  before(async () => {
    const limits = { lingerMs: 20 }
    server = await serveHttp({
      address: '127.0.0.1',
      port: 0,
      ingress,
      log: silentLog,
      meter: createMeter(),
      limits,
    })
  })
  after(() => server.close(0))

  const open = async (greeting?: readonly Uint8Array[]): Promise<FrameClient> => {
    const client = await FrameClient.open(server.port)
    if (greeting === undefined) client.greet()
    else client.send(...greeting)
    return client
  }

  test('there are at least 146 cases', () => assert.ok(cases.length >= 146, `${cases.length}`))

  for (const { title, greeting, send, outcome } of cases) {
    test(title, async () => {
      const client = await open(greeting)
      client.send(...send)
      await check(client, outcome)
      client.end()
    })
  }

  test('§6.5.3: SETTINGS are acknowledged', async () => {
    const client = await open()
    const acknowledged = await client.until(received =>
      received.find(({ type, flags }) => type === 4 && flags === 1),
    )
    assert.ok(acknowledged)
    client.end()
  })

  test('§5.1.2: streams above the limit are refused and may be retried', async () => {
    const client = await open()
    const slow = c.block(...c.pseudo('GET', '/slow'))
    for (let id = 1; id <= 203; id += 2) client.send(c.headers(slow, 5, id))
    const refused = await client.until(allFrames => allFrames.find(isReset(codes.refusedStream)))
    assert.equal(refused?.stream, 201)
    client.end()
  })

  test('§6.9: DATA waits for the flow-control window, to the byte, and continues when it opens', async () => {
    const client = await FrameClient.open(server.port)
    client.greet(settingsFrame({ [settings.initialWindowSize]: 1 }))
    client.send(c.headers(c.block(...c.pseudo('GET', '/big'))))
    const bytes = (allFrames: readonly ReceivedFrame[]): number =>
      allFrames.filter(({ type }) => type === 0).reduce((sum, { payload }) => sum + payload.length, 0)
    assert.equal(await client.until(allFrames => bytes(allFrames) || undefined), 1)
    client.send(c.windowUpdate(1, 9))
    await client.until(allFrames => (bytes(allFrames) === 10 ? true : undefined))
    // §6.9.2: SETTINGS can make the window negative. It must become positive before more is sent.
    client.send(settingsFrame({ [settings.initialWindowSize]: 0 }), c.windowUpdate(1, 1), c.ping())
    await client.until(pong)
    assert.equal(bytes(client.allFrames), 10)
    client.send(c.windowUpdate(1, 2))
    await client.until(allFrames => (bytes(allFrames) === 12 ? true : undefined))
    client.send(c.windowUpdate(0, bigBytes), c.windowUpdate(1, bigBytes))
    await client.until(allFrames => (bytes(allFrames) === bigBytes ? true : undefined))
    client.end()
  })

  const floods: [title: string, ...frames: Uint8Array[]][] = [
    ['PING', c.ping()],
    ['SETTINGS', settingsFrame({})],
    ['PRIORITY', frame(frameTypes.priority, 0, 1, Buffer.alloc(5))],
    ['PRIORITY_UPDATE', frame(frameTypes.priorityUpdate, 0, 0, Buffer.from('\0\0\0\x01u=1'))],
    ['empty DATA', frame(frameTypes.data, 0, 1, Buffer.alloc(0))],
    ['unknown frames', frame(0x77, 0, 0, Buffer.alloc(0))],
    ['windows opened by one octet', c.windowUpdate(0, 1)],
    ['GOAWAY', frame(frameTypes.goaway, 0, 0, Buffer.alloc(8))],
  ]
  for (const [title, ...frames] of floods) {
    test(`a flood of ${title} ends with ENHANCE_YOUR_CALM`, async () => {
      const client = await open()
      client.send(c.headers(c.block(...c.pseudo('POST', '/never')), 4))
      for (let i = 0; i < 10_000 && !client.closed; i += 1000)
        client.send(...Array(1000).fill(Buffer.concat(frames)))
      await check(client, c.connection(codes.enhanceYourCalm))
    })
  }

  test('rapid reset (CVE-2023-44487) ends with ENHANCE_YOUR_CALM and leaves nothing running', async () => {
    const client = await open()
    const slow = c.block(...c.pseudo('GET', '/slow'))
    const batch: Uint8Array[] = []
    for (let id = 1; id < 4000; id += 2) {
      batch.push(c.headers(slow, 5, id), frame(frameTypes.rstStream, 0, id, Buffer.from([0, 0, 0, 8])))
    }
    client.send(...batch)
    await check(client, c.connection(codes.enhanceYourCalm))
    assert.equal(underWay, 0)
  })

  test('resets that the server is made to send (CVE-2025-8671) end with ENHANCE_YOUR_CALM', async () => {
    const client = await open()
    const batch: Uint8Array[] = []
    for (let id = 1; id < 4000; id += 2) batch.push(c.headers(c.get, 4, id), c.windowUpdate(id, 0))
    client.send(...batch)
    await check(client, c.connection(codes.enhanceYourCalm))
  })

  test('resetting a stream that was answered completely does not count as abuse, once', async () => {
    const client = await open()
    const perBatch = 50
    for (let first = 1; first < 4000; first += 2 * perBatch) {
      const ids = Array.from({ length: perBatch }, (_, i) => first + 2 * i)
      client.send(...ids.map(id => c.headers(c.get, 5, id)))
      const last = ids.at(-1)!
      await client.until(all => all.find(({ flags, stream }) => stream === last && flags & 1))
      client.send(...ids.map(id => c.rst(id, codes.streamClosed)))
    }
    await check(client, { kind: 'alive' })
    client.send(...Array(4000).fill(c.rst(3999, codes.streamClosed)))
    await check(client, c.connection(codes.enhanceYourCalm))
  })

  test('§8.1: the last frame of a body of known length ends its stream', async () => {
    const client = await open()
    client.send(c.headers(c.block(...c.pseudo('GET', '/streamed'))))
    await client.until(all => all.find(({ type, flags }) => type === 0 && flags & 1))
    const parts = client.allFrames.filter(({ type }) => type === 0)
    assert.deepEqual(
      parts.map(({ payload, flags }) => [`${payload}`, flags]),
      [
        ['ab', 0],
        ['c', 1],
      ],
    )
    client.end()
  })

  test('a CONTINUATION flood ends with ENHANCE_YOUR_CALM', async () => {
    const client = await open()
    client.send(
      c.headers(c.get, 0),
      ...Array.from({ length: 1000 }, () => c.continuation(Buffer.alloc(0), 0)),
    )
    await check(client, c.connection(codes.enhanceYourCalm))
  })

  test('an endless header block ends with ENHANCE_YOUR_CALM', async () => {
    const client = await open()
    // Blocks up to twice the limit on heads get a response.
    const pieces = Array.from({ length: 10 }, () => c.continuation(Buffer.alloc(16_384), 0))
    client.send(c.headers(Buffer.alloc(16_384), 0), ...pieces)
    await check(client, c.connection(codes.enhanceYourCalm))
  })

  test('an HPACK bomb takes no more memory than the limit, and gets a 431', async () => {
    const client = await open()
    const entry = Buffer.concat([Buffer.from([0x40, 1, 0x78]), lengthOf(3000), Buffer.alloc(3000, 'a')])
    client.send(c.headers(Buffer.concat([c.get, entry, Buffer.alloc(8000, 0xbe)])))
    await check(client, c.answered(431))
    client.end()
  })

  test('§6.8: closing announces the end, waits a round trip, and finishes running requests', async () => {
    const meter = createMeter()
    const gate = Promise.withResolvers<void>()
    const waiting: Handler = async request => {
      await gate.promise
      return ingress(request)
    }
    const own = await serveHttp({ address: '127.0.0.1', port: 0, ingress: waiting, log: silentLog, meter })
    const client = await FrameClient.open(own.port)
    client.greet()
    client.send(c.headers(c.get))
    await client.until(allFrames => allFrames.find(({ type, flags }) => type === 4 && flags === 1))
    const closed = own.close(10_000)
    const queried = await client.until(allFrames =>
      allFrames.find(({ type, flags }) => type === 6 && flags === 0),
    )
    const goaways = (): number[] =>
      client.allFrames.filter(({ type }) => type === 7).map(({ payload }) => payload.readUInt32BE(0))
    assert.deepEqual(goaways(), [0x7fff_ffff])
    // A request that was on its way is still accepted.
    client.send(c.headers(c.get, 5, 3), c.ping(queried!.payload.toString(), 1))
    gate.resolve()
    await check(client, c.answered(200, 3))
    await client.untilClosed()
    assert.deepEqual(goaways(), [0x7fff_ffff, 3])
    await closed
  })
})

function lengthOf(value: number): Buffer {
  const left = value - 127
  return Buffer.from([127, (left & 127) | 128, left >> 7])
}

const isReset =
  (...wanted: number[]) =>
  ({ type, payload }: ReceivedFrame): boolean =>
    type === frameTypes.rstStream && wanted.includes(payload.readUInt32BE(0))
const isGoaway =
  (...wanted: number[]) =>
  ({ type, payload }: ReceivedFrame): boolean =>
    type === frameTypes.goaway && wanted.includes(payload.readUInt32BE(4))
const pong = (allFrames: readonly ReceivedFrame[]): ReceivedFrame | undefined =>
  allFrames.find(({ type, flags }) => type === frameTypes.ping && flags === 1)

async function check(client: FrameClient, outcome: c.Outcome): Promise<void> {
  if (outcome.kind === 'seen') {
    await outcome.see(client)
  } else if (outcome.kind === 'alive') {
    client.send(c.ping('are you?'))
    const allFrames = await client.until(all =>
      all.find(({ type, payload }) => type === 6 && `${payload}` === 'are you?'),
    )
    assert.ok(allFrames, `no PING response; received ${client.summary()}`)
  } else if (outcome.kind === 'answered') {
    const head = await client.until(all =>
      all.find(({ type, stream }) => type === 1 && stream === outcome.stream),
    )
    assert.ok(head, `no response; received ${client.summary()}`)
    const decoder = new Decoder({ listBytesMax: 65_536, fieldsMax: 100 })
    const before = client.allFrames.filter(({ type }) => type === 1)
    const blocks = before.slice(0, before.indexOf(head) + 1).map(({ payload }) => decoder.decode(payload))
    assert.deepEqual(blocks.at(-1)!.fields[0], [':status', String(outcome.status)])
  } else {
    const { kind, codes: wanted } = outcome
    const error = (allFrames: readonly ReceivedFrame[]): ReceivedFrame | undefined =>
      allFrames.find(isGoaway(...wanted)) ??
      (kind === 'stream' ? allFrames.find(isReset(...wanted)) : undefined)
    const allFrames = await client.until(error)
    assert.ok(allFrames, `no error of ${wanted}, received ${client.summary()}`)
    if (kind === 'connection') await client.untilClosed()
  }
}
