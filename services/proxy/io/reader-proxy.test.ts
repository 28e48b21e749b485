import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { realClock } from '../../../base/io/clock.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { linkPair } from '../../../base/io/threads/testing-link.ts'
import { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import { emptyResponse } from '../../../edge/semantics/message.ts'
import { request } from '../../../edge/transcripts/testing-sites.ts'
import { ann, bob, TestNetwork } from '../../testing-host.ts'
import { FollowedRequests } from '../followed-requests.ts'
import { Purges } from '../purges.ts'
import { TestExchange } from '../testing-exchange.ts'
import { openReaderProxyService, shareProxyService } from './reader-proxy.ts'

async function bench(t: TestContext) {
  const [network, exchange, group] = [new TestNetwork(), new TestExchange(), new ThreadGroup()]
  network.owners.set('shop', ann)
  const start = (number: number) => {
    const host = network.start(number, { peers: { nearest: () => [], registered: () => [] } })
    return { host, purges: new Purges(host, exchange.of(host)) }
  }
  const { host, purges } = start(1)
  t.mock.method(realClock, 'now', host.clock.now)
  const requestLog = new FollowedRequests(host)
  const noShield = { chooseShield: () => assert.fail(), connect: () => assert.fail() }
  shareProxyService(group, { peers: host.peers, purges, requestLog, ...noShield })
  const { main, thread } = linkPair(t)
  group.add(main)
  const { settings, meter } = host
  const context = { settings, meter, stack: new AsyncDisposableStack(), link: thread }
  const reader = await openReaderProxyService(context, name => name.split('.')[0])
  return { network, start, requestLog, reader }
}

test('a thread asks about purges again only when its lease ends or the members change', async t => {
  const { network, start, reader } = await bench(t)
  for (const event of [() => {}, () => start(2), () => network.pass(2600)]) {
    await event()
    const asked = reader.knowsPurges()
    assert(asked instanceof Promise)
    assert.equal(await asked, true)
    assert.equal(reader.knowsPurges(), true)
  }
})

test('a thread reports the requests of a followed site, and none to its next owner', async t => {
  const { network, requestLog, reader } = await bench(t)
  const begin = (host: string) => reader.requestLog.begin(request({ target: '/a', fields: [['Host', host]] }))
  const urls = async () => {
    await requestLog.follow('shop')
    return requestLog.read('shop', 0, 'full').requests.map(({ url }) => url)
  }
  assert.deepEqual([reader.requestLog.isFollowed, await urls()], [false, []])
  for (const host of ['shop.inxt', 'other.inxt']) begin(host)?.(emptyResponse(200, []))
  assert.deepEqual(await urls(), ['http://shop.inxt/a'])
  const endLate = begin('shop.inxt')!
  network.owners.set('shop', bob)
  await urls()
  endLate(emptyResponse(200, []))
  assert.deepEqual(await urls(), [])
  await network.pass(16_000, 1000)
  await eventually('the thread stops recording', async () => !reader.requestLog.isFollowed)
})
