// Forwarders over real sockets on loopback: UDP and TCP. Each answers for a signed world.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { realClock } from '../../../base/io/clock.ts'
import type { Listener } from '../../../base/io/listen.ts'
import { silentLog } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import { ServerTimes } from '../../../resolver/delegation/server-response-times.ts'
import { createSignedWorld, rootServer, worldAt } from '../../../resolver/dnssec/testing-signed-internet.ts'
import { serveTcp } from '../../../resolver/io/tcp.ts'
import { serveUdp } from '../../../resolver/io/udp.ts'
import { parseType } from '../../../resolver/wire/codes.ts'
import { decodeMessage } from '../../../resolver/wire/message.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { createForwarderQueries, type Forwarder } from '../query-forwarders.ts'
import { createLocalResponder } from '../responder.ts'
import { createTestClock, testRecursor } from '../testing-recursor.ts'
import { fileForwarder, hostFinder, serversIn } from './following-forwarders.ts'
import { openForwarder } from './forwarders.ts'
import { answerPacket } from './testing-forwarder.ts'

const address = '127.0.0.1'
const open: Listener[] = []
let port = 0

before(async () => {
  const world = createSignedWorld()
  const clock = createTestClock(worldAt)
  const { respond } = createLocalResponder({
    recursor: testRecursor([rootServer], world.answer, clock, { anchors: world.anchors }),
    isAllowed: () => true,
    groupOf: () => 0,
    local: () => undefined,
    inspect: (_, resolution) => resolution,
    now: clock.now,
    encodedMax: 100,
    onAnswer() {},
    later() {},
    onBug: error => assert.fail(error as Error),
  })
  const serving = { address, respond, meter: createMeter(), log: silentLog }
  // Another program may have the TCP port with the number of a free UDP port.
  for (let tries = 0; open.length < 2; tries++) {
    const udp = await serveUdp({ ...serving, port: 0 })
    port = udp.port
    const tcp = await serveTcp({ ...serving, port }).catch(async error => {
      await udp.close()
      if (tries > 20) throw error
    })
    if (tcp) open.push(udp, tcp)
  }
})
after(() => Promise.all(open.map(listener => listener.close())))

async function countAnswers(forwarder: Pick<Forwarder, 'ask'>): Promise<number | string> {
  const reply = await forwarder.ask(parseName('www.signed.test'), 1, 60_000)
  return typeof reply === 'string' ? reply : reply.answers.length
}

describe('forwarders', () => {
  for (const scheme of ['udp', 'tcp']) {
    test(`${scheme}: several questions at once, with signatures`, async () => {
      const forwarder = openForwarder(`${scheme}://${address}:${port}`)
      const names = ['www.signed.test', 'nothing.signed.test', 'www.third.test', 'www.plain.test']
      const answers = await Promise.all(
        names.map(name => forwarder.ask(parseName(name), parseType('A')!, 60_000)),
      )
      assert.deepEqual(
        answers.map(answer => typeof answer === 'object' && [answer.flags & 0xf, answer.answers.length]),
        [
          [0, 2],
          [3, 0],
          [0, 2],
          [0, 1],
        ],
      )
      forwarder.close()
    })
  }
  test('what a forwarder says is validated here', async () => {
    const forwarder = openForwarder(`udp://${address}:${port}`)
    const clock = createTestClock(worldAt)
    const upstream = createForwarderQueries([forwarder], new ServerTimes(), clock)
    const { anchors } = createSignedWorld()
    const recursor = testRecursor([], () => undefined, clock, { anchors, upstream })
    const rows: [question: string, security: string, rcode: number][] = [
      ['www.signed.test A', 'secure', 0],
      ['nothing.signed.test A', 'secure', 3],
      ['far.signed.test A', 'secure', 0],
      ['x.wild.third.test TXT', 'secure', 0],
      ['www.tree.signed.test A', 'secure', 0],
      ['out.signed.test A', 'insecure', 0],
      ['nothing.plain.test A', 'insecure', 3],
      ['www.forged.test A', 'bogus', 2],
      ['www.wrongds.test A', 'bogus', 2],
    ]
    for (const [question, ...expected] of rows) {
      const [name, type] = question.split(' ') as [string, string]
      const { security, rcode, reason } = await recursor.resolve(parseName(name), parseType(type)!)
      assert.deepEqual([security, rcode], expected, `${question}: ${reason?.text}`)
    }
  })
  test('a host name is looked up, again after a failure, and a file may change', async () => {
    const looked: string[] = []
    const named = openForwarder(`udp://dns.example:${port}`, async host => {
      looked.push(host)
      return looked.length === 1 ? [] : ['127.0.0.2', address]
    })
    assert.match(`${await countAnswers(named)}`, /address cannot be found/)
    assert.equal(await countAnswers(named), 2, 'the first address refuses')
    assert.equal(await countAnswers(named), 2)
    assert.deepEqual(looked, ['dns.example', 'dns.example'])
    named.close()
    const none = openForwarder('/nothing/resolv.conf')
    const upstream = createForwarderQueries([none], new ServerTimes(), createTestClock(0))
    assert.match(
      `${await upstream(parseName('www.test'), 1, Number.POSITIVE_INFINITY)}`,
      /resolv.conf names no server/,
    )
    const text =
      '# DHCP\nsearch lan\nnameserver 127.0.0.53\n nameserver 192.168.1.1 \nnameserver\tfe80::1%2\n'
    assert.deepEqual(serversIn(text), ['192.168.1.1', 'fe80::1%2'])
    assert.deepEqual(serversIn('# before: nameserver 192.168.1.1\nnameserver 127.0.0.1\n'), ['192.168.1.1'])
  })
  test('queries that begin together all wait for the file', async t => {
    const folder = await mkdtemp(join(tmpdir(), 'inxt-forwarders-'))
    t.after(() => rm(folder, { recursive: true }))
    const file = join(folder, 'resolv.conf')
    await writeFile(file, 'nameserver 192.0.2.53\n')
    const forwarder = fileForwarder(file, () => openForwarder(`udp://${address}:${port}`))
    const ask = () => countAnswers(forwarder)
    assert.deepEqual(await Promise.all([ask(), ask()]).finally(forwarder.close), [2, 2])
  })
  test('the servers of the network find the host of a forwarder where recursion is blocked', async () => {
    const router = openForwarder(`udp://${address}:${port}`)
    const network = createForwarderQueries([router], new ServerTimes(), createTestClock(0))
    const blocked = () => new Promise<string>(() => {})
    assert.deepEqual(
      await hostFinder(
        blocked,
        () => [network],
        () => true,
      )('alias.plain.test'),
      ['192.0.2.80'],
    )
    router.close()
  })
})

test('a client of another network is refused', async () => {
  const { respond } = createLocalResponder({
    isAllowed: () => false,
    groupOf: () => 0,
    local: () => undefined,
    inspect: (_, resolution) => resolution,
    now: () => 0,
    encodedMax: 0,
    onAnswer() {},
    onBug() {},
    later() {},
    recursor: { refusal: () => undefined, resolve: () => assert.fail('nothing is looked up') },
  })
  const packet = Buffer.from('000101000001000000000000037777770474657374000001 0001'.replace(' ', ''), 'hex')
  const answer = (await respond(packet, { address: '192.0.2.1', port: 1 }, 'udp'))!
  assert.equal(decodeMessage(answer).flags & 0xf, 5)
})

test('silence counts against a forwarder only if it answers nothing else', async t => {
  await using server = createSocket('udp4').bind(0, address)
  await once(server, 'listening')
  server.on('message', async (packet, from) => {
    if (!/dead/i.test(decodeMessage(packet).questions[0]!.name))
      server.send(await answerPacket(packet), from.port, address)
  })
  const forwarder = openForwarder(`${address}:${server.address().port}`)
  t.after(() => forwarder.close())
  const times = new ServerTimes()
  const upstream = createForwarderQueries([forwarder], times, realClock)
  const ask = (name: string, limitMs: number) => upstream(parseName(name), 1, realClock.now() + limitMs)
  const health = () => [forwarder.state.problem, times.read(1)[0]!.failures]
  await ask('www.plain.test', 5000)
  await ask('dead.test', 5000)
  assert.deepEqual(health(), [undefined, 0])
  server.removeAllListeners('message')
  const givenUp = new AbortController()
  const asking = upstream(parseName('www.plain.test'), 1, realClock.now() + 5000, undefined, givenUp.signal)
  givenUp.abort()
  await asking
  assert.deepEqual(health(), [undefined, 0], 'a query that was given up does not count')
  await ask('www.plain.test', 100)
  assert.deepEqual(health(), ['does not answer in time', 1])
})
