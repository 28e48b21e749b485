import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MessageChannel } from 'node:worker_threads'
import { Link } from '../../base/io/threads/link.ts'
import { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import { countedZones, smallZone } from '../../resolver/authoritative/testing-counted-zones.ts'
import { keyOfClaim } from '../../services/usage/query-usage.ts'
import { collectQueries } from './query-statistics.ts'
import { reportQueries } from './thread/query-reports.ts'

test('both threads count for the claim that was served, and the suffix of an open network for none', async t => {
  const many = Array.from({ length: 400 }, (_, i) => `service-${i}.a.test`)
  const zones = ['a.test', 'cdn.a.test', 'unclaimed.test', ...many].map(smallZone)
  const [thread, main] = [countedZones(zones), countedZones(zones)]
  const { port1, port2 } = new MessageChannel()
  t.after(() => port1.close())
  reportQueries(new Link(port2), thread.counter)
  const group = new ThreadGroup()
  group.add(new Link(port1))
  const claims = ['former', 'later'].map(owner => ({ name: 'a.test', owner }))
  let served = claims[0]!
  let changed = (): void => {}
  const sums = new Map<string, number>()
  const stack = new AsyncDisposableStack()
  const collect = collectQueries({
    group,
    ofMainThread: main.counter,
    domains: { confirmed: () => [{ claim: served }], onChange: action => void (changed = action) },
    suffix: 'cdn.a.test',
    isPrivateNetwork: false,
    usage: { add: (key, { missing }) => void sums.set(key, (sums.get(key) ?? 0) + missing) },
    log: { error: () => assert.fail('no bug') },
    stack,
  })
  for (const domain of ['a.test', 'cdn.a.test', 'unclaimed.test', ...many]) thread.ask(`x.${domain}`)
  main.ask('x.a.test', 'A', 2)
  served = claims[1]!
  changed()
  await collect()
  thread.ask('x.a.test', 'A', 5)
  await stack.disposeAsync()
  assert.deepEqual(Object.fromEntries(sums), { [keyOfClaim(claims[0]!)]: 403, [keyOfClaim(claims[1]!)]: 5 })
})
