// Uses real providers on real sockets: one dies in the middle of a body, one sends a wrong byte, one is slow, one has
// no blocks, one sends too much.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { once as onceEvent } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, afterEach, describe, test } from 'node:test'
import type { CID } from 'multiformats/cid'
import { inUseBytesMin } from '../../base/bytes-in-use.ts'
import { disposeBytes, markDisposable } from '../../base/disposable-bytes.ts'
import { isFault } from '../../base/fault.ts'
import { delay, realClock } from '../../base/io/clock.ts'
import { createMeter } from '../../base/meter.ts'
import { type Block, blockBytesMax, blockOf } from '../dag/block.ts'
import { formatCid, parseCid, rawCodec } from '../dag/cid.ts'
import { readFile } from '../dag/read-file.ts'
import { buildFixture, collect, noise } from '../dag/testing-dags.ts'
import type { MismatchReport } from '../fetch/block-fetcher.ts'
import type { Provider } from '../fetch/provider-lookup.ts'
import { createGateway } from '../io/edge-gateway-client.ts'
import { createBlocks } from './get-block.ts'
import type { Source } from './local-blocks.ts'
import { createMemoryStore } from './memory-store.ts'

const openGateway = (idleMs: number) => createGateway({ connectMs: 60_000, idleMs, connectionsMax: 8 })
const gateways = { patient: openGateway(60_000), hasty: openGateway(30) }
after(() => Object.values(gateways).map(gateway => gateway.close()))

const servers: Server[] = []
afterEach(async () => {
  for (const server of servers.splice(0)) {
    server.closeAllConnections()
    await new Promise(resolve => server.close(resolve))
  }
})

type Stand = { provider: Provider; requests: string[]; server: Server }

async function stand(id: string, answer: RequestListener): Promise<Stand> {
  const requests: string[] = []
  const server = createServer((request, response) => {
    requests.push(`${request.url}`)
    answer(request, response)
  })
  servers.push(server)
  server.listen(0, '127.0.0.1')
  await onceEvent(server, 'listening')
  return {
    provider: { id, host: '127.0.0.1', port: (server.address() as AddressInfo).port },
    requests,
    server,
  }
}

const cidIn = (url = ''): string => /^\/ipfs\/([a-z0-9]+)\?format=raw$/.exec(url)?.[1] ?? ''

/** Responds like an edge with `blocks`. */
const honest =
  (blocks: ReadonlyMap<string, Block>): RequestListener =>
  (request, response) => {
    const block = blocks.get(cidIn(request.url))
    if (block === undefined) response.writeHead(412).end()
    else response.writeHead(200, { 'content-length': block.bytes.length }).end(block.bytes)
  }
const lying =
  (blocks: ReadonlyMap<string, Block>): RequestListener =>
  (request, response) => {
    const bytes = Uint8Array.from(blocks.get(cidIn(request.url))!.bytes)
    bytes[bytes.length >> 1]! ^= 1
    response.end(bytes)
  }
const dying =
  (blocks: ReadonlyMap<string, Block>): RequestListener =>
  (request, response) => {
    const { bytes } = blocks.get(cidIn(request.url))!
    response.writeHead(200, { 'content-length': bytes.length })
    response.write(bytes.subarray(0, bytes.length >> 1), () => response.destroy())
  }
/** Never answers. */
const silent: RequestListener = () => {}
const status =
  (code: number): RequestListener =>
  (_, response) => {
    response.writeHead(code).end('no')
  }

const block = blockOf(rawCodec, noise(1, 5000))
const one = new Map([[formatCid(block.cid), block]])

function world(
  peers: readonly Stand[],
  options: Partial<Parameters<typeof createBlocks>[0]> & { bytesMax?: number } = {},
) {
  const meter = createMeter()
  const store = createMemoryStore({ bytesMax: options.bytesMax ?? 10_000_000 })
  const requested: string[] = []
  const blocks = createBlocks({
    store,
    gateway: gateways.patient,
    meter,
    clock: realClock,
    providers: {
      find: async cid => {
        requested.push(cid)
        return peers.map(({ provider }) => provider)
      },
    },
    memoryBytesMax: 1_000_000,
    requestsMax: 3,
    hedgeMs: 5000,
    roundsMax: 2,
    pauseMs: 1,
    timeoutMs: 5000,
    requestsPerProviderMax: 8,
    cacheTtlMs: 5000,
    coldBelow: 1,
    banMs: 60_000,
    ...options,
  })
  return { blocks, store, meter, requestCount: requested }
}

describe('blocks', () => {
  test('blocks come from memory, disk or providers, and fetched ones are stored', async () => {
    const good = await stand('good', honest(one))
    const { blocks, store, meter } = world([good])
    assert.equal(await blocks.local(block.cid), undefined)
    assert.deepEqual(await blocks.get(block.cid), block.bytes)
    assert.deepEqual(good.requests, [`/ipfs/${formatCid(block.cid)}?format=raw`])
    assert.equal(await store.has(block.cid), true)
    await blocks.get(block.cid)
    assert.deepEqual(await blocks.local(block.cid), block.bytes)
    assert.equal(good.requests.length, 1)
    assert.equal(meter.read()['blocks.memory'], 2)
  })

  test('a file enters the memory for a visitor, but not for a copy', async () => {
    const small = blockOf(rawCodec, noise(1, 6000))
    const { blocks } = world([])
    await blocks.put(small)
    assert.deepEqual(await blocks.local(small.cid), small.bytes)
    await blocks.get(small.cid, { isBulk: true })
    assert.equal(blocks.usage().memoryBytes, 0)
    await blocks.get(small.cid)
    assert.equal(blocks.inMemory(formatCid(small.cid))?.length, 6000)
  })

  test('an evicted block that a visitor still uses is not read again', async () => {
    const large = blockOf(rawCodec, noise(8, 70_000))
    const other = Array.from({ length: 40 }, (_, seed) => blockOf(rawCodec, noise(seed + 9, 10_000)))
    const { blocks, meter, store } = world([], { memoryBytesMax: 300_000 })
    for (const one of [large, ...other]) await store.put(one)
    const held = await blocks.get(large.cid)
    for (const { cid } of other) await blocks.get(cid)
    assert.equal(blocks.inMemory(formatCid(large.cid)), undefined)
    assert.equal((await blocks.get(large.cid)).buffer, held.buffer)
    assert.equal(meter.read()['blocks.disk'], 41)
  })

  test('a full memory takes a block from the disk at its second request', () => {
    const all = Array.from({ length: 40 }, (_, seed) => blockOf(rawCodec, noise(seed, 10_000)))
    const onDisk = new Map(all.map(({ cid, bytes }) => [formatCid(cid), bytes]))
    const store = { ...createMemoryStore({ bytesMax: 1 }), getNow: (key: string) => onDisk.get(key) }
    const { blocks, meter } = world([], { memoryBytesMax: 100_000, store })
    const isKept = (key: string): boolean => {
      assert.equal(blocks.fromDisk(key, key), onDisk.get(key))
      return blocks.inMemory(key) !== undefined
    }
    const keys = [...onDisk.keys()]
    assert.deepEqual(keys.map(isKept), [...Array(10).fill(true), ...Array(30).fill(false)])
    assert.equal(meter.read()['blocks.disk'], 40)
    assert.equal(isKept(keys.at(-1)!), true)
  })

  test('concurrent visitors of a block share one request', async () => {
    const good = await stand('good', honest(one))
    const { blocks, requestCount: sentRequests } = world([good])
    const root = parseCid('bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku')
    const all = await Promise.all(Array.from({ length: 20 }, () => blocks.get(block.cid, { root })))
    assert.ok(all.every(bytes => Buffer.compare(bytes, block.bytes) === 0))
    assert.equal(good.requests.length, 1)
    assert.deepEqual(sentRequests, [formatCid(root)])
  })

  const bad: [name: string, answer: RequestListener, counted: string][] = [
    ['lies in one byte', lying(one), 'fetch.mismatched'],
    ['dies in mid-body', dying(one), 'fetch.failed'],
    ['answers 404', status(404), 'fetch.missing'],
    ['answers 412', status(412), 'fetch.missing'],
    ['answers 500', status(500), 'fetch.failed'],
    ['redirects', (_, response) => response.writeHead(302, { location: '/' }).end(), 'fetch.failed'],
    [
      'announces too much',
      (_, r) => r.writeHead(200, { 'content-length': blockBytesMax + 1 }).write('x'),
      'fetch.mismatched',
    ],
    [
      'never ends',
      (_, response) => {
        const more = (error?: Error | null): void =>
          void (error || response.write(new Uint8Array(65536), more))
        more()
      },
      'fetch.mismatched',
    ],
    ['speaks no HTTP', (request, _) => request.socket.end('hello\r\n\r\n'), 'fetch.failed'],
  ]
  for (const [name, answer, counted] of bad) {
    test(`the next provider delivers if one ${name}`, async () => {
      const [first, second] = [await stand('bad', answer), await stand('good', honest(one))]
      const { blocks, meter } = world([first, second])
      assert.deepEqual(await blocks.get(block.cid), block.bytes)
      assert.equal(first.requests.length, 1)
      assert.equal(meter.read()[counted], 1)
    })
  }

  test('a provider that sent wrong bytes gets no further requests', async () => {
    const { root, blocks: all } = await buildFixture({ a: 'a', b: 'b' })
    const [liar, good] = [await stand('liar', lying(all)), await stand('good', honest(all))]
    const { blocks } = world([liar, good])
    for (const { cid } of all.values()) await blocks.get(cid, { root })
    assert.equal(liar.requests.length, 1)
    assert.equal(good.requests.length, all.size)
  })

  test('wrong bytes are reported as evidence, and so is the source of each block', async () => {
    const lies: MismatchReport[] = []
    const sources: Source[] = []
    const [liar, good] = [await stand('liar', lying(one)), await stand('good', honest(one))]
    const { blocks } = world([liar, good], { onMismatch: lie => lies.push(lie) })
    const onSource = (source: Source): void => void sources.push(source)
    for (let i = 0; i < 2; i++) await blocks.get(block.cid, { onSource })
    const sent = Uint8Array.from(block.bytes)
    sent[sent.length >> 1]! ^= 1
    const sentSha256 = createHash('sha256').update(sent).digest('hex')
    assert.deepEqual(lies, [{ provider: 'liar', cid: formatCid(block.cid), sentSha256 }])
    assert.deepEqual(sources, [{ from: 'peer', which: 'good' }, { from: 'memory' }])
  })

  test('three simultaneous failures count as a fault of our own connection', async () => {
    const blamed: string[] = []
    const dead = await Promise.all(['a', 'b', 'c', 'd'].map(id => stand(id, status(500))))
    const { blocks, meter } = world(dead, { onFailing: id => blamed.push(id), roundsMax: 1 })
    await assert.rejects(blocks.get(block.cid), error => isFault(error, 'content/missing'))
    assert.deepEqual(blamed, ['a', 'b'])
    assert.equal(meter.read()['fetch.localFaults'], 2)
  })

  test('a very slow provider is overtaken within a block, and used if it is the only one', async () => {
    const trickling: RequestListener = async (_, response) => {
      for (let at = 0; at < 5000 && !response.destroyed; at += 500) {
        response.write(block.bytes.subarray(at, at + 500))
        await delay(15)
      }
      response.end()
    }
    const [slow, good] = [await stand('slow', trickling), await stand('good', honest(one))]
    const raced: Source[] = []
    const options = { hedgeMs: 25, roundsMax: 1 }
    await world([slow, good], options).blocks.get(block.cid, { onSource: source => raced.push(source) })
    assert.deepEqual(raced, [{ from: 'peer', which: 'good' }])
    assert.deepEqual(await world([slow], options).blocks.get(block.cid), block.bytes)
  })

  test('another provider is requested beside a slow one, which is demoted', async () => {
    const { root, blocks: all } = await buildFixture({ a: 'a', b: 'b', c: 'c' })
    // Time passes only at the slow provider, so the good one is never late.
    let now = 1_000_000
    const clock = { ...realClock, now: () => now }
    const [slow, good] = [await stand('slow', () => (now += 30)), await stand('good', honest(all))]
    const { blocks } = world([slow, good], { hedgeMs: 30, clock })
    for (const { cid } of all.values()) await blocks.get(cid, { root })
    assert.equal(slow.requests.length, 1)
    assert.equal(good.requests.length, all.size)
  })

  test('a provider is killed between two blocks', async () => {
    const bytes = noise(2, 50_000)
    const { root, blocks: all } = await buildFixture(bytes)
    const [near, far] = [await stand('near', honest(all)), await stand('far', honest(all))]
    const { blocks } = world([near, far])
    const get = (cid: CID, signal: AbortSignal): Promise<Uint8Array> => blocks.get(cid, { root, signal })
    const parts: Uint8Array[] = []
    for await (const part of readFile({ get, cid: root, windowBlocks: 2 })) {
      parts.push(part)
      if (parts.length === 10) {
        near.server.closeAllConnections()
        near.server.close()
      }
    }
    assert.deepEqual(Uint8Array.from(Buffer.concat(parts)), bytes)
    assert.ok(far.requests.length > 0 && near.requests.length > 0)
  })

  test('a block without a provider causes a Fault after another look-up of providers', async () => {
    const { blocks, requestCount: requestedFrom } = world([await stand('empty', status(404))])
    await assert.rejects(blocks.get(block.cid), error => isFault(error, 'content/missing'))
    assert.equal(requestedFrom.length, 2)
    await assert.rejects(world([]).blocks.get(block.cid), error => isFault(error, 'content/missing'))
  })

  test('each provider has a time limit', async () => {
    const { blocks, meter } = world([await stand('slow', silent)], { gateway: gateways.hasty })
    await assert.rejects(blocks.get(block.cid), error => isFault(error, 'content/missing'))
    assert.equal(meter.read()['fetch.failed'], 2) // once a round
  })

  test('the request ends when its last visitor stops', async () => {
    const gone = Promise.withResolvers<void>()
    const arrived = Promise.withResolvers<void>()
    const slow = await stand('slow', (request, response) => {
      response.on('close', () => gone.resolve())
      request.resume()
      arrived.resolve()
    })
    const { blocks } = world([slow])
    const [a, b] = [new AbortController(), new AbortController()]
    const both = [a, b].map(({ signal }) => assert.rejects(blocks.get(block.cid, { signal }), /left/))
    await arrived.promise
    a.abort(new Error('left'))
    b.abort(new Error('left'))
    await Promise.all(both)
    await gone.promise
    assert.equal(blocks.usage().fetching, 0)
  })

  test('reading works with a full store', async () => {
    const { blocks, store, meter } = world([await stand('good', honest(one))], { bytesMax: 10 })
    assert.deepEqual(await blocks.get(block.cid), block.bytes)
    assert.equal(await store.has(block.cid), false)
    assert.equal(meter.read()['blocks.notStored'], 1)
  })

  test('invalid addresses are not used in URLs', async () => {
    for (const host of ['', 'a/b', 'a@b', 'a b', 'a:1', '[::1]', 'fe80::1%eth0', '-a', 'a?x', '#']) {
      const query = gateways.patient.get(
        { id: 'x', host, port: 80 },
        {
          cid: block.cid,
          root: block.cid,
          bytesMax: 1000,
          signal: new AbortController().signal,
        },
      )
      await assert.rejects(
        query,
        error => isFault(error, 'net/unreachable') && /invalid address/.test(error.message),
        host,
      )
    }
  })

  test('more providers than connection pools', async () => {
    const stands = await Promise.all(Array.from({ length: 8 }, (_, i) => stand(`${i}`, honest(one))))
    const signal = new AbortController().signal
    const blockRequest = { cid: block.cid, root: block.cid, bytesMax: 10_000, signal }
    const gets = stands.map(({ provider }) => gateways.patient.get(provider, blockRequest))
    for (const bytes of await Promise.all(gets)) assert.deepEqual(Uint8Array.from(bytes), block.bytes)
    assert.ok(await collect(readFile({ get: async () => block.bytes, cid: block.cid })))
  })
})

test('a block that is uploaded while its fetch fails is not missing', async () => {
  const lacking = await stand('lacking', async (_, response) => {
    await blocks.put(block)
    // Otherwise an uploader would gain the right to a stored block by knowing its CID.
    await assert.rejects(blocks.put({ cid: block.cid, bytes: noise(99, 10) }), { code: 'content/mismatch' })
    response.writeHead(412).end()
  })
  const { blocks } = world([lacking])
  assert.deepEqual(await blocks.get(block.cid), block.bytes)
})

test('an uploaded block stays readable after its bytes are freed', async () => {
  const { blocks } = world([])
  // The memory cache copies small blocks, but only refers to large ones that are in use.
  for (const sizeBytes of [5000, inUseBytesMin]) {
    const { cid, bytes } = blockOf(rawCodec, noise(2, sizeBytes))
    const uploaded = markDisposable(Uint8Array.from(bytes))
    await blocks.put({ cid, bytes: uploaded })
    disposeBytes(uploaded)
    assert.deepEqual(Buffer.from(await blocks.get(cid)), Buffer.from(bytes))
  }
})
