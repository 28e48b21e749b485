import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { probe } from './health-check.ts'

const host = '127.0.0.1'
/** Long for a machine under load; a service that refuses is known at once. */
const timeoutMs = 20_000

test('checks HTTP by the status, and TCP by the connection', async () => {
  const server = createServer((request, response) => {
    response.statusCode = request.url === '/health' ? 200 : 503
    response.end('x')
  }).listen(0, host)
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const passes = (check: string) => probe({ host, port, check }, timeoutMs)
  assert.deepEqual(await Promise.all(['http:/health', 'http:/', 'tcp'].map(passes)), [true, false, true])
  server.closeAllConnections()
  server.close()
  await once(server, 'close')
  assert.deepEqual(await Promise.all(['http:/health', 'tcp'].map(passes)), [false, false])
})

test('checks UDP by the report that a port is closed', async () => {
  const socket = createSocket('udp4')
  socket.on('message', (_, { port, address }) => socket.send('x', port, address))
  socket.bind(0, host)
  await once(socket, 'listening')
  const { port } = socket.address()
  assert.equal(await probe({ host, port, check: 'udp' }, timeoutMs), true)
  socket.close()
  await once(socket, 'close')
  assert.equal(await probe({ host, port, check: 'udp' }, timeoutMs), false)
})
