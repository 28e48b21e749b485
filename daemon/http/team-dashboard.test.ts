import assert from 'node:assert/strict'
import { duplexPair, Readable } from 'node:stream'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { json } from '../../edge/json-response.ts'
import { collect, collectJson } from '../../edge/semantics/body.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import type { ChannelService } from '../../overlay/io/peer-channel.ts'
import { homeEdgeField } from '../../services/team/api.ts'
import { openTeamDashboard } from './team-dashboard.ts'

const services = new Map<string, ChannelService>()

function edge(peer: string, isOn = true) {
  return openTeamDashboard({
    peer,
    channel: {
      listen: (_, service) => void services.set(peer, service),
      async connect(other) {
        if (!services.has(other)) throw new Fault('net/unreachable', 'no such edge')
        const [near, far] = duplexPair().map(side => Object.assign(side, { setTimeout: () => side }))
        services.get(other)!.accept({ peer, address: '192.0.2.1' }, '')(far as never)
        return near!
      },
    },
    isOn: () => isOn,
    answer: async ({ body }) => json(200, { peer, sent: await collectJson(body, 100) }),
    onBug: assert.ifError,
  })()
}

const [first, , off] = [edge('first')!, edge('second'), edge('off', false)]

async function post(headers: Record<string, string>, target = '/wallet', more = {}) {
  const { status, fields, body } = await first({
    method: 'POST',
    target,
    version: '2',
    secure: true,
    client: '192.0.2.9',
    receivedAt: 0,
    fields: Object.entries({ host: 'cdn.test', ...headers }),
    body: Readable.from([Buffer.from('"text"')]),
    signal: new AbortController().signal,
    ...more,
  })
  const bytes = body instanceof Uint8Array ? body : await collect(body!, 1000)
  return { status, home: fieldValue(fields, homeEdgeField), ...JSON.parse(`${Buffer.from(bytes)}`) }
}

test('a request reaches the edge that holds its sign-in, or else asks for a new one', async () => {
  assert.deepEqual(await post({}), { status: 200, home: 'first', peer: 'first', sent: 'text' })
  assert.deepEqual(await post({ [homeEdgeField]: 'second' }), {
    status: 200,
    home: 'second',
    peer: 'second',
    sent: 'text',
  })
  for (const home of ['gone', 'off'])
    assert.equal((await post({ [homeEdgeField]: home })).code, 'wallet/refused')
  assert.equal(off, undefined)
})

test('requests of the pages of sites are refused', async () => {
  assert.equal((await post({ origin: 'https://cdn.test', 'sec-fetch-site': 'same-origin' })).status, 200)
  for (const origin of ['https://shop.cdn.test', 'http://cdn.test', 'https://cdn.test:8443', 'null'])
    assert.equal((await post({ origin })).code, 'access/denied', origin)
  assert.equal(
    (await post({ 'sec-fetch-site': 'same-site', 'sec-fetch-dest': 'document' })).code,
    'access/denied',
  )
})

test('one client cannot flood the sign-in', async () => {
  const answers = await Promise.all(Array.from({ length: 300 }, () => post({}, '/a/../sign-in/text')))
  assert.ok(answers.some(({ status }) => status === 429))
})

test('slow requests of one client take only a share of the channel', async () => {
  const [home, end] = [{ [homeEdgeField]: 'second' }, Promise.withResolvers<void>()]
  async function* slowly() {
    await end.promise
    yield Buffer.from('1')
  }
  const open = Array.from({ length: 200 }, () => post(home, '/wallet', { body: slowly() }))
  assert.equal((await post(home)).status, 429)
  assert.equal((await post(home, '/wallet', { client: '192.0.2.10' })).status, 200)
  end.resolve()
  await Promise.all(open)
  assert.equal((await post(home)).status, 200)
})

test('a target that is not a URL is refused', async () => {
  assert.equal((await post({}, '//')).code, 'input/invalid')
})
