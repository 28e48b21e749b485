import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { request } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import { buffers, startEdge, startOrigin, type TestSite } from '../io/testing-proxy.ts'
import type { Buffers } from './origin-buffering.ts'
import { blockBytes } from './spool.ts'

const half = randomBytes(300_000)

function countingFiles(limits: Partial<Buffers> = {}) {
  const files = new Set<unknown>()
  const createFile: Buffers['createFile'] = () => {
    const file = buffers.createFile()
    files.add(file)
    return { ...file, close: () => files.delete(file) && file.close() }
  }
  return { files, pull: { buffers: { ...buffers, createFile, ...limits } } }
}

/** Sends half of a body to an origin that returns it. */
async function beginUpload(t: TestContext, site: TestSite, headers = {}) {
  const { url: origin, seen } = await startOrigin(t, async (from, to) => to.end(await buffer(from)))
  const timers = new Set<() => void>()
  const after = (_: number, action: () => void) => {
    timers.add(action)
    return () => timers.delete(action)
  }
  const passTime = (): void => {
    for (const action of [...timers]) if (timers.delete(action)) action()
  }
  const { port, send, counts } = await startEdge(t, { origin, ...site, pull: { ...site.pull, after } })
  const to = { host: '127.0.0.1', port, agent: false }
  const upload = request({ ...to, method: 'POST', headers: { host: 'shop.example', ...headers } })
  upload.on('error', () => {}).write(half)
  const finish = async (): Promise<void> => {
    const [response] = await once(upload.end(half), 'response')
    assert.ok((await buffer(response)).equals(Buffer.concat([half, half])))
  }
  return { upload, finish, seen, send, counts, passTime }
}

test('an upload reaches the origin when it is complete, with its length', async t => {
  for (const headers of [{}, { 'content-length': 600_000 }]) {
    const { files, pull } = countingFiles()
    const { finish, seen, send } = await beginUpload(t, { pull }, headers)
    await eventually('the body is in a file', () => files.size === 1)
    await send('/')
    assert.equal(seen.length, 1)
    await finish()
    assert.equal(seen[1]!.headers['content-length'], '600000')
    await eventually('the file is closed', () => files.size === 0)
  }
})

test('an upload is buffered despite a pause, also if it has no length', async t => {
  for (const headers of [{}, { 'content-type': 'multipart/form-data' }, { 'content-length': 600_000 }]) {
    const { files, pull } = countingFiles()
    const { finish, seen, send, passTime } = await beginUpload(t, { pull }, headers)
    await eventually('the body is in a file', () => files.size === 1)
    for (let i = 0; i < 10; i++) await send('/').then(passTime)
    assert.equal(seen.length, 10)
    await finish()
    assert.equal(seen[10]!.headers['content-length'], '600000')
  }
})

test('an upload without a length gets one even above the limit for one body', async t => {
  const { finish, seen } = await beginUpload(t, { pull: countingFiles({ bytesMax: 100_000 }).pull })
  await finish()
  assert.equal(seen[0]!.headers['content-length'], '600000')
})

test('an upload without a length is refused if the edge has no room for it', async t => {
  const { files, pull } = countingFiles({ totalBytesMax: 100_000 })
  const { upload, seen } = await beginUpload(t, { pull })
  const [response] = await once(upload, 'response')
  assert.deepEqual([response.statusCode, seen.length, files.size], [411, 0, 0])
  upload.destroy()
})

test('an upload without a length leaves as much room to other visitors as it takes', async t => {
  const { url: origin } = await startOrigin(t, async (from, to) => to.end(`${(await buffer(from)).length}`))
  let writtenBytes = 0
  const createFile: Buffers['createFile'] = () => {
    const file = buffers.createFile()
    return {
      ...file,
      write: (bytes, at) => file.write(bytes, at).then(() => void (writtenBytes += bytes.length)),
    }
  }
  // A site alone may use three quarters: 96 blocks.
  const pull = { buffers: { ...buffers, createFile, totalBytesMax: 128 * blockBytes } }
  const { port } = await startEdge(t, { origin, pull })
  const begin = (blocks: number) => {
    const headers = { host: 'shop.example' }
    const upload = request({ host: '127.0.0.1', port, agent: false, method: 'POST', headers })
    upload.on('error', () => {}).write(Buffer.alloc(blocks * blockBytes + 1))
    t.after(() => upload.destroy())
    return upload
  }
  const largest = begin(48)
  await eventually('half of the share is taken', () => writtenBytes === 48 * blockBytes)
  const [other] = await once(begin(20).end(), 'response')
  assert.equal(`${await buffer(other)}`, `${20 * blockBytes + 1}`)
  const [refusal] = await once(largest.end(Buffer.alloc(2 * blockBytes)), 'response')
  assert.equal(refusal.statusCode, 411)
  assert.match(`${await buffer(refusal)}`, /too large for the free space/)
})

test('an upload that breaks off never reaches the origin', async t => {
  const { files, pull } = countingFiles()
  const { upload, seen, send } = await beginUpload(t, { pull })
  await eventually('the body is in a file', () => files.size === 1)
  upload.destroy()
  await eventually('the file is closed', () => files.size === 0)
  await send('/')
  assert.equal(seen.length, 1)
})

const streamed: [why: string, site: TestSite, headers?: object, shortages?: number][] = [
  [
    'it announces too much',
    { pull: countingFiles({ bytesMax: 599_999 }).pull },
    { 'content-length': 600_000 },
  ],
  [
    'the edge has no room',
    { pull: countingFiles({ totalBytesMax: 100_000 }).pull },
    { 'content-length': 600_000 },
    1,
  ],
  ['it is a stream of messages', {}, { 'content-type': 'application/connect+proto' }],
  ['the owner says so', { settings: { buffer: false } }],
]
for (const [why, site, headers, shortages] of streamed)
  test(`an upload is streamed if ${why}`, async t => {
    const { finish, seen, counts } = await beginUpload(t, site, headers)
    await eventually('the request arrives', () => seen.length === 1)
    assert.equal(counts()['origin.unbuffered'], shortages)
    await finish()
  })

test('an origin finishes a response that its visitor does not read', async t => {
  const large = Buffer.alloc(40 << 20, half)
  let finished = 0
  const { url: origin } = await startOrigin(t, (_, to) => to.end(large, () => finished++))
  const { files, pull } = countingFiles()
  const { open } = await startEdge(t, { origin, pull })
  const [late, leaving] = [await open('/'), await open('/')]
  await eventually('the origin is free', () => finished === 2)
  leaving.destroy()
  assert.ok((await buffer(late)).equals(large))
  await eventually('the files are closed', () => files.size === 0)
})

test('a download is read far ahead only at a limited pace', async t => {
  const large = Buffer.alloc(40 << 20, half)
  let [isFinished, pausedMs] = [false, 0]
  const { url: origin } = await startOrigin(t, (_, to) => to.end(large, () => (isFinished = true)))
  const after = (ms: number, action: () => void) => {
    const isPause = ms < 100
    if (isPause) pausedMs += ms
    return realClock.after(isPause ? 0 : ms, action)
  }
  const { open } = await startEdge(t, { origin, pull: { buffers, after } })
  const response = await open('/')
  await eventually('the origin is free', () => isFinished)
  // The buffers of the sockets hold several MiB.
  assert.ok(pausedMs > 1500 && pausedMs < 4200, `${pausedMs}`)
  assert.ok((await buffer(response)).equals(large))
})
