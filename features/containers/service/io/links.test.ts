import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { Fault } from '../../../../base/fault.ts'
import { TestEdges } from '../../../../overlay/io/testing-channel.ts'
import { type Links, linksOf } from './links.ts'

test('a link over an eager stream carries data, and answers a late refusal with 503', async t => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  let isRunning = true
  b.channel.listen('application', {
    accept(_, name) {
      if (!isRunning) throw new Fault('app/failed', `${name} is not running here`)
      return stream => stream.pipe(stream)
    },
  })
  const links: Links = {
    acceptCacheClient: () => assert.fail(),
    connect: (_, to) => a.channel.connect(b.peer, 'application', to, { isEager: true, timeoutMs: 20_000 }),
  }
  const services = [{ externalLinks: [{ application: 'api', alias: 'api' }] }]
  const link = linksOf('shop', services, links, () => '127.0.0.1').at(-1)!
  const server = createServer({ allowHalfOpen: true }, link.accept).listen(0, link.address)
  t.after(() => server.close())
  await once(server, 'listening')
  const ask = () => text(connect((server.address() as AddressInfo).port, link.address).end('hello'))
  assert.equal(await ask(), 'hello')
  isRunning = false
  assert.match(await ask(), /^HTTP\/1.1 503 .*api is not running here\n$/s)
})
