import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rcodeText, types } from '../wire/codes.ts'
import { decodeMessage, encodeMessage, rcodeOf } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import { isAllowed, withAccessLists } from './access-lists.ts'

test('a list allows the clients of its networks, an empty one everybody', () => {
  const networks = ['198.51.100.0/24', '2001:db8::/32', '192.0.2.7/32']
  const rows: [client: string, isIn: boolean][] = [
    ['198.51.100.200', true],
    ['::ffff:198.51.100.200', true],
    ['198.51.101.1', false],
    ['192.0.2.7', true],
    ['192.0.2.8', false],
    ['2001:db8:1::1', true],
    ['2001:db9::1', false],
    ['nonsense', false],
  ]
  for (const [client, isIn] of rows) assert.equal(isAllowed(networks, client), isIn, client)
  assert.ok(isAllowed([], '192.0.2.1') && isAllowed(['0.0.0.0/0'], '192.0.2.1'))
})

test('other clients are refused below a closed domain, and nowhere else', () => {
  const answered = Uint8Array.of(1)
  const closed = [{ name: parseName('lab.mysite.inxt'), networks: ['198.51.100.0/24'] }]
  const respond = withAccessLists(
    () => answered,
    () => closed,
  )
  const ask = (name: string, address: string): string => {
    const questions = [{ name: parseName(name), type: types.PTR, class: 1 }]
    const packet = encodeMessage({
      id: 7,
      flags: 0x100,
      questions,
      answers: [],
      authorities: [],
      additionals: [],
    })
    const answer = respond(packet, { address, port: 1 }, 'udp')!
    return answer === answered ? 'answered' : rcodeText(rcodeOf(decodeMessage(answer)))
  }
  assert.equal(ask('_ipp._tcp.LAB.mysite.inxt', '192.0.2.1'), 'REFUSED')
  assert.equal(ask('_ipp._tcp.lab.mysite.inxt', '198.51.100.1'), 'answered')
  assert.equal(ask('mysite.inxt', '192.0.2.1'), 'answered')
  assert.equal(respond(Uint8Array.of(1, 2), { address: '192.0.2.1', port: 1 }, 'udp'), answered)
})
