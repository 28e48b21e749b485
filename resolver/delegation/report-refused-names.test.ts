import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { createResponder } from '../authoritative/responder.ts'
import { classes, types } from '../wire/codes.ts'
import { encodeMessage } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import { withRefusedQueryHook } from './report-refused-names.ts'

test('only names of refused queries are reported', () => {
  const received: string[] = []
  const responder = createResponder({
    suffixes: ['inxt'],
    names: { site: () => undefined, serial: () => 1 },
    edges: { near: () => [], servers: () => [] },
    meter: createMeter(),
  })
  const respond = withRefusedQueryHook(responder, name => received.push(name))
  const send = (name: string, flags = 0): unknown => {
    const questions = [{ name: parseName(name), type: types.A, class: classes.IN }]
    const packet = encodeMessage({ id: 1, flags, questions, answers: [], authorities: [], additionals: [] })
    return respond(packet, { address: '192.0.2.9', port: 53 }, 'udp')
  }
  for (const name of ['WWW.Shop.Example', 'nothing.inxt', 'a\\.b.example', '.']) send(name)
  send('an.answer', 0x8000)
  send('a.notify', 4 << 11)
  respond(new Uint8Array(12), { address: '192.0.2.9', port: 53 }, 'udp')
  assert.deepEqual(received, ['www.shop.example', 'a\\.b.example', ''])
})
