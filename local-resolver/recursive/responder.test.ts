import assert from 'node:assert/strict'
import { test } from 'node:test'
import { classes, rcodes, types } from '../../resolver/wire/codes.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import { createLocalResponder, localResolution } from './responder.ts'

test('a client that disables checks does not take the addresses of DNS64 from the others', async () => {
  const name = parseName('www.example')
  const data = [{ kind: 'address', bytes: new Uint8Array(16).fill(0x20) } as const]
  const translated = { name, type: types.AAAA, ttlS: 60, data, signatures: [] }
  const { respond } = createLocalResponder({
    recursor: {
      refusal: () => undefined,
      resolve: async (_name, _type, wanted) =>
        localResolution(rcodes.NOERROR, wanted?.checksDisabled ? [] : [translated], { ttlS: 60, source: '' }),
    },
    isAllowed: () => true,
    groupOf: () => 0,
    local: () => undefined,
    inspect: (_, resolution) => resolution,
    now: () => 0,
    encodedMax: 100,
    onAnswer() {},
    onBug: error => assert.fail(error as Error),
    later: work => work(),
  })
  const counts: number[] = []
  for (const flags of [flagBits.CD, flagBits.CD, 0]) {
    const questions = [{ name, type: types.AAAA, class: classes.IN }]
    const packet = encodeMessage({ id: 1, flags, questions, answers: [], authorities: [], additionals: [] })
    const answer = await respond(packet, { address: '127.0.0.1', port: 1 }, 'udp')
    counts.push(decodeMessage(answer!).answers.length)
  }
  assert.deepEqual(counts, [0, 0, 1])
})

test('a client without a place gets SERVFAIL at once, and is reported', () => {
  const reports: string[] = []
  const { respond } = createLocalResponder({
    recursor: {
      refusal: () => localResolution(rcodes.SERVFAIL, [], { ttlS: 0, source: '' }),
      resolve: () => assert.fail('a look-up has begun'),
    },
    isAllowed: () => true,
    groupOf: () => 0,
    local: () => undefined,
    inspect: (_, resolution) => resolution,
    now: () => 0,
    encodedMax: 100,
    onAnswer: ({ result }) => reports.push(result),
    onRejected: (client, why) => reports.push(client, why),
    onBug: error => assert.fail(error as Error),
    later: work => work(),
  })
  const questions = [{ name: parseName('x.down.example'), type: types.A, class: classes.IN }]
  const packet = encodeMessage({ id: 1, flags: 0, questions, answers: [], authorities: [], additionals: [] })
  const answer = respond(packet, { address: '127.0.0.1', port: 1 }, 'udp') as Uint8Array
  assert.equal(decodeMessage(answer).flags & 0xf, rcodes.SERVFAIL)
  assert.deepEqual(reports, ['127.0.0.1', 'limited', 'failed'])
})

test('encoded answers are shared within a group only, and each query is reported with its own client', async () => {
  const name = parseName('games.example')
  const address = (first: number, ttlS: number) => {
    const data = [{ kind: 'address', bytes: Uint8Array.of(first, 0, 0, 0) } as const]
    return [{ name, type: types.A, ttlS, data, signatures: [] }]
  }
  const blocked = localResolution(rcodes.NOERROR, address(0, 10), {
    ttlS: 10,
    source: 'list',
    reason: { code: reasons.blocked, text: 'list' },
    rule: { isBlocked: true, source: 'list', line: 1 },
  })
  const children = new Set(['10.0.0.1', '10.0.0.2'])
  const reported: string[] = []
  let [now, decisions] = [0, 0]
  const { respond, clear } = createLocalResponder({
    recursor: {
      refusal: () => undefined,
      resolve: async () => localResolution(rcodes.NOERROR, address(9, 600), { ttlS: 600, source: '' }),
    },
    isAllowed: () => true,
    groupOf: client => Number(children.has(client)),
    local(_name, _type, client) {
      decisions++
      return children.has(client) ? blocked : undefined
    },
    inspect: (_, resolution) => resolution,
    now: () => now,
    encodedMax: 100,
    onAnswer: ({ result }, client) => reported.push(`${client} ${result}`),
    onBug: error => assert.fail(error as Error),
    later: work => work(),
  })
  const questions = [{ name, type: types.A, class: classes.IN }]
  const packet = encodeMessage({ id: 1, flags: 0, questions, answers: [], authorities: [], additionals: [] })
  const ask = async (address: string): Promise<string> => {
    const { data, ttlS } = decodeMessage((await respond(packet, { address, port: 1 }, 'udp'))!).answers[0]!
    return `${dataOctets(data)[0]} for ${ttlS} s`
  }
  for (const client of ['10.0.0.1', '10.0.0.8', '10.0.0.1']) await ask(client)
  now += 60_000
  assert.deepEqual([await ask('10.0.0.2'), await ask('10.0.0.9')], ['0 for 10 s', '9 for 540 s'])
  assert.deepEqual([decisions, ...reported.slice(3)], [3, '10.0.0.2 blocked', '10.0.0.9 cached'])

  // A device changes its group while its query is under way.
  clear()
  const late = ask('10.0.0.9')
  children.add('10.0.0.9')
  await late
  assert.deepEqual([await ask('10.0.0.9'), await ask('10.0.0.8')], ['0 for 10 s', '9 for 600 s'])
})

test('the owner of an answer is a pointer to the question, in any spelling and from the cache too', async () => {
  const data = [{ kind: 'address', bytes: new Uint8Array(4) } as const]
  const set = { name: parseName('clock.VENDOR.com'), type: types.A, ttlS: 60, data, signatures: [] }
  const { respond } = createLocalResponder({
    recursor: { refusal: () => undefined, resolve: () => assert.fail('a look-up has begun') },
    isAllowed: () => true,
    groupOf: () => 0,
    local: () => localResolution(rcodes.NOERROR, [set], { ttlS: 60, source: '' }),
    inspect: (_, resolution) => resolution,
    now: () => 0,
    encodedMax: 100,
    onAnswer() {},
    onBug: error => assert.fail(error as Error),
    later: work => work(),
  })
  for (const text of ['Clock.Vendor.com', 'CLOCK.vendor.com', 'clock.vendor.com', 'clock.vendor.COM']) {
    const questions = [{ name: parseName(text), type: types.A, class: classes.IN }]
    const packet = encodeMessage({
      id: 1,
      flags: 0,
      questions,
      answers: [],
      authorities: [],
      additionals: [],
    })
    const answer = (await respond(packet, { address: '127.0.0.1', port: 1 }, 'udp'))!
    assert.equal(Buffer.from(answer).readUInt16BE(packet.length), 0xc00c)
    assert.equal(decodeMessage(answer).answers[0]!.name, parseName(text))
  }
})
