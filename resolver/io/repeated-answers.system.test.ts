// The add-on repeats the answers of the local resolver, through real sockets.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { suite, type TestContext, test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { createEncodedAnswers } from '../recursive/encoded-answer-cache.ts'
import { encodeMessage } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import { nativeUdp } from './native-udp.ts'
import { createRepeatedTable } from './repeated-answers.ts'
import { serveUdp } from './udp.ts'

function query(name: string, id = 1): Uint8Array {
  const questions = [{ name: parseName(name), type: 1, class: 1 }]
  return encodeMessage({ id, flags: 0, questions, answers: [], authorities: [], additionals: [] })
}

/** Marks an answer that came from JavaScript. */
const notRepeated = Buffer.of(0)

async function open(t: TestContext) {
  const counts = { sent: 0 }
  const repeated = createRepeatedTable(silentLog, 1024, count => {
    counts.sent += count
  })!
  const options = { address: '127.0.0.1', port: 0, meter: createMeter(), log: silentLog }
  const listener = await serveUdp({ ...options, repeated, respond: () => notRepeated })
  const socket = createSocket('udp4')
  t.after(() => Promise.all([listener.close(), socket.close()]))
  const ask = async (packet: Uint8Array): Promise<Buffer> => {
    socket.send(packet, listener.port, options.address)
    return (await once(socket, 'message', { signal: AbortSignal.timeout(20_000) }))[0]
  }
  return { repeated, counts, ask }
}

suite('repeated answers', { skip: nativeUdp(silentLog) === undefined }, () => {
  test('are nearly all that clients ask for again, and each is counted', async t => {
    const { repeated, counts, ask } = await open(t)
    const encoded = createEncodedAnswers(1024, repeated)
    const packets = Array.from({ length: 600 }, (_, i) => query(`n${i}.example`))
    const life = { now: 1000, ttlS: 600, transport: 'udp' } as const
    for (const packet of [...packets, ...packets])
      encoded.add(packet, packet, packet, { dnssecOk: false, rcode: 0, options: [] }, life)
    let found = 0
    for (const packet of packets) if ((await ask(packet)).equals(packet)) found++
    assert.ok(found >= 595, `${found} of 600`)
    assert.ok(counts.sent > 0, 'the socket reports them by itself')
    repeated.countSent()
    assert.equal(counts.sent, found)
  })

  test('get the id of the query and TTLs that count down', async t => {
    const { repeated, ask } = await open(t)
    const answer = Uint8Array.of(0, 0, 0, 0, 0, 200, 0, 0, 0, 2, 1)
    repeated.set(query('a.example'), answer, { ttlsAt: [2, 6], ageMs: 100_000, lifeMs: 600_000 })
    const got = await ask(query('a.example', 7))
    assert.equal(got.readUInt16BE(0), 7)
    assert.ok(got.readUInt32BE(2) <= 100 && got.readUInt32BE(2) >= 80, `${got.readUInt32BE(2)} s are left`)
    assert.equal(got.readUInt32BE(6), 0)
  })

  test('end when the table is cleared or their time is over', async t => {
    const { repeated, ask } = await open(t)
    const packet = query('a.example')
    repeated.set(packet, packet, { ttlsAt: [], ageMs: 0, lifeMs: 600_000 })
    assert.deepEqual(await ask(packet), packet)
    assert.deepEqual(await ask(query('A.eXample')), query('A.eXample'), 'the answer repeats the spelling')
    assert.deepEqual(await ask(query('b.example')), notRepeated)
    repeated.clear()
    assert.deepEqual(await ask(packet), notRepeated)
    repeated.set(packet, packet, { ttlsAt: [], ageMs: 0, lifeMs: 1e-6 })
    assert.deepEqual(await ask(packet), notRepeated)
  })
})
