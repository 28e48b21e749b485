import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { passOn } from './pass-on.ts'

test('a client that has ended its side gets all of a paced answer', async t => {
  const listen = async (accept: (socket: Socket) => void) => {
    const server = createServer({ allowHalfOpen: true }, accept).listen(0, '127.0.0.1')
    await once(server, 'listening')
    t.after(() => server.close())
    return { host: '127.0.0.1', port: (server.address() as AddressInfo).port, allowHalfOpen: true }
  }
  const application = await listen(socket => socket.resume().once('end', () => socket.end('answer')))
  const forwarder = await listen(incoming => {
    const outgoing = connect(application)
    passOn(incoming, outgoing, () => 0)
    passOn(outgoing, incoming, () => 20)
  })
  assert.equal(await text(connect(forwarder).end('question')), 'answer')
})
