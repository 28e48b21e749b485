// Servers that break the rules, on real sockets. The kinds come from public reports, such as those of the project
// dns-violations.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { describe, test } from 'node:test'
import { realClock } from '../../../base/io/clock.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { addressText } from '../../../base/ip-address.ts'
import { rcodes, types } from '../../wire/codes.ts'
import { type Edns, ednsOf, optionCodes, optRecord } from '../../wire/edns.ts'
import { flagBits } from '../../wire/header.ts'
import { decodeMessage, encodeMessage, type Message } from '../../wire/message.ts'
import { foldCase, type Name, parseName } from '../../wire/name.ts'
import { dataOctets } from '../../wire/rdata.ts'
import { createFramer, frame } from '../../wire/stream-frame.ts'
import { allowedServers } from './allowed-servers.ts'
import { createDelegationLookup } from './look-up-delegation.ts'

const name = parseName('a-name-with-letters-enough-for-some-capitals.example')
const [right, forged] = ['192.0.2.1', '6.6.6.6']
const longMs = 60_000

interface Asked {
  readonly query: Message
  readonly edns: Edns | undefined
  readonly hasCookie: boolean
  readonly hasCapitals: boolean
  readonly isFullName: boolean
  readonly isTcp: boolean
}

type Packets = readonly (Message | Uint8Array)[]
/** Returns undefined for the correct answer. */
type Behaviour = (asked: Asked) => Packets | undefined

function reply({ query }: Asked, rcode: number, changes: Partial<Message> = {}): Message {
  return { ...query, flags: flagBits.QR | flagBits.AA | rcode, additionals: [], ...changes }
}

function answer(asked: Asked, changes: Partial<Message> = {}, address = right): Message {
  const data = { kind: 'address', bytes: Uint8Array.from(address.split('.'), Number) } as const
  const answers = asked.isFullName ? [{ name, type: types.A, class: 1, ttlS: 60, data }] : []
  return reply(asked, rcodes.NOERROR, { answers, ...changes })
}

const spelled = ({ query }: Asked, spell: (name: Name) => string): Partial<Message> => ({
  questions: query.questions.map(question => ({ ...question, name: spell(question.name) as Name })),
})

function withCookie({ edns }: Asked, client: Uint8Array, rcodeHigh = 0): Partial<Message> {
  const options = [
    { code: optionCodes.cookie, bytes: Buffer.concat([client.subarray(0, 8), Buffer.alloc(16, 7)]) },
  ]
  return { additionals: [optRecord({ ...edns!, rcodeHigh, options })] }
}

/** The server is the root, and answers for `name` itself. */
async function serve(behaviour: Behaviour, { hasTcp = false, delayMs = 0 } = {}) {
  const log: Asked[] = []
  const respond = (packet: Uint8Array, isTcp: boolean): Uint8Array[] => {
    const query = decodeMessage(packet)
    const edns = ednsOf(query.additionals) as Edns | undefined
    const given = query.questions[0]!.name
    const [hasCookie, hasCapitals] = [edns?.options.length === 1, given !== foldCase(given)]
    const asked = { query, edns, hasCookie, hasCapitals, isFullName: foldCase(given) === name, isTcp }
    log.push(asked)
    return (behaviour(asked) ?? [answer(asked)]).map(one =>
      one instanceof Uint8Array ? one : encodeMessage(one),
    )
  }
  const stream = createServer(socket => {
    const framer = createFramer()
    socket.on('error', () => {})
    socket.on('data', (chunk: Buffer) => {
      framer.push(chunk)
      const packet = framer.next()
      if (packet !== undefined) socket.end(Buffer.concat(hasTcp ? respond(packet, true).map(frame) : []))
    })
  })
  await once(stream.listen(0, '127.0.0.1'), 'listening')
  const { port } = stream.address() as AddressInfo
  const socket = createSocket('udp4')
  socket.on('message', (packet, from) => {
    const packets = respond(packet, false)
    realClock.after(delayMs, () => {
      if (stream.listening) for (const one of packets) socket.send(one, from.port, from.address)
    })
  })
  await once(socket.bind(port, '127.0.0.1'), 'listening')
  const lookup = createDelegationLookup({ roots: ['127.0.0.1'], port, timeoutMs: 3000, totalMs: longMs })
  return {
    log,
    lookup,
    async find(): Promise<string> {
      const found = await lookup.findRecords(name, types.A)
      if ('kind' in found) return found.why
      return found.message.answers.map(({ data }) => addressText(dataOctets(data))).join()
    },
    [Symbol.dispose]() {
      lookup.close()
      socket.close()
      stream.close()
    },
  }
}

const formOf = ({ edns, hasCookie, hasCapitals, isTcp }: Asked): string =>
  isTcp ? 'tcp' : [edns && 'edns', hasCookie && 'cookie', hasCapitals && 'capitals'].filter(Boolean).join(' ')
const full = 'edns cookie capitals'
const when =
  (applies: (asked: Asked) => unknown, packets: (asked: Asked) => Packets): Behaviour =>
  asked =>
    applies(asked) ? packets(asked) : undefined
const error = (rcode: number) => (asked: Asked) => [reply(asked, rcode)]
const silence = (): Packets => []
const always = (): boolean => true
const edns = (asked: Asked) => asked.edns
const cookie = (asked: Asked) => asked.hasCookie
const capitals = (asked: Asked) => asked.hasCapitals && asked.isFullName
const minimised = (asked: Asked) => !asked.isFullName
const udp = (asked: Asked) => !asked.isTcp
const changed = (change: (bytes: Buffer) => Uint8Array) => (asked: Asked) => [
  change(Buffer.from(encodeMessage(answer(asked)))),
]

describe('a server is asked in the strongest form that it understands', { concurrency: true }, () => {
  const rows: [what: string, behaviour: Behaviour, form: string, hasTcp?: boolean][] = [
    ['a correct one', () => undefined, full],
    ['FORMERR for EDNS', when(edns, error(rcodes.FORMERR)), 'capitals'],
    ['FORMERR without a question', when(edns, asked => [reply(asked, 1, { questions: [] })]), 'capitals'],
    ['NOTIMP for EDNS', when(edns, error(rcodes.NOTIMP)), 'capitals'],
    ['SERVFAIL for EDNS', when(edns, error(rcodes.SERVFAIL)), 'capitals'],
    ['silence for EDNS', when(edns, silence), 'capitals'],
    [
      'a broken answer to EDNS',
      when(
        edns,
        changed(bytes => bytes.fill(9, 7, 8)),
      ),
      'capitals',
    ],
    [
      'FORMERR that echoes the cookie',
      when(cookie, asked => [reply(asked, 1, { additionals: asked.query.additionals })]),
      'edns capitals',
    ],
    [
      'BADVERS for a cookie',
      when(cookie, asked => [
        reply(asked, 0, { additionals: [optRecord({ ...asked.edns!, rcodeHigh: 1 })] }),
      ]),
      'edns capitals',
    ],
    [
      'a wrong cookie',
      when(cookie, asked => [answer(asked, withCookie(asked, Buffer.alloc(8)))]),
      'edns capitals',
    ],
    [
      'BADCOOKIE until it gets its own',
      when(cookie, asked => {
        const { bytes } = asked.edns!.options[0]!
        return [
          bytes.length === 8
            ? reply(asked, 7, withCookie(asked, bytes, 1))
            : answer(asked, withCookie(asked, bytes)),
        ]
      }),
      full,
    ],
    [
      'the question in lower case',
      when(always, asked => [answer(asked, spelled(asked, foldCase))]),
      'edns cookie',
    ],
    [
      'the question in capitals',
      when(always, asked => [
        answer(
          asked,
          spelled(asked, name => name.toUpperCase()),
        ),
      ]),
      'edns cookie',
    ],
    ['REFUSED for capitals', when(capitals, error(rcodes.REFUSED)), 'edns cookie'],
    ['NXDOMAIN for capitals', when(capitals, error(rcodes.NXDOMAIN)), 'edns cookie'],
    ['no data for capitals', when(capitals, error(rcodes.NOERROR)), 'edns cookie'],
    ['silence for capitals', when(capitals, silence), 'edns cookie'],
    ['silence for EDNS and for capitals', when(asked => edns(asked) || capitals(asked), silence), ''],
    ['NOTIMP for a part of the name', when(minimised, error(rcodes.NOTIMP)), full],
    ['NXDOMAIN for a part of the name', when(minimised, error(rcodes.NXDOMAIN)), full],
    ['silence for a part of the name', when(minimised, silence), full],
    ['no flag AA', when(always, asked => [answer(asked, { flags: flagBits.QR })]), full],
    [
      'octets after the message',
      when(
        always,
        changed(bytes => Buffer.concat([bytes, Buffer.alloc(11)])),
      ),
      full,
    ],
    [
      'a missing additional record',
      when(
        always,
        changed(bytes => bytes.fill(1, 11, 12)),
      ),
      full,
    ],
    ['only TCP', when(udp, silence), 'tcp', true],
    [
      'an answer cut inside a record',
      when(
        udp,
        changed(bytes => bytes.fill(0x86, 2, 3).fill(9, 7, 8)),
      ),
      full,
      true,
    ],
  ]
  for (const [what, behaviour, form, hasTcp = false] of rows) {
    test(what, async () => {
      using server = await serve(behaviour, { hasTcp })
      assert.equal(await server.find(), right)
      await eventually(`the form "${form}" is remembered`, async () => {
        const before = server.log.length
        assert.equal(await server.find(), right)
        return formOf(server.log.slice(before).find(({ isFullName }) => isFullName)!) === form
      })
    })
  }
})

describe('a forged packet before each answer wins nothing', { concurrency: true }, () => {
  const rows: [what: string, forge: (asked: Asked) => Message][] = [
    ['FORMERR', asked => reply(asked, rcodes.FORMERR)],
    ['NXDOMAIN without a question', asked => reply(asked, rcodes.NXDOMAIN, { questions: [] })],
    ['another letter case', asked => answer(asked, spelled(asked, foldCase), forged)],
    ['another id', asked => answer(asked, { id: asked.query.id ^ 1 }, forged)],
    ['a query', asked => answer(asked, { flags: 0 }, forged)],
  ]
  for (const [what, forge] of rows) {
    test(what, async () => {
      // A short name may have no capital letter by chance.
      using server = await serve(
        when(
          ({ isFullName }) => isFullName,
          asked => [forge(asked), answer(asked)],
        ),
      )
      assert.equal(await server.find(), right)
      const before = server.log.length
      assert.equal(await server.find(), right)
      assert.deepEqual([...new Set(server.log.slice(before).map(formOf))], [full])
    })
  }

  test('a missing cookie, from a server that has sent one', async () => {
    const correct = (asked: Asked): Message => answer(asked, withCookie(asked, asked.edns!.options[0]!.bytes))
    using server = await serve(
      when(cookie, asked =>
        asked.isFullName ? [answer(asked, {}, forged), correct(asked)] : [correct(asked)],
      ),
    )
    assert.equal(await server.find(), right)
  })
})

test('a late answer counts, and the server is then given more time', async () => {
  using server = await serve(() => undefined, { delayMs: 750 })
  assert.equal(await server.find(), right)
  assert.equal(await server.find(), right)
  assert.equal(formOf(server.log.findLast(({ isFullName, edns }) => isFullName && edns)!), full)
})

test('each query has a random id and letter case', async () => {
  using server = await serve(() => undefined)
  for (let i = 0; i < 4; i++) await server.lookup.ask('127.0.0.1', name, types.A)
  assert.ok(new Set(server.log.map(({ query }) => query.id)).size >= 3)
  assert.ok(new Set(server.log.map(({ query }) => query.questions[0]!.name)).size >= 4)
})

test('many look-ups at a dead server cause few probes, and end when the client is closed', async () => {
  using server = await serve(silence)
  const asking = Array.from({ length: 20 }, () => server.lookup.ask('127.0.0.1', name, types.A))
  await eventually('all are repeated', () => server.log.filter(asked => formOf(asked) === full).length >= 40)
  server.lookup.close()
  assert.deepEqual(new Set(await Promise.all(asking)), new Set([undefined]))
  assert.ok(server.log.filter(asked => formOf(asked) === '').length <= 8)
})

test('allowed server addresses', () => {
  const mayQuery = allowedServers(['198.41.0.4', '2001:503:ba3e::2:30'])
  const no = [
    '127.0.0.1',
    '10.1.2.3',
    '172.31.0.1',
    '192.168.1.1',
    '169.254.169.254',
    '100.64.0.1',
    '224.0.0.1',
    '255.255.255.255',
    '0.0.0.0',
  ]
  const no6 = ['::1', '::', '::ffff:127.0.0.1', 'fe80::1', 'fd00::1', 'ff02::1']
  for (const address of [...no, ...no6]) assert.equal(mayQuery(address), false, address)
  for (const address of ['192.0.2.1', '8.8.8.8', '172.32.0.1', '2606:4700::1'])
    assert.equal(mayQuery(address), true, address)
  assert.equal(allowedServers(['10.0.0.1'])('10.1.2.3'), true)
})
