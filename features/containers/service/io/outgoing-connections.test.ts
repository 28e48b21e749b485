// The edge's side of the ways out. `npm run test:long -- entrances` tests the way from a container to a server.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { useOwnEdge } from '../../../../base/io/own-edge.ts'
import { settingsFrom } from '../../../../config/merge-settings.ts'
import { applicationSource } from '../../../../edge/sites/applications.ts'
import { decodeMessage } from '../../../../resolver/wire/message.ts'
import { encodeDestination } from '../outgoing-rules.ts'
import { framed, readMessage } from './dns-frames.ts'
import type { Outgoing } from './links.ts'
import { outgoingWays } from './outgoing-connections.ts'
import { grantedTerms, siteRoutesOf } from './outside.ts'

async function listening(t: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  return (server.address() as AddressInfo).port
}

const hosts = [2, 3].map(last => ({ address: `172.17.255.${last}`, names: [`Web_${last}`, 'web'] }))

async function openWays(t: TestContext, outgoing: Outgoing | undefined) {
  const lines: string[] = []
  const ways = outgoingWays(outgoing, '192.0.2.1', hosts, text => lines.push(text))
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
    await assert.rejects(ways.askByTcp(Buffer.from(query).fill(byte, at, at + 1)), /closed the stream/, name)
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

test('the names of services are answered without a resolver', async t => {
  const { askByUdp, lines } = await openWays(t, undefined)
  const ask = (name: string, type: number) =>
    askByUdp(Buffer.from([...query.subarray(0, 12), name.length, ...Buffer.from(name), 0, 0, type, 0, 1]))
  assert.equal((await ask('wEB_3', 1)).subarray(-4).join('.'), '172.17.255.3')
  assert.equal(decodeMessage(await ask('web', 1)).answers.length, 2)
  const { flags, answers } = decodeMessage(await ask('web', 28))
  assert.deepEqual([flags, answers, lines], [0x8580, [], []])
})

test('only the ports of sites are open at edges, and the own edge recognises an application', async t => {
  const httpPort = await listening(
    t,
    createServer(socket => socket.end(socket.remoteAddress!)),
  )
  const edges = [1, 2].map(peer => ({ peer, address: `192.0.2.${peer}`, httpPort, httpsPort: 0 }))
  const host = { peers: { members: () => edges } } as never
  const ports = [{ registered: httpPort, listening: httpPort }]
  useOwnEdge({ address: '192.0.2.1', hasAddress: false, listensAt: '127.0.0.1', ports })
  const routeToSites = siteRoutesOf(host, () => false)
  assert.deepEqual(routeToSites('192.0.2.2', 443), { host: '192.0.2.2' })
  assert.deepEqual([routeToSites('192.0.2.1', 6379), routeToSites('192.0.2.3', 80)], [undefined, undefined])
  assert.equal(siteRoutesOf(host, () => true)('192.0.2.1', 443)?.localAddress, applicationSource)
  assert.equal(routeToSites('192.0.2.1', httpPort)?.host, '127.0.0.1')
  const { connectTo } = await openWays(t, { permits: () => false, nameServers: () => [], routeToSites })
  assert.equal(`${await connectTo('192.0.2.1', httpPort)}`, applicationSource)
})
