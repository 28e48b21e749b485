import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { TestEdges } from '../../overlay/io/testing-channel.ts'
import { soaOf } from '../../resolver/transfer/axfr-messages.ts'
import { signMessage } from '../../resolver/transfer/tsig.ts'
import { classes, rcodes, types } from '../../resolver/wire/codes.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { readZone } from '../../resolver/zone/parse-zone-file.ts'
import { ZoneProtocols, type ZoneProtocolsOptions } from './zone-protocols.ts'

const apex = parseName('example.com')

function builtWith(serial: number) {
  const hosts = ['ns', ...'abcdef'].map(host => `${host} A 192.0.2.1\n`).join('')
  const text = `$TTL 60\n@ SOA ns hostmaster ${serial} 60 60 60 60\n@ NS ns\n${hosts}`
  const zone = createZone(readZone(text, apex).records, apex)
  return { log: { id: { domain: 'example.com' }, apex, settings: {} }, zone }
}

async function startProtocols(stack: AsyncDisposableStack) {
  const key = { name: parseName('second'), algorithm: parseName('hmac-sha256'), secret: Buffer.alloc(32, 7) }
  const keys = new Map([['second', key]])
  const orphaned = new Set<string>()
  const built = new Map([['example.com', builtWith(1)]])
  const { peer: self, channel } = await stack.use(new TestEdges()).add()
  const { transfer } = new ZoneProtocols({
    host: {
      stack,
      log: silentLog,
      meter: createMeter(),
      clock: realClock,
      date: Date.now,
      peers: { self, channel },
    },
    logs: {
      get() {},
      keyLogsFor: () => [],
      rights: { isOrphaned: (_: unknown, id: string) => orphaned.has(id) },
    },
    secrets: { tsigKeys: () => keys },
    built,
  } as unknown as ZoneProtocolsOptions).wrap(() => undefined)
  return { key, keys, orphaned, built, transfer }
}

test('a peer has one transfer of a zone at a time, and a revoked key fails at once', async () => {
  await using stack = new AsyncDisposableStack()
  const { key, keys, orphaned, built, transfer } = await startProtocols(stack)
  const questions = [{ name: apex, type: types.AXFR, class: classes.IN }]
  const query = encodeMessage({ id: 1, flags: 0, questions, answers: [], authorities: [], additionals: [] })
  const { packet } = signMessage(query, key, { timeS: Math.floor(Date.now() / 1000) })
  const begin = async (address: string) => {
    const messages = transfer(packet, { address, port: 4000 })!
    const message = (await messages.next().value) ?? (messages.next().value as Uint8Array)
    return { messages, rcode: message[3]! & 0xf }
  }
  const first = await begin('192.0.2.53')
  assert.equal(first.rcode, rcodes.NOERROR)
  built.set('example.com', builtWith(2))
  assert.equal((await begin('192.0.2.53')).rcode, rcodes.REFUSED)
  assert.equal((await begin('192.0.2.54')).rcode, rcodes.NOERROR)
  first.messages.return!()
  assert.equal((await begin('192.0.2.53')).rcode, rcodes.NOERROR)
  orphaned.add('second')
  assert.equal((await begin('192.0.2.55')).rcode, rcodes.NOTAUTH)
  orphaned.clear()
  keys.clear()
  assert.equal((await begin('192.0.2.55')).rcode, rcodes.NOTAUTH)
})

test('only a secondary that has its serial from this edge gets differences', async () => {
  await using stack = new AsyncDisposableStack()
  const { key, built, transfer } = await startProtocols(stack)
  const countRecords = async (address: string, knownSerial: number): Promise<number> => {
    const questions = [{ name: apex, type: types.IXFR, class: classes.IN }]
    const authorities = [soaOf(builtWith(knownSerial).zone)]
    const query = encodeMessage({ id: 1, flags: 0, questions, answers: [], authorities, additionals: [] })
    const { packet } = signMessage(query, key, { timeS: Math.floor(Date.now() / 1000) })
    const messages = transfer(packet, { address, port: 4000 })!
    await messages.next().value
    const { answers } = decodeMessage(messages.next().value as Uint8Array)
    messages.return!()
    return answers.length
  }
  const [upToDate, difference, whole] = [1, 4, 10]
  assert.equal(await countRecords('192.0.2.53', 0), whole)
  assert.equal(await countRecords('192.0.2.54', 1), upToDate)
  built.set('example.com', builtWith(2))
  assert.equal(await countRecords('192.0.2.53', 1), difference)
  assert.equal(await countRecords('192.0.2.54', 1), whole)
})
