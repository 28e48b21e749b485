// The edge's side of the ways out. `npm run entrances` tests the way from a container to a server.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { encodeDestination } from '../outgoing-rules.ts'
import { framed, readMessage } from './dns-frames.ts'
import type { Outgoing } from './links.ts'
import { outgoingWays } from './outgoing-connections.ts'
import { grantedTerms } from './outside.ts'

async function listening(t: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  return (server.address() as AddressInfo).port
}

async function openWays(t: TestContext, outgoing: Outgoing | undefined) {
  const lines: string[] = []
  const ways = outgoingWays(outgoing, '192.0.2.1', text => lines.push(text))
  const ports = await Promise.all(
    ways.map(way =>
      listening(
        t,
        createServer({ allowHalfOpen: true }, one => way.accept(one.on('error', () => {}))),
      ),
    ),
  )
  const send = (way: number, bytes: Uint8Array) => {
    const socket = connect(ports[way]!, '127.0.0.1')
    t.after(() => socket.destroy())
    socket.write(bytes)
    return socket
  }
  return {
    lines,
    connectTo: (address: string, port: number) => buffer(send(0, encodeDestination(address, port))),
    askByTcp: (query: Buffer) => readMessage(send(1, framed(query))),
    askByUdp: (query: Buffer) => readMessage(send(2, framed(query))),
    sendToDns: (bytes: Uint8Array) => buffer(send(2, bytes)),
  }
}

const query = Buffer.from('123401000001000000000000016100' + '00010001', 'hex')

test('the loopback interface is never reached, even if the guard permits it', async t => {
  const port = await listening(
    t,
    createServer(socket => socket.end('reached')),
  )
  const { connectTo, lines } = await openWays(t, { permits: () => true, nameServers: () => [] })
  for (const address of ['127.0.0.1', '0.0.0.0', '127.0.0.1'])
    assert.equal(`${await connectTo(address, port)}`, '')
  assert.equal(lines.length, 2, 'a line is not repeated')
  assert.match(lines[0]!, new RegExp(`^the connection to 127.0.0.1:${port} was refused: the loopback`))
})

test('a refusal says what the operator can do', async t => {
  const guarded = await openWays(t, { permits: () => false, nameServers: () => [] })
  await guarded.connectTo('192.0.2.200', 5432)
  assert.match(guarded.lines[0]!, /192.0.2.200:5432 was refused: .*192.0.2.200\/32 to origin.privateNetworks/)
  const closed = await openWays(t, undefined)
  await closed.connectTo('192.0.2.200', 25)
  assert.equal((await closed.askByUdp(query)).toString('hex', 0, 4), '12348182', 'SERVFAIL')
  assert.deepEqual(
    closed.lines.map(line => /hosting.internet$/.test(line)),
    [true, true],
  )
})

test('a query goes to the first resolver that answers, by the transport of its client', async t => {
  const port = await listening(
    t,
    createServer(
      socket =>
        void readMessage(socket).then(one => socket.end(framed(Buffer.concat([one, Buffer.from('tcp')])))),
    ),
  )
  const udp = createSocket('udp4')
  udp.on('message', (one, from) => udp.send([one, 'udp'], from.port, from.address))
  await once(udp.bind(0, '127.0.0.1'), 'listening')
  t.after(() => udp.close())
  const nameServers = () => [`127.0.0.1:${port}`, `127.0.0.1:${udp.address().port}`]
  const ways = await openWays(t, { permits: () => false, nameServers })
  assert.equal(`${(await ways.askByTcp(query)).subarray(query.length)}`, 'tcp')
  assert.equal(`${(await ways.askByUdp(query)).subarray(query.length)}`, 'udp')
  assert.equal((await ways.sendToDns(Uint8Array.of(0, 1, 7))).length, 0, 'a message without a header ends it')
  const others = {
    update: [2, 0x28],
    questions: [5, 2],
    pointer: [12, 0xc0],
    IXFR: [16, 251],
    AXFR: [16, 252],
  } as const
  for (const [name, [at, byte]] of Object.entries(others))
    await assert.rejects(ways.askByTcp(Buffer.from(query).fill(byte, at, at + 1)), /has ended/, name)
})

test('only a private network has ordinary connections and services without limits', () => {
  const terms = (isPrivateNetwork: boolean, internet?: string) => {
    const settings = { ...settingsFrom([]), ...(internet && { 'hosting.internet': internet }) }
    const { allowsUnlimited, outgoing } = grantedTerms({ settings, isPrivateNetwork }, true)
    return `${allowsUnlimited} ${outgoing}`
  }
  assert.deepEqual(
    [terms(true), terms(true, 'on'), terms(true, 'off')],
    ['true direct', 'true direct', 'true none'],
  )
  assert.deepEqual([terms(false), terms(false, 'on')], ['false none', 'false proxy'])
})
