import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect as connectH2 } from 'node:http2'
import { text } from 'node:stream/consumers'
import { afterEach, test } from 'node:test'
import { createTestIngress } from '../transcripts/testing-sites.ts'
import { address, bodyOf, copies, dial, get, start, stopAll } from './testing-server.ts'

afterEach(stopAll)

test('a hundred downloads finish while the server stops', async () => {
  const gate = Promise.withResolvers<void>()
  const server = await start(copies(4, gate.promise))
  const downloads = Array.from({ length: 100 }, () => {
    const socket = dial(server.port)
    socket.write(get('/big'))
    const parts: Buffer[] = []
    const begun = once(socket, 'readable')
    const ended = async (): Promise<number> => {
      for await (const part of socket as AsyncIterable<Buffer>) parts.push(part)
      return bodyOf(Buffer.concat(parts).toString('latin1')).length
    }
    return { begun, ended }
  })
  await Promise.all(downloads.map(({ begun }) => begun))
  const closed = server.close(600_000)
  gate.resolve()
  const sizes = await Promise.all(downloads.map(({ ended }) => ended()))
  assert.deepEqual(new Set(sizes), new Set([4 * 64 * 1024]))
  await closed
  assert.equal(server.counts()['http.cut'], undefined)
})

test('HTTP/2 streams finish after GOAWAY, and the server does not wait for clients that have everything', async () => {
  const gate = Promise.withResolvers<void>()
  const server = await start(copies(8, gate.promise), { lingerMs: 50 })
  const session = connectH2(`http://${address}:${server.port}`, { settings: { initialWindowSize: 65_535 } })
  const goaway = once(session, 'goaway')
  const stream = session.request({ ':path': '/big', ':authority': 'welcome.inxt' })
  await once(stream, 'readable')
  const closed = server.close(600_000)
  await goaway
  gate.resolve()
  let got = 0
  for await (const part of stream) got += (part as Buffer).length
  assert.equal(got, 8 * 64 * 1024)
  await closed
})

test('a connection that was accepted just before the stop gets its first response', async () => {
  const server = await start(createTestIngress())
  const [late, early] = [dial(server.port), dial(server.port)]
  // Connections are accepted in their order.
  early.write(get('/letters.txt'))
  await once(early, 'data')
  const closed = server.close(600_000)
  late.write(get('/letters.txt'))
  assert.match(await text(late), /^HTTP\/1.1 200 /)
  await closed
})

test('idle connections do not delay a stop, and a deadline of 0 cuts all at once', async () => {
  const patient = await start(createTestIngress(), { lingerMs: 20 })
  const silent = dial(patient.port)
  const idle = dial(patient.port)
  idle.write(get('/letters.txt'))
  await Promise.all([once(silent, 'connect'), once(idle, 'data')])
  await patient.close(600_000)
  const hasty = await start(copies(2, new Promise(() => {})))
  const reader = dial(hasty.port)
  reader.write(get('/big'))
  await once(reader, 'data')
  await hasty.close(0)
})
