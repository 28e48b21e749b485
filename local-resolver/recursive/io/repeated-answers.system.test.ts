// The add-on repeats the answers of the local resolver, through real sockets.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { suite, type TestContext, test } from 'node:test'
import { silentLog } from '../../../base/io/log.ts'
import { parseIpv4 } from '../../../base/ip-address.ts'
import { createMeter } from '../../../base/meter.ts'
import { nativeUdp } from '../../../resolver/io/native-udp.ts'
import { serveUdp } from '../../../resolver/io/udp.ts'
import { encodeMessage } from '../../../resolver/wire/message.ts'
import { nameText, parseName } from '../../../resolver/wire/name.ts'
import { createEncodedAnswers } from '../encoded-answer-cache.ts'
import { outcomeOf } from '../query-outcome.ts'
import { localResolution } from '../responder.ts'
import { createRepeatedTable } from './repeated-answers.ts'

function query(name: string, id = 1): Uint8Array {
  const questions = [{ name: parseName(name), type: 1, class: 1 }]
  return encodeMessage({ id, flags: 0, questions, answers: [], authorities: [], additionals: [] })
}

/** Marks an answer that came from JavaScript. */
const notRepeated = Buffer.of(0)

const outcomeFor = (name: string) =>
  outcomeOf(parseName(name), 1, localResolution(0, [], { ttlS: 600, source: '' }))
const entry = { group: 1, outcome: outcomeFor('a.example') }
const lasting = { ttlsAt: [], ageMs: 0, lifeMs: 600_000 }

async function open(t: TestContext) {
  const sent: string[] = []
  const repeated = createRepeatedTable(silentLog, 1024, ({ name }, client, at) => {
    assert.ok(Math.abs(at - Date.now()) < 600_000)
    sent.push(`${client} ${nameText(name)}`)
  })!
  const options = { address: '127.0.0.1', port: 0, meter: createMeter(), log: silentLog }
  const listener = await serveUdp({ ...options, repeated, respond: () => notRepeated })
  t.after(() => listener.close())
  /** With the group null, the client is not admitted. */
  const ask = async (
    packet: Uint8Array,
    address = '127.0.0.1',
    group: number | null = 1,
  ): Promise<Buffer> => {
    await using socket = createSocket('udp4').bind(0, address)
    await once(socket, 'listening')
    if (group !== null) repeated.admit({ address, port: 1, octets: parseIpv4(address)! }, group, 600_000)
    socket.send(packet, listener.port, options.address)
    return (await once(socket, 'message', { signal: AbortSignal.timeout(20_000) }))[0]
  }
  return { repeated, sent, ask }
}

suite('repeated answers', { skip: nativeUdp(silentLog) === undefined }, () => {
  test('are nearly all that clients ask for again, and each is counted', async t => {
    const { repeated, sent, ask } = await open(t)
    const encoded = createEncodedAnswers(1024, repeated)
    const packets = Array.from({ length: 600 }, (_, i) => query(`n${i}.example`))
    const life = { now: 1000, ttlS: 600, isFixed: false, transport: 'udp' } as const
    for (const packet of [...packets, ...packets])
      encoded.add(packet, packet, packet, { dnssecOk: false, ...entry, options: [] }, life)
    let found = 0
    for (const packet of packets) if ((await ask(packet)).equals(packet)) found++
    assert.ok(found >= 595, `${found} of 600`)
    repeated.reportSent()
    assert.equal(sent.length, found)
  })

  test('go only to admitted clients of their group, and are noted with the right name and client', async t => {
    const { repeated, sent, ask } = await open(t)
    const packet = query('a.example')
    repeated.set(packet, packet, lasting, entry)
    assert.deepEqual(await ask(packet, '127.0.0.2'), packet)
    assert.deepEqual(await ask(packet, '127.0.0.3', 2), notRepeated)
    assert.deepEqual(await ask(packet, '127.0.0.4', null), notRepeated)
    // Both addresses have the same number in the table.
    assert.deepEqual(await ask(packet, '127.1.0.2', null), notRepeated)
    assert.deepEqual(await ask(packet, '127.1.0.2'), packet)
    repeated.set(packet, packet, lasting, { group: 1, outcome: outcomeFor('b.example') })
    assert.deepEqual(await ask(packet, '127.0.0.2', null), notRepeated)
    repeated.admit({ address: '127.1.0.2', port: 1, octets: parseIpv4('127.1.0.2')! }, 1, 0)
    assert.deepEqual(await ask(packet, '127.1.0.2', null), notRepeated)
    assert.deepEqual(sent, ['127.0.0.2 a.example.', '127.1.0.2 a.example.'])
  })

  test('are left to JavaScript when there is no room for their notes', async t => {
    const { repeated, sent, ask } = await open(t)
    const packet = query('a.example')
    repeated.set(packet, packet, lasting, entry)
    for (let i = 0; i < 256; i++) assert.deepEqual(await ask(packet, '127.0.0.1', i === 0 ? 1 : null), packet)
    assert.deepEqual(await ask(packet, '127.0.0.1', null), notRepeated)
    assert.equal(sent.length, 256)
  })

  test('get the id of the query and TTLs that count down', async t => {
    const { repeated, ask } = await open(t)
    const answer = Uint8Array.of(0, 0, 0, 0, 0, 200, 0, 0, 0, 2, 1)
    repeated.set(query('a.example'), answer, { ttlsAt: [2, 6], ageMs: 100_000, lifeMs: 600_000 }, entry)
    const got = await ask(query('a.example', 7))
    assert.equal(got.readUInt16BE(0), 7)
    assert.ok(got.readUInt32BE(2) <= 100 && got.readUInt32BE(2) >= 80, `${got.readUInt32BE(2)} s are left`)
    assert.equal(got.readUInt32BE(6), 0)
  })

  test('end when the table is cleared or their time is over', async t => {
    const { repeated, ask } = await open(t)
    const packet = query('a.example')
    repeated.set(packet, packet, lasting, entry)
    assert.deepEqual(await ask(packet), packet)
    assert.deepEqual(await ask(query('A.eXample')), query('A.eXample'), 'the answer repeats the spelling')
    assert.deepEqual(await ask(query('b.example')), notRepeated)
    repeated.clear()
    assert.deepEqual(await ask(packet), notRepeated)
    repeated.set(packet, packet, { ttlsAt: [], ageMs: 0, lifeMs: 1e-6 }, entry)
    assert.deepEqual(await ask(packet), notRepeated)
  })
})
