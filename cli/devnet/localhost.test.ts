import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, get, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { serveOnLocalhost } from './localhost.ts'

const edgeAt = (httpPort: number): NetworkEdge => {
  return { number: 1, address: '127.0.0.1', httpPort, dnsPort: 0, httpsPort: 0, overlayPort: 0, pid: 0 }
}

test('shows the sites of a devnet below localhost, also when an edge is dead', async t => {
  const edge = createServer((request, response) => response.end(`${request.headers.host} ${request.url}`))
  edge.listen(0, '127.0.0.1')
  await once(edge, 'listening')
  t.after(() => edge.close())
  const { port } = edge.address() as AddressInfo
  // Nothing listens on port 1.
  const sites = await serveOnLocalhost(port, 'inxt', [edgeAt(1), edgeAt(port)])
  t.after(() => sites[Symbol.asyncDispose]())
  const read = async (host: string): Promise<string> => {
    const headers = { host: `${host}:${sites.port}`, connection: 'close' }
    const asked = get({ host: '127.0.0.1', port: sites.port, path: '/a?b', headers })
    const [response] = (await once(asked, 'response')) as [IncomingMessage]
    return `${response.statusCode} ${Buffer.concat(await response.toArray())}`
  }
  assert.equal(await read('mysite.localhost'), `200 mysite.inxt:${port} /a?b`)
  assert.equal(await read('bafy.ipfs.localhost'), `200 bafy.ipfs.inxt:${port} /a?b`)
  assert.match(await read('localhost'), /^404 .*NAME\.localhost/)
  assert.match(await read('mysite.example.org'), /^404/)
  assert.notEqual(sites.port, port, 'the wanted port is taken')
})
