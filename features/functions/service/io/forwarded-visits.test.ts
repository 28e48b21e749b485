import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { utf8 } from '../../../../base/bytes.ts'
import { createOtherEdges } from '../../../../edge/io/origin/forward-to-edge.ts'
import type { OriginRequest } from '../../../../edge/proxy/origin-messages.ts'
import { chunksOf } from '../../../../edge/semantics/body.ts'
import { bytesResponse, emptyTrace, type Handler, hasField } from '../../../../edge/semantics/message.ts'
import { type TestEdge, TestEdges } from '../../../../overlay/io/testing-channel.ts'
import { acceptVisits, wayTo } from './forwarded-visits.ts'

const visit = (scheme: string, more: Partial<OriginRequest> = {}): OriginRequest => ({
  method: 'GET',
  path: '/login?next=1',
  fields: [
    ['Host', 'shop.inxt:8443'],
    ['X-Forwarded-For', '198.51.100.7'],
    ['X-Forwarded-Proto', scheme],
  ],
  body: undefined,
  upgrade: undefined,
  client: '198.51.100.7',
  signal: new AbortController().signal,
  ...more,
})

function forwarder(from: TestEdge, to: TestEdge, httpPort = 1) {
  const edge = { peer: to.peer, address: to.host.address.host, httpPort }
  const others = createOtherEdges({
    edgesOf: () => [wayTo(from.channel, edge, 20_000)],
    now: () => 0,
    connectMs: 20_000,
    headMs: 20_000,
    idleMs: 20_000,
  })
  return {
    request: (request: OriginRequest) => others.request('shop', request),
    [Symbol.dispose]: others.close,
  }
}

function serve({ channel }: TestEdge, admitted: readonly TestEdge[], handler: Handler): void {
  const sites = {
    labelOf: (host: string) => (host === 'shop.inxt' ? 'shop' : undefined),
  }
  const serves = (_label: string, id: string): boolean => admitted.some(({ peer }) => peer === id)
  acceptVisits({ channel, sites, serves, pipeline: () => handler, onBug: assert.ifError })
}

test('the other edge sees the scheme, the body and the visitor, if the site admits the sender', async () => {
  await using edges = new TestEdges()
  const [admitted, other, runner] = [await edges.add(), await edges.add(), await edges.add()]
  serve(runner, [admitted], async ({ secure, client, target, body }) =>
    bytesResponse(200, [], utf8(`${secure} ${client} ${target} ${await text(body)}`)),
  )
  using first = forwarder(admitted, runner)
  using second = forwarder(other, runner)
  const posted = visit('https', { method: 'POST', body: chunksOf(utf8('password')) })
  assert.equal(await text((await first.request(posted))!.body), 'true 198.51.100.7 /login?next=1 password')
  assert.equal(await text((await first.request(visit('http')))!.body), 'false 198.51.100.7 /login?next=1 ')
  assert.match(await text((await second.request(visit('https')))!.body), /^true 127\.0\.0\./)
})

test('on an open network, only an edge that the site admits can vouch for a link', async () => {
  await using edges = new TestEdges()
  const [admitted, other, runner] = [await edges.add(), await edges.add(), await edges.add()]
  serve(runner, [admitted], ({ isFromTeam }) => bytesResponse(200, [], utf8(`${isFromTeam}`)))
  using first = forwarder(admitted, runner)
  using second = forwarder(other, runner)
  assert.equal(await text((await first.request(visit('https')))!.body), 'true')
  assert.equal(await text((await second.request(visit('https')))!.body), 'false')
})

test('a request keeps its id, unless the site does not admit the sender', async () => {
  await using edges = new TestEdges()
  const [admitted, other, runner] = [await edges.add(), await edges.add(), await edges.add()]
  serve(runner, [admitted], ({ trace }) => bytesResponse(200, [], utf8(`${trace?.id}`)))
  using first = forwarder(admitted, runner)
  using second = forwarder(other, runner)
  const id = '9f3c41d07be2a655'
  const traced = visit('https', { trace: { ...emptyTrace(), id } })
  assert.equal(await text((await first.request(traced))!.body), id)
  assert.equal(await text((await second.request(traced))!.body), 'undefined')
  for (const name of ['X-Inxt-Request-Id', 'Inxt-Functions']) {
    const answer = await first.request(visit('https', { fields: [...traced.fields, [name, id]] }))
    assert.notEqual(answer && (await text(answer.body)), id)
  }
})

test('a request that offers an upgrade keeps its body', async () => {
  await using edges = new TestEdges()
  const [from, to] = [await edges.add(), await edges.add()]
  serve(to, [from], async ({ fields, body }) =>
    bytesResponse(200, [], utf8(`${hasField(fields, 'upgrade')} ${await text(body)}`)),
  )
  using others = forwarder(from, to)
  for (const length of [[], [['Content-Length', '5']]] as const) {
    const posted = visit('https', { method: 'POST', upgrade: 'tcp', body: chunksOf(utf8('order')) })
    const answer = await others.request({ ...posted, fields: [...posted.fields, ...length] })
    assert.equal(await text(answer!.body), 'false order')
  }
})

test('streams, WebSockets and the end of a visit pass through', async () => {
  await using edges = new TestEdges()
  const [from, to] = [await edges.add(), await edges.add()]
  const failure = Promise.withResolvers<Error>()
  const left = Promise.withResolvers<unknown>()
  serve(to, [from], ({ target, signal }) => {
    const fields = [['Upgrade', 'websocket']] as const
    if (target === '/socket')
      return { status: 101, fields, body: undefined, sizeBytes: undefined, tunnel: sent => sent }
    async function* events() {
      yield utf8('first')
      if (target === '/broken') throw await failure.promise
      left.resolve(await once(signal, 'abort'))
    }
    return { status: 200, fields: [], body: events(), sizeBytes: undefined }
  })
  using others = forwarder(from, to)
  const socket = await others.request(visit('https', { path: '/socket', upgrade: 'websocket' }))
  assert.equal(await text(socket!.tunnel!(chunksOf(utf8('echo')))), 'echo')
  const broken = await others.request(visit('https', { path: '/broken' }))
  failure.resolve(new Error('the function ended'))
  await assert.rejects(text(broken!.body))
  for await (const part of (await others.request(visit('https')))!.body) if (part.length > 0) break
  await left.promise
})

test('no visit travels without encryption if the channel is blocked', async () => {
  await using edges = new TestEdges()
  const [from, blocked] = [await edges.add(), await edges.add()]
  const seen: unknown[] = []
  await using plain = createServer((request, response) => {
    seen.push(request.headers['x-forwarded-proto'])
    response.end('plain')
  }).listen(0, blocked.host.address.host)
  await once(plain, 'listening')
  const { port } = plain.address() as AddressInfo
  using toBlocked = forwarder(from, blocked, port)
  await blocked.host.close()
  for (const scheme of ['http', 'https'] as const)
    assert.equal(await toBlocked.request(visit(scheme)), undefined)
  assert.deepEqual(seen, [])
})
