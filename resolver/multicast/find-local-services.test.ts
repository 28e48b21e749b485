import assert from 'node:assert/strict'
import { test } from 'node:test'
import { typeText } from '../wire/codes.ts'
import { decodeMessage, encodeMessage, type Message } from '../wire/message.ts'
import { nameText, parseName } from '../wire/name.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { readMaster } from '../zone/parse-zone-file.ts'
import { decodeLinkMessage } from './decode-mdns-message.ts'
import { LinkBrowser } from './find-local-services.ts'

const printer = `
_services._dns-sd._udp.local. 4500 IN PTR _ipp._tcp.local.
_ipp._tcp.local. 4500 IN PTR B\\195\\188ro\\0322._ipp._tcp.local.
_color._sub._ipp._tcp.local. 4500 IN PTR B\\195\\188ro\\0322._ipp._tcp.local.
B\\195\\188ro\\0322._ipp._tcp.local. 120 IN SRV 0 0 631 Printer.local.
B\\195\\188ro\\0322._ipp._tcp.local. 4500 IN TXT "rp=print"
printer.local. 120 IN A 192.0.2.2
printer.local. 120 IN A 169.254.7.7
printer.local. 120 IN AAAA fe80::1
`

function message(text: string): Message {
  const { records: answers } = readMaster(text, { origin: parseName('local'), defaultTtlS: 120 })
  return { id: 0, flags: 0x8400, questions: [], answers, authorities: [], additionals: [] }
}

/** Returns the questions at `now` as `type name`. */
function asked(browser: LinkBrowser, now: number): string[] {
  return browser.questions(now).map(({ name, type }) => `${typeText(type)} ${nameText(name)}`)
}

test('finds a printer from its announcement, without addresses that nobody else can use', () => {
  const browser = new LinkBrowser()
  browser.receive(message(printer), 0)
  assert.deepEqual(browser.services(0), [
    {
      name: 'Büro 2',
      type: '_ipp._tcp',
      subtypes: ['_color'],
      port: 631,
      text: [Uint8Array.from(Buffer.from('rp=print'))],
      addresses: ['192.0.2.2'],
    },
  ])
  assert.deepEqual(browser.services(121_000), [], 'its address has expired')
})

test('asks for types, then for instances, then for what is missing', () => {
  const browser = new LinkBrowser()
  const types = 'PTR _services._dns-sd._udp.local.'
  const lines = printer.trim().split('\n')
  assert.deepEqual(asked(browser, 0), [types])
  assert.deepEqual(asked(browser, 500), [])
  browser.receive(message(lines[0]!), 600)
  assert.deepEqual(asked(browser, 1000), [types, 'PTR _ipp._tcp.local.'])
  browser.receive(message(lines[1]!), 1100)
  const instance = 'B\\195\\188ro\\0322._ipp._tcp.local.'
  assert.deepEqual(asked(browser, 1200), [`SRV ${instance}`, `TXT ${instance}`])
  browser.receive(message(lines.slice(3, 5).join('\n')), 1300)
  assert.deepEqual(asked(browser, 1400), ['A printer.local.', 'AAAA printer.local.'])
  browser.receive(message(lines[5]!), 1500)
  assert.equal(browser.services(1500).length, 1)
  const later = asked(browser, 1500 + 100_000)
  assert.ok(later.includes(`SRV ${instance}`) && later.includes('A printer.local.'), 'refreshes at 80 %')
})

test('a goodbye removes a service after a second', () => {
  const browser = new LinkBrowser()
  browser.receive(message(printer), 0)
  browser.receive(message('_ipp._tcp.local. 0 IN PTR B\\195\\188ro\\0322._ipp._tcp.local.'), 5000)
  assert.equal(browser.services(5500).length, 1)
  assert.equal(browser.services(6000).length, 0)
})

test('a record with the flush bit replaces older ones', () => {
  const browser = new LinkBrowser()
  browser.receive(message(printer), 0)
  const moved = message('printer.local. 120 IN A 192.0.2.99')
  browser.receive({ ...moved, answers: moved.answers.map(one => ({ ...one, class: 0x8001 })) }, 5000)
  assert.deepEqual(browser.services(5000)[0]?.addresses, ['192.0.2.99'])
})

test('records that devices write wrongly hide no others', () => {
  const instance = parseName('x._http._tcp.local')
  const raw = (type: number, bytes: number[]): ResourceRecord => {
    return { name: instance, type, class: 1, ttlS: 120, data: { kind: 'raw', bytes: Uint8Array.from(bytes) } }
  }
  const lines = `_services._dns-sd._udp.local. IN PTR _http._tcp.local.
_http._tcp.local. IN PTR x._http._tcp.local.
x._http._tcp.local. IN SRV 0 0 80 x.local.
x.local. IN A 192.0.2.7`
  const { answers, ...rest } = message(lines)
  // python3-zeroconf sends an empty TXT record, and an NSEC record with an invalid bitmap.
  const packet = encodeMessage({ ...rest, answers: [raw(16, []), raw(47, [0, 0, 9]), ...answers] })
  assert.throws(() => decodeMessage(packet), { code: 'bytes/malformed' })
  const browser = new LinkBrowser()
  browser.receive(decodeLinkMessage(packet), 0)
  assert.deepEqual(
    browser.services(0).map(({ port, text }) => [port, text.length]),
    [[80, 1]],
  )
  assert.throws(() => decodeLinkMessage(packet.subarray(0, -1)), { code: 'bytes/malformed' })
})

test('a flood of names is bounded, and names outside the network are ignored', () => {
  const browser = new LinkBrowser()
  browser.receive(message(printer), 0)
  for (let i = 0; i < 60; i++) {
    const lines = Array.from({ length: 100 }, (_, j) => `_ipp._tcp.local. IN PTR x${i}-${j}._ipp._tcp.local.`)
    browser.receive(message(lines.join('\n')), 1)
  }
  browser.receive(message('_services._dns-sd._udp.local. IN PTR _http._tcp.example.com.'), 1)
  assert.equal(browser.services(1).length, 1)
  assert.ok(browser.questions(1).length <= 20)
})
