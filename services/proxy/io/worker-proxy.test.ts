import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { realClock } from '../../../base/io/clock.ts'
import { linkPair } from '../../../base/io/threads/testing-link.ts'
import { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import { ann, TestNetwork } from '../../testing-host.ts'
import { Purges } from '../purges.ts'
import { TestExchange } from '../testing-exchange.ts'
import { openWorkerProxyService, shareProxyService } from './worker-proxy.ts'

async function bench(t: TestContext) {
  const [network, exchange, group] = [new TestNetwork(), new TestExchange(), new ThreadGroup()]
  network.owners.set('shop', ann)
  const start = (number: number) => {
    const host = network.start(number, { peers: { nearest: () => [], registered: () => [] } })
    return { host, purges: new Purges(host, exchange.of(host)) }
  }
  const { host, purges } = start(1)
  t.mock.method(realClock, 'now', host.clock.now)
  const chooseShield = t.mock.fn(async () => undefined)
  const answering = () => host.peers.members().map(({ peer }) => peer)
  const noShield = { answering, chooseShield, choice: {} as never, connect: () => assert.fail() }
  shareProxyService(group, {
    notices: { tell() {} },
    peers: host.peers,
    purges,
    ...noShield,
    connectWebServer: () => assert.fail(),
  })
  const { main, thread } = linkPair(t)
  group.add(main)
  const { settings, meter } = host
  const context = { settings, meter, stack: new AsyncDisposableStack(), link: thread }
  const reader = await openWorkerProxyService(context)
  return { network, start, reader, chooseShield }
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

test('a thread remembers that a site has no shield', async t => {
  const { reader, chooseShield } = await bench(t)
  for (const label of ['shop', 'shop', 'blog'])
    assert.equal(await reader.shieldOf(label, 'https://origin.example', true, 'relay'), undefined)
  assert.equal(chooseShield.mock.callCount(), 2)
})
