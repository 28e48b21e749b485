import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import type { Fault } from '../../base/fault.ts'
import { buildFile, chunkBytes } from '../../content/dag/build-dag.ts'
import { readCar } from '../../content/dag/car.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { importFolder } from '../../content/io/import-folder.ts'
import { fileStamp, replaceFiles, scanFiles } from '../../content/io/scan-folder.ts'
import { cipherAt } from '../../content/private-files.ts'
import { uploadBytesMax } from '../../services/publish/api/publisher.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { hashFiles, type SiteBlocks } from './hash-folder.ts'
import { sendBlocks } from './send-blocks.ts'

async function scanOf(t: TestContext, files: Record<string, string | Uint8Array>) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-send-'))
  t.after(() => rm(folder, { recursive: true }))
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content)
  return scanFiles(folder)
}

/** Returns the CIDs of the verified blocks of each request. */
async function send(site: SiteBlocks, cids: Iterable<string> = site.blocks.keys()): Promise<string[][]> {
  const requests: string[][] = []
  await using server = createServer(async (request, response) => {
    try {
      const body = Readable.from([await buffer(request)])
      const { blocks } = await readCar(body, { blocksMax: 100_000, bytesMax: uploadBytesMax })
      const received: string[] = []
      for await (const { cid } of blocks) received.push(formatCid(cid))
      requests.push(received)
      response.end(JSON.stringify({ stored: received.length }))
    } catch (error) {
      const { code, message } = error as Fault
      response.writeHead(400).end(JSON.stringify({ code, what: message }))
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edge = { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port } as NetworkEdge
  const call = { authorization: 'grant', signal: new AbortController().signal, timeoutMs: 240_000 }
  await sendBlocks(edge, call, site, new Set(cids), () => {})
  return requests
}

test('a few small blocks take one request, and no blocks take none', async t => {
  const site = await hashFiles(await scanOf(t, { 'a.html': 'a', 'b.html': 'b', 'empty.txt': '' }))
  assert.deepEqual(await send(site), [[...site.blocks.keys()]])
  assert.deepEqual(await send(site, []), [])
})

test('each wanted block of large files arrives once, also if chunks repeat', async t => {
  // More than 174 chunks need two levels of nodes.
  const video = Buffer.concat([Buffer.alloc(100 * chunkBytes), randomBytes(80 * chunkBytes + 1)])
  const scan = await scanOf(t, { 'video.mp4': video, 'exact.bin': randomBytes(2 * chunkBytes) })
  const site = await hashFiles(scan)
  const all = new Set<string>()
  await importFolder({ scan, sink: ({ cid }) => void all.add(formatCid(cid)) })
  assert.deepEqual((await send(site)).flat().sort(), [...all].sort())
  const some = [...all].filter((_, i) => i % 7 === 0 || i === all.size - 2)
  assert.deepEqual((await send(site, some)).flat().sort(), some.toSorted())
})

test('a later chunk of a private file is encrypted as within the whole file', async t => {
  const [content, key] = [randomBytes(2 * chunkBytes + 5), randomBytes(32)]
  const scan = await scanOf(t, { 'a.bin': content })
  const site = await hashFiles(replaceFiles(scan, () => true, [{ ...scan.files.get('a.bin')!, key }]))
  const cids: string[] = []
  await buildFile([cipherAt(key).update(content)], ({ cid }) => void cids.push(formatCid(cid)))
  assert.deepEqual(await send(site, cids.slice(1)), [cids.slice(1)])
})

test('a file that changes after it was hashed is named, also if its size and times do not show it', async t => {
  for (const sizeBytes of [10, 2 * chunkBytes]) {
    const scan = await scanOf(t, { 'a.bin': randomBytes(sizeBytes) })
    const site = await hashFiles(scan)
    const file = scan.files.get('a.bin')!
    const fault = { code: 'config/unreadable', message: /a\.bin changed/ }
    await writeFile(file.source, randomBytes(sizeBytes))
    await assert.rejects(send(site), fault)
    Object.assign(file, { stamp: fileStamp(file.source) })
    await assert.rejects(send(site), fault)
  }
})
