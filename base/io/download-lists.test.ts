import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposable, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { createServer, type IncomingHttpHeaders, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { type DownloadOptions, openListDownloads } from './download-lists.ts'
import { eventually } from './eventually.ts'
import { type Log, silentLog } from './log.ts'

test('a failed download is logged without the key in its URL', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-downloads-'))
  await using server = createServer((_, response) => response.writeHead(403).end()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const logged = Promise.withResolvers<object>()
  const log: Log = { ...silentLog, warn: logged.resolve }
  using _ = await openListDownloads([`http://me:word@${host}/list?key=abc`], folder.path, log)
  const text = JSON.stringify(await logged.promise)
  assert.ok(text.includes(`${host}/list`), text)
  assert.doesNotMatch(text, /word|abc/)
})

const list = Array.from({ length: 30_000 }, (_, i) => `ads${i}.example\n`).join('')

async function downloadsFrom(t: TestContext, answer: RequestListener, options: DownloadOptions = {}) {
  const stack = new AsyncDisposableStack()
  t.after(() => stack.disposeAsync())
  const folder = stack.use(await mkdtempDisposable(join(tmpdir(), 'inxt-downloads-'))).path
  const requests: IncomingHttpHeaders[] = []
  const server = createServer((request, response) => {
    requests.push(request.headers)
    answer(request, response)
  })
  await once(stack.use(server).listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/list`
  const open = async () => stack.use(await openListDownloads([url], folder, silentLog, options))
  const downloads = await open()
  const copy = downloads.fileOf(url)
  return { url, folder, copy, downloads, open, requests, text: () => readFile(copy, 'utf8') }
}

for (const [field, condition, value] of [
  ['etag', 'if-none-match', 'W/"7"'],
  ['last-modified', 'if-modified-since', 'Wed, 01 Jan 2020 00:00:00 GMT'],
] as const) {
  test(`a download is compressed, and conditional by ${field} after a restart too`, async t => {
    const { url, copy, downloads, open, requests, text } = await downloadsFrom(t, ({ headers }, response) => {
      if (headers[condition] === value) response.writeHead(304).end()
      else response.writeHead(200, { [field]: value, 'content-encoding': 'gzip' }).end(gzipSync(list))
    })
    await downloads.update(url)
    assert.equal(await text(), list)
    assert.equal(requests[0]!['accept-encoding'], 'gzip')
    assert.match(requests[0]!['user-agent']!, /^inxt\/\d/)
    downloads[Symbol.dispose]()
    const again = await open()
    assert.equal(await again.update(url), false)
    assert.equal(requests.at(-1)![condition], value)
    await writeFile(copy, 'damaged\n')
    await again.update(url)
    assert.equal(await text(), list)
  })
}

test('a list is written only if it has changed, also without validators', async t => {
  let body = list
  const { url, copy, downloads, text } = await downloadsFrom(t, (_, response) => response.end(body))
  await downloads.update(url)
  const { ino, ctimeMs } = await stat(copy)
  assert.equal(await downloads.update(url), false)
  assert.partialDeepStrictEqual(await stat(copy), { ino, ctimeMs })
  for (body of [`${list}more.example\n`, list, list.replace('ads25000', 'adz25000'), `a${list}`]) {
    assert.equal(await downloads.update(url), true)
    assert.equal(await text(), body)
  }
})

test('a copy without the time of its last check is renewed', async t => {
  const { url, copy, downloads, open, text } = await downloadsFrom(t, (_, response) => response.end(list))
  downloads[Symbol.dispose]()
  await writeFile(copy, 'old.example\n')
  assert.equal((await open()).checkedAt(url), undefined)
  await eventually('the old copy is renewed', async () => (await text()) === list)
})

test('a bad response leaves the copy as it is, and no other file', async t => {
  const gzip = { 'content-encoding': 'gzip' }
  const rows: [problem: RegExp, answer: RequestListener][] = [
    [/larger than the limit/, (_, to) => to.writeHead(200, gzip).end(gzipSync(Buffer.alloc(3_000_000)))],
    [/larger than the limit/, (_, to) => to.end(Buffer.alloc(3_000_000))],
    [/larger than the limit/, (_, to) => to.writeHead(200).end(Buffer.alloc(3_000_000))],
    [/unexpected end/, (_, to) => to.writeHead(200, gzip).end(gzipSync(`a${list}`).subarray(0, -20))],
    [/incorrect header/, (_, to) => to.writeHead(200, gzip).end(list)],
    [/aborted/, (_, to) => to.write(`a${list}`, () => to.destroy())],
    [/encoding br/, (_, to) => to.writeHead(200, { 'content-encoding': 'br' }).end('a')],
    [/a web page/, (_, to) => to.writeHead(200, gzip).end(gzipSync('<html>'))],
    [/answers 304/, (_, to) => to.writeHead(304).end()],
    [/redirects/, (_, to) => to.writeHead(302, { location: '/list' }).end()],
    [/it is refused/, (_, to) => to.end('refused\n')],
  ]
  let answer: RequestListener = (_, response) => response.end(list)
  const { url, folder, downloads, text } = await downloadsFrom(t, (from, to) => answer(from, to), {
    bytesMax: 1_000_000,
    objectionTo: async update => ((await readFile(update, 'utf8')) === list ? undefined : 'it is refused'),
  })
  await downloads.update(url)
  const files = await readdir(folder)
  for (const [problem, bad] of rows) {
    answer = bad
    await assert.rejects(downloads.update(url), problem)
    assert.match(downloads.problemOf(url)!, problem)
    assert.equal(await text(), list)
    assert.deepEqual(await readdir(folder), files)
  }
})

test('a server that hangs does not delay the list of another one', async t => {
  const hanging = await downloadsFrom(t, () => {})
  const working = await downloadsFrom(t, (_, response) => response.end(list))
  for (const { downloads } of [hanging, working]) downloads[Symbol.dispose]()
  using both = await openListDownloads([hanging.url, working.url], working.folder, silentLog)
  await eventually('the second list arrives', async () => (await working.text()) === list)
  assert.equal(await both.update(working.url), false)
  assert.equal(both.problemOf(hanging.url), undefined, 'the first download has not timed out yet')
})
