// The same requests through nginx and through a site of `inxt proxy`: the origin must see the same.

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { chmod, mkdir, mkdtemp, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { connect, type NetConnectOpts } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { proxySiteFiles } from '../../client/proxy/proxy-site.ts'
import { listen } from '../../edge/io/testing-proxy.ts'
import { inxtPath, startProcess, until } from '../harness/processes.ts'
import { removeFolder } from '../remove-folder.ts'
import { searchPath, toolsMissing } from '../tools.ts'
import { type OddRequest, oddRequests } from './odd-requests.ts'

/** Holds the method, the target, the hash of the body, and the lines of each field. */
type Seen = Readonly<Record<string, string | undefined>>

/**
 * Fields that always differ. Each proxy frames bodies and manages connections by itself, and nginx buffers uploads.
 * Only the edge names itself (RFC 9110 §7.6.3, RFC 8586) and writes Forwarded (RFC 7239).
 */
const ofEachProxy = /^(connection|content-length|transfer-encoding|via|cdn-loop|forwarded)$/

function start(t: TestContext, program: string, words: readonly string[]) {
  const started = startProcess([program, ...words], { env: { PATH: searchPath } })
  t.after(() => started.stop())
  return started
}

async function startNginx(t: TestContext, folder: string, origin: string): Promise<NetConnectOpts> {
  const path = join(folder, 'nginx.sock')
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    name => `${name}_temp_path ${name};`,
  )
  const config = `daemon off; master_process off; pid nginx.pid; events {}
    http { access_log off; ${temporary.join(' ')} server { listen unix:${path}; location / {
      proxy_pass ${origin}; proxy_http_version 1.1;
      proxy_set_header Host $http_host; proxy_set_header X-Forwarded-Host $http_host;
      proxy_set_header X-Forwarded-For 127.0.0.1; proxy_set_header X-Real-IP 127.0.0.1;
      proxy_set_header X-Forwarded-Proto $scheme;
    } } }`
  await writeFile(join(folder, 'nginx.conf'), config)
  start(t, 'nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'])
  await until('nginx listens', 60_000, () => once(connect(path).end(), 'connect'))
  return { path }
}

async function startEdge(t: TestContext, folder: string, origin: string): Promise<NetConnectOpts> {
  const site = join(folder, 'site')
  await mkdir(site)
  for (const [name, content] of proxySiteFiles({ origin })) await writeFile(join(site, name), content)
  const allowed = ['--set', 'origin.privateNetworks=127.0.0.0/8', '--set', 'origin.ports=1-65535']
  const words = [inxtPath, 'serve', 'files', site, '--http', '127.0.0.1:0', ...allowed]
  const [, port] = await start(t, process.execPath, words).printed(/^ready: HTTP \S+:(\d+)\D/m)
  return { host: '127.0.0.1', port: Number(port) }
}

test('an origin sees the same through an edge as through nginx', { skip: toolsMissing('nginx') }, async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-transparency-'))
  await chmod(folder, 0o755)
  let seen: Seen | undefined
  const server = createServer({ maxHeaderSize: 65_536 }, async (from, to) => {
    const fields = Object.entries(from.headersDistinct).filter(([name]) => !ofEachProxy.test(name))
    const lines = Object.fromEntries(fields.map(([name, values]) => [name, JSON.stringify(values)]))
    seen = { ...lines, method: from.method, target: from.url, body: hash('sha256', await buffer(from)) }
    to.end()
  })
  const origin = `http://127.0.0.1:${await listen(t, server)}`
  const [nginx, edge] = await Promise.all([startNginx(t, folder, origin), startEdge(t, folder, origin)])
  t.after(() => removeFolder(folder))

  async function send(proxy: NetConnectOpts, request: OddRequest): Promise<Seen | undefined> {
    const { method, target, version = '1.1', fields, body = '' } = request
    const head = [`${method} ${target} HTTP/${version}`, 'Host: shop.example', 'Connection: close', ...fields]
    seen = undefined
    const socket = connect(proxy)
    socket.write(`${head.join('\r\n')}\r\n\r\n${body}`, 'latin1')
    await text(socket)
    return seen
  }

  assert.ok(oddRequests.length >= 200, `${oddRequests.length} requests`)
  const unexplained: string[] = []
  for (const request of oddRequests) {
    const [theirs, ours] = [await send(nginx, request), await send(edge, request)]
    const name = `${request.method} ${request.target} ${request.fields}`.slice(0, 100)
    const parts = [...new Set([...Object.keys(theirs ?? {}), ...Object.keys(ours ?? {})])]
    let different = parts.filter(part => theirs?.[part] !== ours?.[part]).join()
    if (ours === undefined) different = theirs === undefined ? 'lost by both' : 'lost by the edge'
    else if (theirs === undefined) different = 'lost by nginx'
    if (different !== (request.differs?.in ?? '')) unexplained.push(`${name}: differs in "${different}"`)
  }
  assert.deepEqual(unexplained, [])
  t.diagnostic(
    `${oddRequests.length} requests, ${oddRequests.filter(one => one.differs).length} with a difference`,
  )
})
