import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { poll } from '../../../base/io/poll.ts'
import { TestEdges } from '../../../overlay/io/testing-channel.ts'
import { copyFirstCertificates } from './first-certificates.ts'

const hosts = Array.from({ length: 1000 }, (_, i) => `www.domain-${i}.example`)

async function join(t: TestContext) {
  const stack = new AsyncDisposableStack()
  t.after(() => stack.disposeAsync())
  const edges = stack.use(new TestEdges())
  const [old, added] = [await edges.add(), await edges.add()]
  const world = {
    registered: [old],
    lacksZones: true,
    zoneChecks: 0,
    failing: new Set<string>(),
    failures: 0,
  }
  const held = new Set<string>()
  const [isOldCopying, isCopying] = [old, added].map(overlay => {
    const network = {
      overlay,
      registered: () => world.registered,
      liveEdges: () => [old],
      nearest: (all: unknown) => all,
    }
    return copyFirstCertificates({ log: { error: assert.fail }, stack } as never, network as never, {
      hostsFor: () => hosts,
      lacksZones: () => ++world.zoneChecks > 0 && world.lacksZones,
      async adopt(host) {
        if (!world.failing.has(host)) return held.size < held.add(host).size ? 'taken' : 'held'
        world.failures++
        throw new Fault('certificate/refused', 'not now')
      },
    })
  })
  assert.deepEqual([isOldCopying!(), isCopying!()], [false, true])
  world.registered = [old, added]
  return { world, held, isCopying: isCopying! }
}

const until = async (isTrue: () => boolean): Promise<void> =>
  assert.ok(await poll({ withinMs: 60_000, pauseMs: 20 }, isTrue))

test('a new edge copies all certificates once it has its zones, and asks again after a refusal', async t => {
  const { world, held, isCopying } = await join(t)
  await until(() => world.zoneChecks > 0)
  assert.equal(held.size, 0)
  Object.assign(world, { lacksZones: false, failing: new Set(hosts.slice(0, 50)) })
  await until(() => world.failures > 50)
  assert.deepEqual([held.size, isCopying()], [950, true])
  world.failing.clear()
  await until(() => !isCopying())
  assert.equal(held.size, 1000)
})

test('a certificate that never comes does not keep the edge out of DNS', async t => {
  const { world, held, isCopying } = await join(t)
  Object.assign(world, { lacksZones: false, failing: new Set(hosts.slice(0, 1)) })
  await until(() => held.size === 999)
  const laterAt = realClock.now() + 15_000
  t.mock.method(realClock, 'now', () => laterAt)
  await until(() => !isCopying())
})
