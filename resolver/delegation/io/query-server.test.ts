import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { describe, test } from 'node:test'
import { types } from '../../wire/codes.ts'
import { ednsOf, optionCodes, optRecord } from '../../wire/edns.ts'
import { flagBits } from '../../wire/header.ts'
import { decodeMessage, encodeMessage, type Message } from '../../wire/message.ts'
import { foldCase, nameText, parseName } from '../../wire/name.ts'
import { createFramer, frame } from '../../wire/stream-frame.ts'
import { createClientCookies } from '../client-cookies.ts'
import { allowedServers, createExchange } from './query-server.ts'

const name = parseName('a-name-with-letters-enough.example.com')
const question = { server: '127.0.0.1', name, type: types.NS }
const longMs = 60_000
const answer = (query: Message, changes: Partial<Message> = {}): Message => ({
  ...query,
  flags: flagBits.QR | flagBits.AA,
  additionals: [],
  ...changes,
})

const emptyQuery: Message = {
  id: 1,
  flags: 0,
  questions: [],
  answers: [],
  authorities: [],
  additionals: [],
}

/** The server answers datagrams with `udp` and messages over TCP with `tcp`, and records the questions. */
async function serve(
  udp: (query: Message) => readonly Message[],
  tcp: (query: Message) => readonly Message[] = () => [],
): Promise<{ port: number; queries: Message[] } & AsyncDisposable> {
  const queries: Message[] = []
  const read = (packet: Uint8Array): Message => {
    const query = decodeMessage(packet)
    queries.push(query)
    return query
  }
  const stream = createServer(socket => {
    const framer = createFramer()
    socket.on('error', () => {})
    socket.on('data', chunk => {
      framer.push(chunk)
      for (let packet = framer.next(); packet !== undefined; packet = framer.next()) {
        const answers = tcp(read(packet))
        if (answers.length === 0) socket.destroy()
        for (const one of answers) socket.write(frame(encodeMessage(one)))
      }
    })
  })
  await once(stream.listen(0, '127.0.0.1'), 'listening')
  const { port } = stream.address() as AddressInfo
  const socket = createSocket('udp4')
  socket.on('message', (packet, from) => {
    for (const one of udp(read(packet))) socket.send(encodeMessage(one), from.port, from.address)
  })
  socket.bind(port, '127.0.0.1')
  await once(socket, 'listening')
  return {
    port,
    queries,
    async [Symbol.asyncDispose]() {
      socket.close()
      await new Promise(resolve => stream.close(resolve))
    },
  }
}

describe('one question', () => {
  const lookUp = (port: number, timeoutMs = longMs, signal?: AbortSignal): Promise<Message | undefined> =>
    createExchange({ port, timeoutMs, isAllowed: () => true, ...(signal && { signal }) })(question, longMs)

  test('has a random id and letter case', async () => {
    await using server = await serve(query => [answer(query)])
    for (let i = 0; i < 3; i++) assert.ok(await lookUp(server.port))
    assert.equal(new Set(server.queries.map(({ id }) => id)).size, 3)
    const spellings = server.queries.map(({ questions }) => questions[0]!.name)
    assert.equal(new Set(spellings).size, 3)
    for (const spelling of spellings) assert.equal(foldCase(spelling), name, nameText(spelling))
  })

  test('ignores other ids, other questions and malformed packets', async () => {
    await using server = await serve(query => [
      answer(query, { id: query.id ^ 1 }),
      answer(query, { questions: [{ ...query.questions[0]!, name: parseName('other.com') }] }),
      answer(query, { flags: 0 }),
      answer(query, { flags: flagBits.QR | 3 }),
    ])
    assert.equal((await lookUp(server.port))!.flags & 0xf, 3)
  })

  test('has the cookie of the server, and forged answers without it are ignored', async () => {
    const serverCookie = Buffer.alloc(16, 7)
    const reply = (query: Message, change: (client: Buffer) => Buffer, flags = 0): Message => {
      const edns = ednsOf(query.additionals)
      assert(edns !== undefined && edns !== 'faulty')
      const client = Buffer.from(edns.options[0]!.bytes.subarray(0, 8))
      const options = [{ code: optionCodes.cookie, bytes: Buffer.concat([change(client), serverCookie]) }]
      return answer(query, { flags: flagBits.QR | flags, additionals: [optRecord({ ...edns, options })] })
    }
    await using server = await serve(query => [
      reply(query, () => Buffer.alloc(8), 5),
      reply(query, client => client, 3),
    ])
    const cookies = createClientCookies(randomBytes)
    const exchange = createExchange({ port: server.port, timeoutMs: 5000, isAllowed: () => true, cookies })
    for (let i = 0; i < 2; i++) assert.equal((await exchange(question, longMs))!.flags & 0xf, 3)
    const sent = server.queries.map(({ additionals }) => ednsOf(additionals))
    assert.deepEqual(
      sent.map(edns => typeof edns === 'object' && edns.options[0]!.bytes.length),
      [8, 24],
    )
  })

  test('is repeated without a cookie if the server rejects it, and over TCP if it is missing', async () => {
    const hasCookie = ({ additionals }: Message): boolean => {
      const edns = ednsOf(additionals)
      return typeof edns === 'object' && edns.options.length > 0
    }
    await using old = await serve(query => [
      answer(query, { flags: flagBits.QR | (hasCookie(query) ? 1 : 3) }),
    ])
    const cookies = createClientCookies(randomBytes)
    const ask = (port: number) =>
      createExchange({ port, timeoutMs: 5000, isAllowed: () => true, cookies })(question, longMs)
    assert.equal((await ask(old.port))!.flags & 0xf, 3)
    const known = createClientCookies(() => Buffer.alloc(8, 1))
    const options = [{ code: optionCodes.cookie, bytes: Buffer.alloc(24, 1) }]
    const edns = { udpBytesMax: 1232, version: 0, dnssecOk: false, rcodeHigh: 0, options }
    const message = answer({ ...emptyQuery, additionals: [] }, { additionals: [optRecord(edns)] })
    assert.equal(known.check('192.0.2.1', message), 'good')
    assert.equal(known.check('192.0.2.1', answer(emptyQuery)), 'unsure')
  })

  test('is repeated if a datagram is lost', async () => {
    let count = 0
    await using server = await serve(query => (++count < 3 ? [] : [answer(query)]))
    assert.ok(await lookUp(server.port, 6000))
  })

  const folded = (query: Message): Message => answer(query, { questions: [{ ...query.questions[0]!, name }] })
  const rows: [what: string, udp: (query: Message) => Message][] = [
    ['is truncated', query => answer(query, { flags: flagBits.QR | flagBits.TC })],
    ['does not repeat the letter case', folded],
  ]
  for (const [what, udp] of rows) {
    test(`is repeated over TCP if the answer ${what}`, async () => {
      await using server = await serve(
        query => [udp(query)],
        query => [answer(query, { id: query.id ^ 1 }), answer(query, { flags: flagBits.QR | 5 })],
      )
      assert.equal((await lookUp(server.port))!.flags & 0xf, 5)
    })
  }

  test('returns undefined after a time-out, a closed connection, a closed port or an abort', async () => {
    await using silent = await serve(() => [])
    await using closing = await serve(query => [folded(query)])
    const gone = await serve(() => [])
    await gone[Symbol.asyncDispose]()
    assert.equal(await lookUp(silent.port, 50), undefined)
    assert.equal(await lookUp(closing.port), undefined)
    assert.equal(await lookUp(gone.port, 5000), undefined)
    const abort = new AbortController()
    const waiting = lookUp(silent.port, 5000, abort.signal)
    abort.abort()
    assert.equal(await waiting, undefined)
    assert.equal(await lookUp(silent.port, 5000, abort.signal), undefined)
  })

  test('is not sent to a forbidden address', async () => {
    await using server = await serve(query => [answer(query)])
    const exchange = createExchange({
      port: server.port,
      timeoutMs: 300,
      isAllowed: allowedServers(['198.41.0.4']),
    })
    assert.equal(await exchange(question, longMs), undefined)
    assert.equal(server.queries.length, 0)
  })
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
