// Large files from the block store over real connections: complete and right, however they are sent and whatever
// happens to the files of the store.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { get } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { get as getSecure } from 'node:https'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, beforeEach, describe, test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import { silentLog } from '../../base/io/log.ts'
import { createTestCertificate } from '../../base/io/testing-certificate.ts'
import { SharedCounts } from '../../base/io/threads/joint-counts.ts'
import { createMeter } from '../../base/meter.ts'
import { buildDirectory, buildFile } from '../../content/dag/build-dag.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { noise } from '../../content/dag/testing-dags.ts'
import { openDiskStore } from '../../content/io/disk-store.ts'
import type { BlockStore } from '../../content/store/block-store.ts'
import { createIngress } from '../../edge/ingress.ts'
import { sendersMax } from '../../edge/io/file-sender.ts'
import { defaultLimits } from '../../edge/io/http-limits.ts'
import { type HttpServer, serveHttp } from '../../edge/io/server.ts'
import { createSharedLimits, openSharedLimits } from '../../edge/io/workers/cross-thread-limits.ts'
import { storedContent } from '../../services/content/stored-content.ts'

const address = '127.0.0.1'
/** 13 blocks, the last of which is small. */
const content = noise(1, 3_200_000)
const path = '/large.bin'
let folder = ''
let store: BlockStore
let [server, secureServer, busyServer]: HttpServer[] = []
let leaves: string[] = []

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'inxt-stored-'))
  const meter = createMeter()
  store = await openDiskStore({ folder, bytesMax: 1e9, meter })
  const file = await buildFile([content], store.put)
  const { cid } = await buildDirectory([{ name: 'large.bin', ...file }], store.put)
  const ingress = createIngress({
    suffixes: ['invalid'],
    ownHosts: [],
    sites: { find: () => ({ root: formatCid(cid), sequence: 1 }), labelOfDomain: () => 'site' },
    content: storedContent(store, 0).content,
    routes: {},
    meter,
  })
  const certificate = createTestCertificate('localhost')
  const where = { address, port: 0, ingress, log: silentLog, meter }
  server = await serveHttp(where)
  secureServer = await serveHttp({ ...where, secure: { certificates: { find: () => certificate } } })
  const counts = new SharedCounts()
  const limitsOf = (thread: SharedCounts) => openSharedLimits(createSharedLimits(1, 2), thread, defaultLimits)
  assert.ok(limitsOf(new SharedCounts(counts.invite())).fileSenders!.acquire(sendersMax))
  busyServer = await serveHttp({ ...where, budgets: limitsOf(counts) })
  leaves = store.keys().filter(key => key.startsWith('bafkrei'))
})
after(async () => {
  await Promise.all([server!.close(0), secureServer!.close(0), busyServer!.close(0)])
  await rm(folder, { recursive: true })
})

type Download = (headers?: Record<string, string>) => Promise<Buffer>

/** Rejects if the response is not complete. */
async function bodyOf(response: AsyncIterable<Buffer>): Promise<Buffer> {
  const parts: Buffer[] = []
  for await (const part of response) parts.push(part)
  return Buffer.concat(parts)
}

const downloads: Record<string, Download> = {
  async 'HTTP/1.1'(headers = {}) {
    const request = get({ host: address, port: server!.port, path, headers })
    const [response] = await once(request, 'response')
    return bodyOf(response)
  },
  async 'HTTP/1.1 while another thread has all senders'(headers = {}) {
    const [response] = await once(get({ host: address, port: busyServer!.port, path, headers }), 'response')
    return bodyOf(response)
  },
  async 'HTTP/1.1 over TLS'(headers = {}) {
    const where = { host: address, port: secureServer!.port, path, rejectUnauthorized: false }
    const [response] = await once(getSecure({ ...where, headers }), 'response')
    return bodyOf(response)
  },
  async 'HTTP/2'(headers = {}) {
    const session = connectHttp2(`http://${address}:${server!.port}`)
    try {
      return await bodyOf(session.request({ ':path': path, ...headers }))
    } finally {
      session.destroy()
    }
  },
}
const download = downloads['HTTP/1.1']!

const pathOf = (key: string): string => join(folder, 'shards', key.slice(-3, -1), key)

/** Blocks that were written a moment ago are not trusted yet. */
async function untilVerified(): Promise<void> {
  await eventually('all large blocks are verified', async () => {
    await download()
    return leaves.filter(key => store.file!(parseCid(key)) !== undefined).length >= 12
  })
}

describe('a large file', () => {
  beforeEach(untilVerified)

  for (const [version, load] of Object.entries(downloads)) {
    test(`and its ranges are complete over ${version}`, async () => {
      for (let i = 0; i < 3; i++) assert.ok((await load()).equals(content))
      for (const [from, to] of [
        [0, 0],
        [262_143, 262_144],
        [100_000, 3_000_000],
        [3_199_999, 3_199_999],
      ] as const) {
        const part = await load({ Range: `bytes=${from}-${to}` })
        assert.ok(part.equals(content.subarray(from, to + 1)), `${from} to ${to}`)
      }
      const together = await Promise.all(Array.from({ length: 8 }, () => load()))
      assert.ok(together.every(body => body.equals(content)))
    })
  }

  test('arrives completely at a client that pauses, between other requests of its connection', async () => {
    const request = `GET ${path} HTTP/1.1\r\nHost: ${address}\r\n`
    const socket = connect(server!.port, address)
    socket.write(`${request}Range: bytes=0-9\r\n\r\n${request}\r\n${request}Connection: close\r\n\r\n`)
    const parts: Buffer[] = []
    for await (const part of socket) {
      parts.push(part)
      // Takes longer than a thread waits for this client.
      if (parts.length % 20 === 0) await download()
    }
    const bodies = Buffer.concat(parts)
      .toString('latin1')
      .split(/HTTP\/1\.1 20.*?\r\n\r\n/s)
    const whole = Buffer.from(content).toString('latin1')
    assert.deepEqual(
      bodies.map(body => (body === whole ? 'whole' : body === whole.slice(0, 10) ? 'ten bytes' : body)),
      ['', 'ten bytes', 'whole', 'whole'],
    )
  })

  for (const [version, load] of Object.entries(downloads)) {
    test(`is cut over ${version} before a block that was changed without a new size or modification time`, async () => {
      const changed = pathOf(leaves[5]!)
      const bytes = await readFile(changed)
      const { atime, mtime } = await stat(changed)
      bytes[1000]! ^= 1
      await writeFile(changed, bytes)
      await utimes(changed, atime, mtime)
      await assert.rejects(load())
      assert.equal(await store.has(parseCid(leaves[5]!)), false)
      bytes[1000]! ^= 1
      await store.put({ cid: parseCid(leaves[5]!), bytes })
      assert.ok((await load()).equals(content))
    })
  }
})
