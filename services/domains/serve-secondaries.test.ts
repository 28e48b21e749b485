import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseName } from '../../resolver/wire/name.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { readZone } from '../../resolver/zone/parse-zone-file.ts'
import { TestClock } from '../testing-clock.ts'
import type { Built } from './built-zones.ts'
import { Secondaries, type SecondariesOptions } from './serve-secondaries.ts'

const domain = 'example.com'
const apex = parseName(domain)

/** The zone has a host with the name of its owner, and enough others to make a difference the shorter transfer. */
function builtBy(owner: string, serial: number): Built {
  const hosts = [owner, ...'abcdefgh'].map(host => `${host} A 192.0.2.1\n`).join('')
  const text = `$TTL 60\n@ SOA a hostmaster ${serial} 60 60 60 60\n@ NS a\n${hosts}`
  return {
    log: { id: { domain, owner }, apex },
    zone: createZone(readZone(text, apex).records, apex),
  } as Built
}

test('the next owner of a domain gets no record of the one before, whatever its serial', async () => {
  await using stack = new AsyncDisposableStack()
  const secondaries = new Secondaries({
    host: { stack, clock: new TestClock(), date: Date.now },
  } as unknown as SecondariesOptions)
  const transferOf = async (built: Built) => {
    await secondaries.prepare(domain, () => built)
    const zone = secondaries.zoneOf(built, true)
    secondaries.noteSent(domain, zone, '192.0.2.53')
    return zone
  }
  await transferOf(builtBy('ann', 1))
  const same = await transferOf(builtBy('bob', 1))
  assert.equal(same.node(parseName('ann.example.com'), apex), undefined)
  assert.ok(same.node(parseName('bob.example.com'), apex))
  const own = await transferOf(builtBy('bob', 2))
  assert.equal(secondaries.changesSince(domain, own, 1, '192.0.2.53')?.length, 1)
  assert.equal(
    secondaries.changesSince(domain, own, 1, '192.0.2.54'),
    undefined,
    'it has the copy of another edge',
  )
  const later = await transferOf(builtBy('eve', 3))
  assert.equal(secondaries.changesSince(domain, later, 2, '192.0.2.53'), undefined)
})

for (const last of ['listens', 'has replaced its original'])
  test(`an edge sends NOTIFY only after it ${last}`, async () => {
    await using stack = new AsyncDisposableStack()
    let isUnconfirmed = true
    const notified: unknown[] = []
    const secondaries = new Secondaries({
      host: { stack, mayBeTestRestore: () => isUnconfirmed, addresses: { listening: ['192.0.2.1'] } },
      secrets: { tsigKeys: () => new Map([['key', {}]]) },
      sockets: { notify: ({ to }: { to: unknown }) => notified.push(to) },
      permits: () => true,
    } as unknown as SecondariesOptions)
    const secondary = { address: '192.0.2.53', key: 'key' }
    const built = builtBy('ann', 1)
    Object.assign(built.log, { settings: { secondaries: [secondary] } })
    if (last === 'listens') isUnconfirmed = false
    else secondaries.startNotifying()
    secondaries.notify(built)
    secondaries.round()
    assert.deepEqual(notified, [])
    if (last === 'listens') secondaries.startNotifying()
    else isUnconfirmed = false
    secondaries.round()
    secondaries.round()
    assert.deepEqual(notified, [secondary])
  })
