import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer, request as requestHttp } from 'node:http'
import { type AddressInfo, connect, createServer as createTcpServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { proxyVariables, serveInternet } from './internet-proxy.ts'

const folder = await mkdtemp(join(tmpdir(), 'inxt-internet-'))
const socketPath = join(folder, 'proxy')
const server = createServer(({ headers, url, socket }, response) => {
  if (url === '/odd') socket.end('HTTP/1.1 099 Odd\r\nContent-Length: 0\r\n\r\n')
  else response.end(`${headers.host} ${url}`)
})
await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
const { port } = server.address() as AddressInfo
const mail = createServer((_, response) => response.end('mail'))
await new Promise<void>(resolve => mail.listen(0, '127.0.0.1', resolve))
const { port: mailPort } = mail.address() as AddressInfo
/** Names lead to the server of this test, which stands for the Internet. */
const accept = serveInternet({
  lookup(host, options, done) {
    const isPublic = host === 'public.example'
    if (!isPublic) done(new Error('it has no public address'), '', 0)
    else if (options.all) done(null, [{ address: '127.0.0.1', family: 4 }])
    else done(null, '127.0.0.1', 4)
  },
  permits: () => false,
  refuses: origin => (origin.endsWith(`:${mailPort}`) ? 'its port is not allowed' : undefined),
})
const proxy = createTcpServer({ allowHalfOpen: true }, accept).listen(socketPath)
const connections = new Set<Socket>()
function createConnection(): Socket {
  const socket = connect(socketPath)
  connections.add(socket)
  return socket
}
after(async () => {
  proxy.close()
  for (const socket of connections) socket.destroy()
  server.close()
  mail.close()
  await rm(folder, { recursive: true })
})

async function get(path: string): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>()
  const request = requestHttp(
    { createConnection, path, headers: { host: new URL(path).host } },
    async response => {
      let text = `${response.statusCode} `
      for await (const part of response) text += part
      resolve(text)
    },
  )
  request.on('error', reject).end()
  return promise
}

/** The status of CONNECT, and what a request through the tunnel returns. */
async function tunnelled(path: string): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>()
  const request = requestHttp({ createConnection, method: 'CONNECT', path })
  request.on('error', reject).on('connect', async (response, socket) => {
    socket.end('GET /x HTTP/1.0\r\nHost: inside\r\n\r\n')
    let text = `${response.statusCode} `
    for await (const part of socket) text += part
    resolve(text)
  })
  request.end()
  return promise
}

test('an application reaches public servers by HTTP, and by a tunnel', async () => {
  assert.equal(await get(`http://public.example:${port}/a?b`), `200 public.example:${port} /a?b`)
  assert.match(await tunnelled(`public.example:${port}`), /^200 HTTP\/1.1 200 OK.*inside \/x$/s)
})

test("there is no way to the operator's network, to this machine, or to other ports", async () => {
  for (const host of [`127.0.0.1:${port}`, `2130706433:${port}`]) {
    assert.equal(await get(`http://${host}/`), '403 it has no public address', host)
    assert.match(await tunnelled(host), /^403/, host)
  }
  assert.equal(await get(`http://router.example:${port}/`), '502 it has no public address')
  assert.match(await tunnelled(`router.example:${port}`), /^502/)
  assert.equal(await get(`http://public.example:${mailPort}/`), '403 its port is not allowed')
  assert.match(await tunnelled(`public.example:${mailPort}`), /^403/)
  assert.match(await tunnelled(`public.example:${port}/x`), /^400/)
})

test('a response that cannot be passed on ends its connection, and not the edge', async () => {
  await assert.rejects(get(`http://public.example:${port}/odd`), { code: 'ECONNRESET' })
})

test('programs learn of the proxy by the usual variables', () => {
  const { HTTPS_PROXY, NO_PROXY } = proxyVariables('127.0.0.1', ['web', 'db'])
  assert.deepEqual([HTTPS_PROXY, NO_PROXY], ['http://127.0.0.1:3128', 'localhost,127.0.0.1,web,db'])
})
