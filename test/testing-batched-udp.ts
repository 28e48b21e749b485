// Drives the add-on for UDP in its test: clients of both address families, answers that come at once, later
// or never, datagrams without content and too long ones, a thread that ends with an open socket, and queries to others.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import type { Listener } from '../base/io/listen.ts'
import { silentLog } from '../base/io/log.ts'
import { createMeter } from '../base/meter.ts'
import { createRepeatedTable } from '../local-resolver/recursive/io/repeated-answers.ts'
import { outcomeOf } from '../local-resolver/recursive/query-outcome.ts'
import { localResolution } from '../local-resolver/recursive/responder.ts'
import { serveBatches } from '../resolver/io/batched-udp.ts'
import { nativeUdp } from '../resolver/io/native-udp.ts'
import type { RespondLater, ServeOptions } from '../resolver/io/serve-options.ts'
import { sendQuery } from '../resolver/io/udp-query.ts'
import { rootName } from '../resolver/wire/name.ts'

const native = nativeUdp(silentLog)
assert.ok(native, 'the add-on is there')
const queries = 150

/** Repeats the query with the port of its client. */
const respond: RespondLater = (packet, client) => {
  if (packet.length < 4) return undefined
  const number = Buffer.from(packet).readUInt32BE()
  if (number % 10 === 0) return undefined
  const answer = Buffer.concat([packet, Buffer.of(client.port >> 8, client.port & 255)])
  return number % 3 === 0 ? new Promise(resolve => setImmediate(() => resolve(answer))) : answer
}

function serve(address: string, port = 0, workers = 1, more: Partial<ServeOptions> = {}): Listener {
  const options = { address, port, workers, respond, meter: createMeter(), log: silentLog, ...more }
  return serveBatches(native!, options, 1024 * 1024)
}

async function exchange(server: string, port: number): Promise<void> {
  const socket = createSocket(server.includes(':') ? 'udp6' : 'udp4').bind(0)
  await once(socket, 'listening')
  const missing = new Set(Array.from({ length: queries }, (_, i) => i).filter(i => i % 10 !== 0))
  const complete = Promise.withResolvers<void>()
  socket.on('message', (answer, from) => {
    assert.equal(from.address, server, 'the answer comes from the address that was asked')
    assert.equal(answer.readUInt16BE(answer.length - 2), socket.address().port, 'it belongs to this client')
    missing.delete(answer.readUInt32BE())
    if (missing.size === 0) complete.resolve()
  })
  const send = (): void => {
    for (const number of missing) {
      // Answers of one size may leave together.
      const query = Buffer.alloc(4 + 10 * (number & ~15))
      query.writeUInt32BE(number)
      socket.send(query, port, server)
    }
    socket.send(Buffer.alloc(0), port, server)
    socket.send(Buffer.alloc(9000, 255), port, server)
  }
  send()
  // The system may drop datagrams.
  const again = setInterval(send, 500)
  await complete.promise
  clearInterval(again)
  socket.close()
}

async function exchangeAll(workers: number): Promise<void> {
  const hasIpv6 = Object.values(networkInterfaces()).some(own =>
    own?.some(({ address }) => address === '::1'),
  )
  const rows: readonly [string, ...string[]][] = [
    ['127.0.0.1', '127.0.0.1'],
    ['0.0.0.0', '127.0.0.1', '127.0.0.77'],
    ...(hasIpv6 ? [['::', '::1'] satisfies [string, string]] : []),
  ]
  for (const [address, ...servers] of rows) {
    const listener = serve(address, 0, workers)
    assert.throws(
      () => serve(address, listener.port, workers),
      /EADDRINUSE|bind/,
      'no other server shares the port',
    )
    await Promise.all([...servers, ...servers].map(server => exchange(server, listener.port)))
    await listener.close()
    await listener.close()
  }
}

/** The add-on repeats answers by itself, and counts them. */
async function repeat(): Promise<void> {
  let [sent, answered] = [0, 0]
  const outcome = outcomeOf(rootName, 1, localResolution(0, [], { ttlS: 600, source: '' }))
  const repeated = createRepeatedTable(silentLog, 4, () => {
    sent++
  })!
  const listener = serve('127.0.0.1', 0, 1, {
    repeated,
    respond(packet, client) {
      answered++
      repeated.set(packet, packet, { ttlsAt: [], ageMs: 0, lifeMs: 600_000 }, { group: 1, outcome })
      repeated.admit(client, 1)
      return Uint8Array.from(packet)
    },
  })
  const socket = createSocket('udp4').bind(0)
  await once(socket, 'listening')
  for (let id = 0; sent < queries; id++) {
    const query = Buffer.alloc(40, 1 + (id % 3))
    query.writeUInt16BE(id % 65_536)
    const answer = once(socket, 'message', { signal: AbortSignal.timeout(20_000) })
    socket.send(query, listener.port, '127.0.0.1')
    assert.deepEqual((await answer)[0], query)
    if (id % 50 === 0) repeated.clear()
    repeated.reportSent()
    assert.equal(sent + answered, id + 1)
  }
  socket.close()
  await listener.close()
}

/** The port of a thread that was ended is free at once. */
async function endThread(workers: number): Promise<void> {
  const thread = new Worker(new URL(import.meta.url), { workerData: workers })
  const [port] = await once(thread, 'message')
  await exchange('127.0.0.1', port)
  await thread.terminate()
  await serve('127.0.0.1', port).close()
}

/** Queries to another server: each gets its own answer, and an unreachable server is an error. */
async function askOthers(): Promise<void> {
  const server = createSocket('udp4').bind(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  const ports = new Set<number>()
  server.on('message', (packet, from) => {
    ports.add(from.port)
    server.send(packet, from.port, from.address)
  })
  const ask = (text: string, to = port): Promise<string | undefined> =>
    new Promise(resolve => {
      const send = () =>
        sendQuery('127.0.0.1', to, Buffer.from(text), datagram => {
          clearInterval(again)
          // A second call must do nothing.
          for (const end of [...ends, ...ends]) end()
          resolve(datagram && Buffer.from(datagram).toString())
        })!
      const ends = [send()]
      // The system may drop datagrams.
      const again = setInterval(() => ends.push(send()), 1000)
    })
  const texts = Array.from({ length: queries }, (_, i) => `${i} `.repeat(1 + 50 * (i % 9)))
  assert.deepEqual(await Promise.all(texts.map(text => ask(text))), texts)
  assert.ok(ports.size > queries / 2, 'each query has a port of its own')
  const gone = createSocket('udp4').bind(0, '127.0.0.1')
  await once(gone, 'listening')
  const closedPort = gone.address().port
  await new Promise<void>(resolve => gone.close(resolve))
  assert.equal(await ask('nobody', closedPort), undefined)
  assert.equal(
    sendQuery('no address', port, Buffer.alloc(1), () => {}),
    undefined,
  )
  server.close()
}

/** The route to 127.0.0.9 has a small MTU, as after a forged ICMP message. */
async function ignorePathMtu(): Promise<void> {
  const listener = serve('127.0.0.1', 0, 1, { respond: () => Buffer.alloc(1200) })
  const client = createSocket('udp4').bind(0, '127.0.0.9')
  client.send(Buffer.alloc(12), listener.port, '127.0.0.1')
  await once(client, 'message')
  const [names, counts] = readFileSync('/proc/net/snmp', 'utf8')
    .split('\n')
    .map(line => line.split(' '))
  assert.equal(counts![names!.indexOf('FragCreates')], '0')
  client.close()
  await listener.close()
}

if (isMainThread && process.env.ONLY === 'exchange') await exchangeAll(1)
else if (isMainThread && process.env.ONLY === 'path') await ignorePathMtu()
else if (isMainThread) {
  await askOthers()
  for (const workers of [1, 3]) {
    await exchangeAll(workers)
    await endThread(workers)
  }
  await repeat()
} else {
  sendQuery('127.0.0.1', 9, Buffer.alloc(12), () => {})
  parentPort!.postMessage(serve('127.0.0.1', 0, workerData).port)
}
