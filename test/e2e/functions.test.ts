// Functions of a site in real sandboxes, behind a real HTTP server.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { build } from 'esbuild'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { openFolder } from '../../daemon/standalone/site-folder.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { startDevnet, startInxt } from '../harness/launcher.ts'
import { reservePlace, temporaryFolder } from '../harness/place.ts'
import { inxt, projectRoot, ran, until } from '../harness/processes.ts'
import { filesIn, runExample, writeFiles } from '../manual/devnet-example.ts'
import { toolsMissing } from '../tools.ts'
import { useCache } from './cache-load.ts'

describe('functions', { skip: toolsMissing('bwrap', 'curl') }, () => {
  const stack = new AsyncDisposableStack()
  after(() => stack.disposeAsync())

  /** Serves a folder and returns its URL. */
  async function serve(
    folder: string,
    options: Partial<Parameters<typeof openFolder>[0]> = {},
  ): Promise<string> {
    const meter = createMeter()
    const values = {
      'functions.memoryBytesMax': 2 ** 25,
      'functions.processorMs': 20,
      'origin.ports': '1-65535',
    }
    const settings = settingsFrom([{ source: 'test', values }])
    const { handler } = await openFolder({ folder, settings, meter, log: silentLog, stack, ...options })
    const server = await serveHttp({ address: '127.0.0.1', port: 0, ingress: handler, log: silentLog, meter })
    stack.defer(() => server.close(0))
    return `http://127.0.0.1:${server.port}`
  }

  const siteOf = async (files: Readonly<Record<string, string>>): Promise<string> =>
    serve(await folderOf(files))

  async function folderOf(files: Readonly<Record<string, string>>): Promise<string> {
    const folder = await temporaryFolder('functions', stack)
    await writeFiles(folder, files)
    return folder
  }

  const textAt = async (url: string, init?: RequestInit): Promise<string> => {
    const response = await fetch(url, init)
    return `${response.status} ${await response.text()}`
  }

  test('the guestbook keeps entries, and its code is not served', async () => {
    const url = await serve(join(projectRoot, 'examples', 'sites', 'guestbook'))
    const entry = { method: 'POST', body: JSON.stringify({ name: 'Ann', text: 'Grüße' }) }
    assert.match(await textAt(`${url}/api/entries`, entry), /^201 /)
    assert.match(await textAt(`${url}/api/entries`), /^200 .*"name":"Ann","text":"Grüße"/)
    assert.match(await textAt(`${url}/`), /^200 <!doctype html>/)
    for (const path of ['functions/api/entries.js', '_functions.json'])
      assert.match(await textAt(`${url}/${path}`), /^404 /)
  })

  test('the contact form of the manual saves messages, but not those of bots', async () => {
    const url = await siteOf({
      ...(await filesIn('features/forms.md')),
      'functions/saved.js': `export const onRequest = async ({ env: { KV } }) =>
        Response.json(await Promise.all((await KV.list()).keys.map(({ name }) => KV.get(name, 'json'))))`,
    })
    const action = /action="(.*?)"/.exec(await textAt(`${url}/contact`))![1]
    const send = (fields: Record<string, string>) =>
      textAt(url + action, { method: 'POST', body: new URLSearchParams(fields) })
    const entry = { email: 'ann@example.org', message: 'Grüße' }
    for (const trap of ['', 'spam']) assert.match(await send({ ...entry, trap }), /^200 .*Thank you/s)
    assert.match(await send({ ...entry, message: '' }), /^400 /)
    assert.match(await textAt(url + action, { method: 'POST', body: 'no form' }), /^400 /)
    assert.equal(await textAt(`${url}/saved`), `200 ${JSON.stringify([entry])}`)
  })

  test('handlers of every form, parameters, values, the cache, and modules that others import', async () => {
    const url = await siteOf({
      '_functions.json': '{ "env": { "WORD": "\\"é\\n", "PORT": 80 }, "kv": ["OTHER"] }',
      'index.html': 'page',
      'functions/lib/_words.js': 'export const words = "imported"',
      'functions/index.js':
        'import { words } from "./lib/_words.js"; export default () => new Response(words)',
      'functions/users/[id].js':
        'export const onRequestGet = ({ params, env }) => Response.json([params.id, env.WORD])',
      'functions/keys.js': `export default async (_, { env }) => {
        await env.KV.put('a', 'one')
        await env.OTHER.put('a', 'two')
        const { keys } = await env.OTHER.list()
        return Response.json([await env.KV.get('a'), await env.OTHER.get('a'), keys, env.PORT])
      }`,
      'functions/class.js': `export default class {
        constructor(ctx, env) { this.env = env }
        fetch() { return new Response(this.env.WORD) }
      }`,
      'functions/cached.js': `export default { async fetch(request) {
        const stored = await caches.default.match(request)
        if (stored) return stored
        const fresh = new Response(crypto.randomUUID(), { headers: { 'Cache-Control': 'max-age=60' } })
        await caches.default.put(request, fresh.clone())
        return fresh
      } }`,
    })
    assert.equal(await textAt(`${url}/`), '200 imported')
    assert.equal(await textAt(`${url}/users/a%20%E6%BC%A2`), '200 ["a 漢","\\"é\\n"]')
    const { status, headers } = await fetch(`${url}/users/1`, { method: 'POST' })
    assert.deepEqual([status, headers.get('allow')], [405, 'GET, HEAD, OPTIONS'])
    assert.equal(await textAt(`${url}/users/1`, { method: 'HEAD' }), '200 ')
    assert.equal(await textAt(`${url}/keys`), '200 ["one","two",[{"name":"a"}],80]')
    assert.equal(await textAt(`${url}/class`), '200 "é\n')
    assert.equal(await textAt(`${url}/cached`), await textAt(`${url}/cached`))
  })

  test('a WebSocket', async () => {
    const url = await siteOf({
      '_functions.json': '{}',
      'functions/echo.js': `export default () => {
        const [webSocket, server] = Object.values(new WebSocketPair())
        server.accept()
        server.addEventListener('message', ({ data }) => server.send('echo ' + data))
        return new Response(null, { status: 101, webSocket })
      }`,
    })
    const socket = new WebSocket(`${url.replace('http', 'ws')}/echo`)
    await once(socket, 'open')
    socket.send('hello')
    const [{ data }] = await once(socket, 'message')
    assert.equal(data, 'echo hello')
    socket.close()
  })

  test('a program for the whole site answers what no file does', async () => {
    const url = await siteOf({
      '_functions.json': '{}',
      'about.html': 'about',
      '_worker.js': `export default { async fetch(request, env) {
        const { pathname } = new URL(request.url)
        if (pathname === '/file') return env.ASSETS.fetch(new URL('/about', request.url))
        return new Response(pathname)
      } }`,
    })
    assert.equal(await textAt(`${url}/about`), '200 about')
    assert.equal(await textAt(`${url}/other`), '200 /other')
    assert.equal(await textAt(`${url}/about`, { method: 'POST' }), '200 /about')
    assert.equal(await textAt(`${url}/file`), '200 about')
  })

  test('middleware around functions and files, and TypeScript', async () => {
    const url = await siteOf({
      '_functions.json': '{}',
      'page.txt': 'page',
      'functions/_middleware.ts': `export const onRequest = [
        async ({ next }: any) => {
          const response: Response = await next()
          return new Response(await response.text() + ' outer', response)
        },
        ({ request, next, data }: any) => {
          data.user = new URL(request.url).searchParams.get('user')
          return data.user ? next() : new Response('who?', { status: 401 })
        },
      ]`,
      'functions/me.ts': 'export const onRequestGet = ({ data }: any) => new Response(data.user)',
    })
    assert.equal(await textAt(`${url}/me?user=Ann`), '200 Ann outer')
    assert.equal(await textAt(`${url}/me`), '401 who? outer')
    assert.equal(await textAt(`${url}/page.txt?user=Ann`), '200 page outer')
    assert.match(await textAt(`${url}/functions/me.ts?user=Ann`), /^404 /)
  })

  test('an unmodified Hono application', async () => {
    const app = `
      import { Hono } from 'hono'
      import { logger } from 'hono/logger'
      const app = new Hono()
      app.use(logger())
      app.get('/hello/:name', c => c.json({ hello: c.req.param('name'), word: c.env.WORD }))
      app.post('/keys/:key', async c => {
        await c.env.KV.put(c.req.param('key'), await c.req.text())
        return c.text(await c.env.KV.get(c.req.param('key')), 201)
      })
      export default app`
    const { outputFiles } = await build({
      stdin: { contents: app, resolveDir: projectRoot },
      bundle: true,
      format: 'esm',
      write: false,
    })
    const url = await siteOf({
      '_functions.json': '{ "env": { "WORD": "x" } }',
      '_worker.js': outputFiles[0]!.text,
    })
    assert.equal(await textAt(`${url}/hello/Ann`), '200 {"hello":"Ann","word":"x"}')
    assert.equal(await textAt(`${url}/keys/a`, { method: 'POST', body: 'stored' }), '201 stored')
    assert.equal(await textAt(`${url}/missing`), '404 404 Not Found')
  })

  test('without _functions.json the files are files', async () => {
    const url = await siteOf({ 'functions/a.js': 'export default 1', 'index.html': 'x' })
    assert.equal(await textAt(`${url}/functions/a.js`), '200 export default 1')
  })

  test('an error names its cause, and a limit its value; the next version of the process answers again', async () => {
    const broken = await siteOf({ '_functions.json': '{}', 'functions/a.js': 'export default nothing' })
    assert.match(await textAt(`${broken}/a`), /^500 [\s\S]*nothing is not defined/)
    const url = await siteOf({
      '_functions.json': '{}',
      'functions/loop.js': 'export default () => { for (;;); }',
      'functions/memory.js': `export default () => {
        const all = []
        for (;;) all.push(new Uint8Array(1e6).fill(1))
      }`,
      'functions/throws.js': 'export default () => { throw new TypeError("no database") }',
      'functions/nothing.js': 'export default () => {}',
      'functions/fine.js': 'export default () => new Response("fine")',
    })
    assert.match(await textAt(`${url}/throws`), /^500 [\s\S]*threw TypeError: no database/)
    assert.match(await textAt(`${url}/nothing`), /^500 [\s\S]*returned undefined, not a Response/)
    const isFine = async (): Promise<true | undefined> =>
      (await textAt(`${url}/fine`)) === '200 fine' || undefined
    assert.match(await textAt(`${url}/loop`), /^503 [\s\S]*400 ms of CPU time/)
    await until('a new process', 60_000, isFine)
    assert.match(await textAt(`${url}/memory`), /^503 [\s\S]*(memory|CPU time)/)
    await until('a new process', 60_000, isFine)
  })

  test('a server finishes the work of both forms of waitUntil before it stops', async () => {
    const folder = await folderOf({
      '_functions.json': '{}',
      'functions/api/[form].js': `import { env, waitUntil } from 'cloudflare:workers'
        export function onRequest(context) {
          const { form } = context.params
          const work = scheduler.wait(500).then(() => env.KV.put('a', form)).then(() => console.log(form))
          ;(form === 'import' ? waitUntil : context.waitUntil)(work)
          return new Response('accepted')
        }`,
    })
    for (const form of ['context', 'import']) {
      const lines: string[] = []
      await using own = new AsyncDisposableStack()
      const url = await serve(folder, { stack: own, onFunctionLog: ({ text }) => void lines.push(text) })
      assert.equal(await textAt(`${url}/api/${form}`), '200 accepted')
      await own.disposeAsync()
      assert.deepEqual(lines, [form])
    }
  })

  test('a burst above the limits of CPU time and memory is answered by one process', async () => {
    const url = await siteOf({
      '_functions.json': '{ "compatibilityFlags": ["nodejs_compat"] }',
      '_worker.js': `import { scryptSync } from 'node:crypto'
        let id
        export default { async fetch() {
          const table = new Uint8Array(8e6).fill(1)
          await scheduler.wait(300)
          scryptSync('password', table.subarray(0, 16), 64)
          return new Response(id ??= crypto.randomUUID())
        } }`,
    })
    const first = await textAt(url)
    assert.match(first, /^200 /)
    for (const text of await Promise.all(Array.from({ length: 12 }, () => textAt(url))))
      assert.equal(text, first)
  })

  /** A server of the test that nobody may reach. Returns its port and the number of connections so far. */
  async function privateServer(): Promise<{ port: number; connections: () => number }> {
    let connections = 0
    const server = createServer((_, response) => response.end('reached'))
    server.on('connection', () => connections++).listen(0, '127.0.0.1')
    await once(server, 'listening')
    stack.defer(() => void server.close())
    return { port: (server.address() as AddressInfo).port, connections: () => connections }
  }

  test('hostile functions reach no files and no network, and another site answers meanwhile', async () => {
    const { port, connections } = await privateServer()
    const neighbour = await siteOf({
      '_functions.json': '{}',
      'functions/fine.js': 'export default () => new Response("fine")',
    })
    const folder = await folderOf({
      '_functions.json': '{ "compatibilityFlags": ["nodejs_compat"] }',
      'functions/files.js': `import { readFileSync } from 'node:fs'
        export default () => new Response(readFileSync('/config.capnp'))`,
      'functions/socket.js': `import { connect } from 'cloudflare:sockets'
        export default async () => {
          const socket = connect('127.0.0.1:${port}')
          await socket.opened
          return new Response('connected')
        }`,
      'functions/processes.js': `import { spawnSync } from 'node:child_process'
        export default () => new Response(spawnSync('/workerd').stdout)`,
      'functions/timers.js': `export default () => {
        for (let i = 0; i < 10000; i++) setInterval(() => { for (let j = 0; j < 1e6; j++); }, 1)
        return new Promise(() => {})
      }`,
      'functions/endless.js': `export default () => new Response(new ReadableStream({
        pull(controller) { controller.enqueue(new Uint8Array(1e6)) },
      }))`,
    })
    const url = await serve(folder)
    for (const path of ['files', 'socket', 'processes'])
      assert.match(await textAt(`${url}/${path}`), /^500 /, path)
    const { body } = await fetch(`${url}/endless`)
    const reader = body!.getReader()
    await reader.read()
    // Timers yield, so the timeout of their request stops them.
    const settings = settingsFrom([{ source: 'test', values: { 'functions.answerMs': 500 } }])
    const timers = textAt(`${await serve(folder, { settings })}/timers`)
    assert.equal(await textAt(`${neighbour}/fine`), '200 fine')
    assert.match(await timers, /^503 /)
    assert.equal(connections(), 0)
    await reader.cancel().catch(() => {})
    assert.equal(await textAt(`${neighbour}/fine`), '200 fine')
  })

  test('requests to private addresses are refused', async () => {
    const { port, connections } = await privateServer()
    const url = await siteOf({
      '_functions.json': '{}',
      'functions/ask.js': `export default () => fetch('http://127.0.0.1:${port}/')`,
    })
    assert.match(await textAt(`${url}/ask`), /^502 .*no public address/)
    assert.equal(connections(), 0)
  })

  async function startNetwork() {
    const place = stack.use(await reservePlace(3))
    return { place, devnet: stack.use(await startDevnet({ ...place, hasExamples: true })) }
  }
  let started: ReturnType<typeof startNetwork> | undefined

  test('the guides build one site with the output that they show', async () => {
    started ??= startNetwork()
    const { place, devnet } = await started
    const folder = await folderOf({ 'mysite/index.html': '<h1>Hello</h1>' })
    const setting = { folder, network: await devnet.network(), data: join(place.folder, '.inxt') }
    await runExample('open-networks/names.md', 'Register', setting)
    await writeFiles(folder, await filesIn('features/functions.md'))
    await runExample('features/functions.md', 'An example', setting)
    await runExample('features/stores.md', 'Read a value', setting)
    await writeFiles(join(folder, 'mysite'), await filesIn('features/forms.md'))
    await runExample('features/forms.md', 'Send and read a message', setting)
    await writeFiles(folder, await filesIn('features/databases.md'))
    await runExample('features/databases.md', 'An example', setting)
    await runExample('features/databases.md', 'Restore points', setting)
    await runExample('features/discovery.md', 'Register', setting)
  })

  // This test kills edges, so it comes last.
  test('in a network every edge answers, also for those that have failed', async () => {
    started ??= startNetwork()
    const { place, devnet } = await started
    const { edges } = await devnet.network()
    const ask = ({ address, httpPort }: NetworkEdge, body?: string, url = 'guestbook.inxt/api/entries') =>
      ran('curl', [
        '-sS',
        '-m',
        '60',
        ...(body === undefined ? [] : ['-d', body]),
        '-H',
        `Host: ${url.split('/')[0]}`,
        `http://${address}:${httpPort}${url.slice(url.indexOf('/'))}`,
      ])
    const network = ['--data', join(place.folder, '.inxt')]
    const keyed = await folderOf({
      '_functions.json': JSON.stringify({
        secrets: ['KEY'],
        buckets: { FILES: 'files' },
        services: { BOOK: { site: 'guestbook' }, NOBODY: { site: 'nobody' } },
      }),
      '.dev.vars': 'KEY=local',
      'index.html': 'keyed',
      'functions/call.js': `export default { fetch: (request, env) =>
        env[new URL(request.url).search.slice(1)].fetch('https://book.example/api/entries') }`,
      'functions/object.js': `export default { async fetch(request, env) {
        if (request.method === 'POST') await env.FILES.put('a', (await request.text()).padStart(600_000))
        return new Response((await (await env.FILES.get('a')).text()).trim()) } }`,
      'functions/key.js':
        'export default { fetch(_, env) { console.log("asked"); return new Response(env.KEY) } }',
    })
    const published = await inxt(['publish', keyed, 'keyed', '--yes', ...network])
    assert.equal(published.code, 0, published.stderr)
    const words = ['cli/inxt.mjs', 'secret', 'set', 'KEY', 'keyed', ...network]
    const set = await ran('sh', ['-c', 'printf hidden | "$0" "$@"', process.execPath, ...words], {
      cwd: projectRoot,
    })
    assert.equal(set.code, 0, set.stderr)
    const trust = JSON.parse(
      (
        await ran(process.execPath, ['cli/inxt.mjs', 'trust', 'keyed', '--json', ...network], {
          cwd: projectRoot,
        })
      ).stdout,
    )
    assert.deepEqual([trust.hasList, trust.edges.length], [true, edges.length])
    const [first, ...others] = edges
    assert.match((await ask(first!, '{"name":"Ann","text":"at one edge"}')).stdout, /at one edge/)
    for (const edge of others) assert.match((await ask(edge)).stdout, /at one edge/)
    const data = join(place.folder, '.inxt')
    const { stdout } = await inxt(['redis', 'guestbook', '--data', data, '--json'])
    const { urls } = JSON.parse(stdout) as { urls: string[] }
    const ca = await readFile(join(data, 'authority', 'local-authority.pem'))
    const tls = { ca, servername: 'guestbook.inxt' }
    const clients = others.map(({ address }, i) =>
      useCache(urls.find(url => url.includes(`@${address}:`))!, i === 0 ? tls : undefined),
    )
    await until('a call of another site', 30_000, async () =>
      (await ask(first!, undefined, 'keyed.inxt/call?BOOK')).stdout.includes('at one edge')
        ? true
        : undefined,
    )
    assert.match((await ask(first!, undefined, 'keyed.inxt/call?NOBODY')).stdout, /nobody was not called/)
    const [sent, received] = [join(keyed, '_functions.json'), join(keyed, 'received')]
    for (const words of [
      ['put', 'files/b', sent],
      ['get', 'files/b', received],
    ]) {
      const { code, stderr } = await inxt(['bucket', ...words, 'keyed', ...network])
      assert.equal(code, 0, stderr)
    }
    assert.deepEqual(await readFile(received), await readFile(sent))
    assert.equal((await ask(first!, 'an object', 'keyed.inxt/object')).stdout, 'an object')
    const created = await inxt([
      'db',
      'query',
      'CREATE TABLE notes (text)',
      'keyed',
      '--database',
      'main',
      ...network,
    ])
    assert.equal(created.code, 0, created.stderr)
    const healthy = await inxt(['doctor', 'keyed', ...network])
    assert.match(healthy.stdout, /Visitors are served/)
    assert.doesNotMatch(healthy.stdout, /^ {2}. store /m)
    process.kill(first!.pid, 'SIGKILL')
    for (const edge of others)
      assert.match((await ask(edge, '{"name":"Bo","text":"later"}')).stdout, /later.*one edge/)
    for (const edge of others)
      await until('the secret at every edge', 30_000, async () =>
        (await ask(edge, undefined, 'keyed.inxt/key')).stdout === 'hidden' ? true : undefined,
      )
    for (const edge of others)
      assert.equal((await ask(edge, undefined, 'keyed.inxt/object')).stdout, 'an object')
    assert.equal((await ask(others[0]!, 'later', 'keyed.inxt/object')).stdout, 'later')
    // A third of the edges is gone: their cache loses nothing.
    for (const end of clients) await end(20)
    const stats = await inxt(['stats', 'keyed', ...network])
    assert.match(stats.stdout, /functions +requests +\d/, stats.stderr)
    await using following = startInxt(['logs', 'keyed', '--follow', ...network], { stopSignal: 'SIGINT' })
    const countLines = (): number => following.output().split(' asked').length - 1
    await until('the lines so far', 30_000, async () => countLines() || undefined)
    const before = countLines()
    await ask(others[0]!, undefined, 'keyed.inxt/key')
    await until('a new line', 30_000, async () => countLines() > before || undefined)

    process.kill(others[0]!.pid, 'SIGKILL')
    await until(
      'the error page blames the edges',
      90_000,
      async () =>
        /cannot provide the stored data of guestbook.*not at fault/s.exec((await ask(others[1]!)).stdout) ??
        undefined,
    )
    const [ofGuestbook, ofKeyed] = await Promise.all([
      inxt(['doctor', 'guestbook', ...network]),
      inxt(['doctor', 'keyed', ...network]),
    ])
    assert.match(
      ofGuestbook.stdout,
      /Visitors fail: the key-value store of guestbook cannot be used: .*majority/,
    )
    assert.equal(ofGuestbook.code, 1)
    for (const kind of ['databases', 'objects'])
      assert.match(ofKeyed.stdout, RegExp(`the ${kind} of keyed cannot be used`))
  })
})
