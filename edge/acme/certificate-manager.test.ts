import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { createMeter } from '../../base/meter.ts'
import { seededRandom } from '../../base/random.ts'
import {
  CertificateManager,
  type CertificateManagerOptions,
  type StoredCertificate,
} from './certificate-manager.ts'

const dayMs = 86_400_000

function world(changes: Partial<CertificateManagerOptions> = {}) {
  let now = 1_000_000
  const served = new Set(['a.example'])
  const ordered: string[] = []
  const forgotten: string[] = []
  const meter = createMeter()
  const certificateFor = (host: string): StoredCertificate => {
    const life = { notBefore: now, notAfter: now + 90 * dayMs }
    return { host, chain: `chain ${ordered.length}`, key: 'key', certId: undefined, ...life }
  }
  const timers = new Set<() => void>()
  const certificateManager = new CertificateManager({
    isServed: host => served.has(host),
    obtain: async (host, _old, begin) => {
      await begin()
      ordered.push(host)
      return certificateFor(host)
    },
    isCauseGone: async () => false,
    proposalFor: async () => undefined,
    challenge: () => undefined,
    store: async () => {},
    remove: async host => void forgotten.push(host),
    now: () => now,
    calendarNow: () => now,
    after: (_ms, action) => {
      timers.add(action)
      return () => timers.delete(action)
    },
    random: seededRandom(1),
    meter,
    onFailed: () => {},
    ordersPerHourMax: 10,
    handshakeWaitMs: 1000,
    ...changes,
  })
  const pass = (ms: number): void => {
    now += ms
  }
  return { certificates: certificateManager, served, ordered, forgotten, meter, pass, certificateFor, timers }
}

const settled = () => new Promise(resolve => setImmediate(resolve))
const hostNames = (count: number): string[] => Array.from({ length: count }, (_, i) => `s${i}.example`)

/** Orders last until the test finishes them. All hosts are ordered ahead. */
function slowWorld(count: number, changes: Partial<CertificateManagerOptions> = {}) {
  const hosts = hostNames(count)
  const started: string[] = []
  const running: (() => void)[] = []
  const state = { most: 0 }
  const slow = world({
    ordersPerHourMax: 1000,
    hostsToOrderAhead: () => hosts,
    async obtain(host, _old, begin): Promise<StoredCertificate> {
      await begin()
      started.push(host)
      await new Promise<void>(resolve => (state.most = Math.max(state.most, running.push(resolve))))
      return slow.certificateFor(host)
    },
    ...changes,
  })
  for (const host of hosts) slow.served.add(host)
  const finishOne = async (): Promise<void> => {
    running.shift()!()
    await settled()
  }
  const finishAll = async (): Promise<void> => {
    await settled()
    while (running.length > 0) await finishOne()
  }
  return { ...slow, hosts, started, state, finishOne, finishAll }
}

describe('the certificate manager', () => {
  test('a served name is ordered once, however many handshakes need it', async () => {
    const { certificates, ordered } = world()
    const found = await Promise.all(Array.from({ length: 50 }, () => certificates.find('a.example')))
    assert.deepEqual(ordered, ['a.example'])
    assert.ok(found.every(certificate => certificate?.chain === 'chain 1'))
    assert.equal(certificates.find('a.example'), found[0], 'at hand, without a promise')
    assert.equal(certificates.counts().waiting, 0)
  })

  test('the first handshake after a change of DNS gets a certificate, and DNS is asked once a second', async () => {
    let [attempts, leadsHere] = [0, false]
    const { certificates, certificateFor, timers } = world({
      waitsForDns: error => error.message === 'elsewhere',
      async obtain(host) {
        attempts++
        if (!leadsHere) throw new Fault('certificate/refused', 'elsewhere')
        return certificateFor(host)
      },
    })
    assert.equal(await certificates.find('a.example'), undefined)
    leadsHere = true
    const found = [certificates.find('a.example'), certificates.find('a.example')]
    assert.equal(attempts, 1)
    const [endRest] = timers
    endRest!()
    for (const certificate of await Promise.all(found)) assert.notEqual(certificate, undefined)
    assert.equal(attempts, 2)
  })

  test('a wildcard serves all names below it, also after the edge has left DNS', async () => {
    const { certificates, served, ordered } = world()
    served.add('*.example')
    const found = await Promise.all(['a.example', 'b.example'].map(host => certificates.find(host)))
    assert.deepEqual(ordered, ['*.example'])
    assert.ok(found[0] !== undefined && found[0] === found[1])
    assert.equal(certificates.find('deep.a.example'), undefined)
    served.clear()
    assert.equal(certificates.find('a.example'), found[0])
  })

  test('a name has its own certificate while its wildcard fails, and only until then', async () => {
    let isRefused = true
    const { certificates, served, ordered, forgotten, pass, certificateFor } = world({
      async obtain(host) {
        ordered.push(host)
        if (isRefused && host === '*.example') throw new Fault('certificate/refused', 'no wildcards')
        return certificateFor(host)
      },
    })
    const hostOf = async (name: string) => ((await certificates.find(name)) as StoredCertificate)?.host
    served.add('*.example')
    assert.deepEqual([await hostOf('a.example'), await hostOf('b.example')], ['a.example', undefined])
    isRefused = false
    pass(80 * dayMs)
    assert.equal(await hostOf('a.example'), 'a.example', 'no handshake waits for the next attempt')
    await certificates.findExact('*.example', 1000)
    assert.equal(await hostOf('a.example'), '*.example')
    assert.deepEqual(
      certificates.inUse().map(({ host }) => host),
      ['*.example'],
    )
    certificates.reconcile()
    pass(11 * dayMs)
    certificates.reconcile()
    assert.deepEqual([ordered, forgotten], [['*.example', 'a.example', '*.example'], ['a.example']])
  })

  test('a served name lacks its certificate after the second failed order', async () => {
    const { certificates, served, pass } = world({
      async obtain(_host, _old, begin) {
        await begin()
        throw new Fault('certificate/refused', 'no')
      },
    })
    for (const lacking of [[], ['a.example']]) {
      await certificates.find('a.example')
      assert.deepEqual(certificates.lacking(), lacking)
      pass(dayMs)
    }
    assert.deepEqual(certificates.lacking(), [], 'nobody has asked for a day')
    await certificates.find('a.example')
    assert.deepEqual(certificates.lacking(), ['a.example'])
    served.clear()
    assert.deepEqual(certificates.lacking(), [])
  })

  test('a first certificate that failed before a restart is ordered without a further handshake', async () => {
    const { certificates, ordered, pass } = world()
    certificates.restore([], [{ host: 'a.example', at: 1_000_000, tries: 2, isPlaced: false }])
    assert.deepEqual(certificates.lacking(), ['a.example'])
    pass(150_001)
    certificates.reconcile()
    await new Promise(resolve => setImmediate(resolve))
    assert.deepEqual([ordered, certificates.lacking()], [['a.example'], []])
  })

  test('a client without a server name gets any current certificate', async () => {
    const { certificates, ordered } = world()
    assert.equal(certificates.find(undefined), undefined)
    const found = await certificates.find('a.example')
    assert.equal(certificates.find(undefined), found)
    assert.deepEqual(ordered, ['a.example'])
  })

  test('ten thousand handshakes for unknown names are rejected at once, without an order', () => {
    const { certificates, ordered, meter } = world()
    for (let i = 0; i < 10_000; i++) assert.equal(certificates.find(`x${i}.example`), undefined)
    assert.equal(certificates.find(undefined), undefined)
    assert.deepEqual(ordered, [])
    assert.deepEqual(certificates.counts(), { certificates: 0, waiting: 0, failing: 0, busy: 0 })
    assert.equal(meter.read()['certificates.unknown'], 10_000)
  })

  const lasting: readonly [what: string, hasBegun: boolean, firstMs: number, msMax: number][] = [
    ['whose order failed rests for a minute', true, 60_000, dayMs],
    ['that another edge would not give rests for five seconds', false, 5000, 20_000],
  ]
  for (const [what, hasBegun, firstMs, msMax] of lasting) {
    test(`a name ${what}, twice as long each time up to a limit, give or take a quarter`, async () => {
      let tries = 0
      const obtain: CertificateManagerOptions['obtain'] = async (_host, _old, begin) => {
        tries++
        if (hasBegun) await begin()
        throw new Fault('certificate/refused', 'no')
      }
      const { certificates, pass } = world({ obtain })
      await certificates.find('a.example')
      for (let failures = 1; failures <= 14; failures++) {
        const nominalMs = Math.min(firstMs * 2 ** (failures - 1), msMax)
        pass(0.75 * nominalMs - 1)
        assert.equal(await certificates.find('a.example'), undefined)
        assert.equal(tries, failures, 'too early')
        pass(0.5 * nominalMs + 2)
        await certificates.find('a.example')
        assert.equal(tries, failures + 1, 'it is time')
      }
      assert.deepEqual(certificates.problems(9), [{ host: 'a.example', what: 'no' }])
    })
  }

  test('a long wait ends when its cause is gone, also without a further handshake', async () => {
    let [isBroken, orders, checks] = [true, 0, 0]
    const { certificates, pass, certificateFor } = world({
      async obtain(host, _old, begin) {
        await begin()
        orders++
        if (isBroken) throw new Fault('certificate/refused', 'no')
        return certificateFor(host)
      },
      isCauseGone: async () => ++checks > 0 && !isBroken,
    })
    for (let day = 0; day < 10; day++) {
      pass(dayMs)
      await certificates.find('a.example')
    }
    pass(15_000)
    for (let handshakes = 0; handshakes < 5; handshakes++) await certificates.find('a.example')
    assert.deepEqual([orders, checks], [10, 1])
    isBroken = false
    pass(15_000)
    certificates.reconcile()
    await new Promise(resolve => setImmediate(resolve))
    assert.deepEqual([orders, certificates.counts().certificates, certificates.problems(9)], [11, 1, []])
  })

  test('an edge that loses the race for a first certificate looks for the winner within a second', async () => {
    let isIssued = false
    const { certificates, pass, certificateFor } = world({
      async obtain(host, _old, begin) {
        if (isIssued) return certificateFor(host)
        await begin()
        throw new Fault('certificate/refused', 'no')
      },
      isCauseGone: async () => isIssued,
    })
    assert.equal(await certificates.find('a.example'), undefined)
    isIssued = true
    pass(500)
    assert.ok(await certificates.find('a.example'))
  })

  test('attempts without an order are logged once, and do not lengthen the wait after an order', async () => {
    let [mayOrder, orders] = [false, 0]
    const logged: string[] = []
    const { certificates, pass } = world({
      async obtain(_host, _old, begin) {
        if (!mayOrder) throw new Fault('certificate/refused', 'not delegated')
        await begin()
        orders++
        throw new Fault('certificate/refused', 'no')
      },
      onFailed: (_host, { message }) => void logged.push(message),
    })
    for (let tries = 0; tries < 22; tries++) {
      mayOrder = tries >= 20
      await certificates.find('a.example')
      pass(75_001)
    }
    assert.deepEqual([orders, logged], [2, ['not delegated', 'no', 'no']])
  })

  test('each check looks at eight failing hosts, in turn', async () => {
    const asked: string[] = []
    const { certificates, served, pass } = world({ isCauseGone: async host => asked.push(host) < 0 })
    const hosts = Array.from({ length: 80 }, (_, i) => `s${i}.example`)
    for (const host of hosts) served.add(host)
    certificates.restore(
      [],
      hosts.map(host => ({ host, at: 1_000_000, tries: 10, isPlaced: false })),
    )
    for (let minutes = 1; minutes <= 10; minutes++) {
      pass(60_000)
      certificates.reconcile()
      await new Promise(resolve => setImmediate(resolve))
      assert.equal(asked.length, 8 * minutes)
    }
    assert.deepEqual(asked, hosts)
  })

  test('names that keep failing hold up no renewal', async () => {
    const { certificates, served, pass, certificateFor } = world({
      async obtain(host) {
        if (host !== 'a.example') throw new Fault('certificate/refused', 'no')
        return { ...certificateFor(host), chain: 'renewed' }
      },
    })
    const failing = Array.from({ length: 20 }, (_, i) => `s${i}.example`)
    for (const host of failing) served.add(host)
    certificates.restore([...failing, 'a.example'].map(certificateFor))
    pass(70 * dayMs)
    for (let checks = 0; checks < 3; checks++) {
      pass(60_000)
      certificates.reconcile()
      await new Promise(resolve => setImmediate(resolve))
    }
    assert.equal((certificates.find('a.example') as StoredCertificate).chain, 'renewed')
  })

  test('orders are limited per hour', async () => {
    const { certificates, served, ordered, pass } = world({ ordersPerHourMax: 3 })
    for (let i = 0; i < 6; i++) served.add(`s${i}.example`)
    for (let i = 0; i < 6; i++) await certificates.find(`s${i}.example`)
    assert.equal(ordered.length, 3)
    pass(3_600_001)
    await certificates.find('s5.example')
    assert.equal(ordered.length, 4)
  })

  test('a hundred first visitors all get their certificate, from eight orders at a time', async () => {
    const { certificates, hosts, finishAll, state } = slowWorld(100, { hostsToOrderAhead: () => [] })
    const found = hosts.map(host => certificates.find(host))
    await finishAll()
    assert.deepEqual([(await Promise.all(found)).filter(Boolean).length, state.most], [100, 8])
  })

  test('requests to other edges do not wait for the orders of this one', async () => {
    const { certificates, served, certificateFor } = world({
      obtain: async (host, _old, begin) =>
        host === 'a.example' ? certificateFor(host) : begin().then(() => new Promise(() => {})),
    })
    for (const host of hostNames(20)) {
      served.add(host)
      void certificates.find(host)
    }
    assert.ok(await certificates.find('a.example'))
  })

  test('one check orders 600 hosts ahead, and a visitor gets the next free slot', async () => {
    const { certificates, hosts, started, finishOne, finishAll, state } = slowWorld(600)
    certificates.reconcile()
    await settled()
    const found = certificates.find(hosts.at(-1)!)
    await finishOne()
    assert.deepEqual(started, [...hosts.slice(0, 8), hosts.at(-1)])
    await finishAll()
    assert.ok(await found)
    assert.deepEqual([started.length, certificates.all().length, state.most], [600, 600, 8])
  })

  test('renewals of all certificates queue before orders ahead, and leave orders for visitors', async () => {
    const changes = { ordersPerHourMax: 100, onFailed: assert.fail }
    const { certificates, hosts, started, finishAll, certificateFor, pass } = slowWorld(300, changes)
    const renewed = hosts.slice(150)
    certificates.restore(renewed.map(certificateFor))
    pass(70 * dayMs)
    certificates.reconcile()
    await finishAll()
    assert.ok(started.length >= 80 && started.length < 88, `${started.length} orders`)
    assert.ok(started.every(host => renewed.includes(host)))
    const found = certificates.find('a.example')
    await finishAll()
    assert.ok(await found)
    for (let hours = 0; hours < 3; hours++) {
      pass(3_600_000)
      certificates.reconcile()
      await finishAll()
    }
    assert.deepEqual([started.length, new Set(started).size], [301, 301])
  })

  test('an outage costs eight orders a check, and two an hour for a host without visitors', async () => {
    const hosts = hostNames(20)
    const tried: string[] = []
    const { certificates, served, pass } = world({
      ordersPerHourMax: 1000,
      hostsToOrderAhead: () => hosts,
      async obtain(host, _old, begin) {
        await begin()
        tried.push(host)
        throw new Fault('certificate/refused', 'no')
      },
    })
    for (const host of hosts) served.add(host)
    for (let minutes = 0; minutes < 60; minutes++) {
      certificates.reconcile()
      await settled()
      if (minutes === 0) assert.equal(tried.length, 8)
      pass(60_000)
    }
    assert.deepEqual(tried.toSorted(), [...hosts, ...hosts].sort())
  })

  test('a steady flow of new hosts does not keep a renewal waiting until the certificate expires', async () => {
    const { certificates, served, ordered, pass } = world({ ordersPerHourMax: 5 })
    await certificates.find('a.example')
    const ordersAfter = async (days: number): Promise<number> => {
      pass(days * dayMs)
      for (const host of hostNames(4).map(name => `${days}.${name}`)) {
        served.add(host)
        await certificates.find(host)
      }
      certificates.reconcile()
      await settled()
      return ordered.filter(host => host === 'a.example').length
    }
    assert.deepEqual([await ordersAfter(70), await ordersAfter(10)], [1, 2])
  })

  test('the hosts of partners leave half of the hourly orders to the own ones', async () => {
    const { certificates, served, ordered } = world({
      ordersPerHourMax: 4,
      isOfPartner: host => host.endsWith('.partner'),
    })
    for (const host of ['a.partner', 'b.partner', 'c.partner', 'a.example', 'b.example']) {
      served.add(host)
      await certificates.find(host)
    }
    assert.deepEqual(ordered, ['a.partner', 'b.partner', 'a.example', 'b.example'])
  })

  test('orders of other edges do not count for the limit', async () => {
    let had = 0
    const { certificates, served, meter } = world({
      ordersPerHourMax: 3,
      obtain: async host => {
        had++
        return { host, chain: 'theirs', key: 'key', certId: undefined, notBefore: 0, notAfter: 1e12 }
      },
    })
    for (let i = 0; i < 6; i++) served.add(`s${i}.example`)
    for (let i = 0; i < 6; i++) assert.notEqual(await certificates.find(`s${i}.example`), undefined)
    assert.equal(had, 6)
    assert.equal(meter.read()['certificates.ordered'], undefined)
  })

  test('without a newer certificate, the next attempt waits for a hundredth of the validity', async () => {
    let requested = 0
    const first: StoredCertificate[] = []
    const { certificates, pass, certificateFor } = world({
      obtain: async () => (requested++ === 0 ? first[0] : undefined),
    })
    first.push(certificateFor('a.example'))
    await certificates.find('a.example')
    pass(65 * dayMs)
    for (const [ms, wanted] of [
      [0, 2],
      [0.2 * dayMs, 2],
      [0.05 * dayMs, 3],
    ] as const) {
      pass(ms)
      certificates.reconcile()
      await new Promise(resolve => setImmediate(resolve))
      assert.equal(requested, wanted)
    }
    assert.deepEqual(certificates.problems(9), [])
  })

  test('a handshake waits for a limited time', async () => {
    const order = Promise.withResolvers<undefined>()
    const { certificates, timers } = world({ obtain: () => order.promise })
    const waiting = certificates.find('a.example')
    for (const fire of timers) fire()
    assert.equal(await waiting, undefined)
    order.resolve(undefined)
    await new Promise(resolve => setImmediate(resolve))
    assert.equal(certificates.counts().waiting, 0)
  })

  test('a certificate is renewed after two thirds of its validity, and used until the new one is there', async () => {
    const { certificates, ordered, pass } = world()
    await certificates.find('a.example')
    pass(59 * dayMs)
    certificates.reconcile()
    await settled()
    assert.equal(ordered.length, 1)
    pass(6 * dayMs)
    certificates.reconcile()
    const before = certificates.find('a.example')
    assert.equal((before as StoredCertificate).chain, 'chain 1')
    await new Promise(resolve => setImmediate(resolve))
    assert.equal((certificates.find('a.example') as StoredCertificate).chain, 'chain 2')
  })

  test('renewal follows the window that the authority proposes', async () => {
    const start = 1_000_000 + 3 * dayMs
    const { certificates, ordered, pass } = world({
      proposalFor: async () => ({ window: { start, end: start }, checkAgainMs: undefined }),
    })
    await certificates.find('a.example')
    pass(3 * dayMs - 1)
    certificates.reconcile()
    await settled()
    assert.equal(ordered.length, 1)
    pass(2)
    certificates.reconcile()
    await settled()
    assert.equal(ordered.length, 2)
  })

  test('a moved window is noticed within hours', async () => {
    let start = 1_000_000 + 60 * dayMs
    const { certificates, ordered, pass } = world({
      proposalFor: async () => ({ window: { start, end: start }, checkAgainMs: undefined }),
    })
    await certificates.find('a.example')
    pass(2 * dayMs)
    certificates.reconcile()
    await new Promise(resolve => setImmediate(resolve))
    start = 0
    pass(dayMs / 4)
    certificates.reconcile()
    await new Promise(resolve => setImmediate(resolve))
    assert.equal(ordered.length, 1)
    certificates.reconcile()
    await settled()
    assert.equal(ordered.length, 2)
  })

  test('the authority sets the interval of requests for its window, between a minute and a day', async () => {
    let requested = 0
    let checkAgainMs: number | undefined
    const window = { start: 1e12, end: 1e12 }
    const { certificates, pass } = world({
      proposalFor: async () => {
        requested++
        return { window, checkAgainMs }
      },
    })
    await certificates.find('a.example')
    for (const [wantedMs, restMs] of [
      [0, 60_000],
      [3_600_000, 3_600_000],
      [1e15, dayMs],
      [undefined, 6 * 3_600_000],
    ] as const) {
      checkAgainMs = wantedMs
      pass(dayMs)
      certificates.reconcile()
      await new Promise(resolve => setImmediate(resolve))
      const before = requested
      pass(restMs - 1)
      certificates.reconcile()
      assert.equal(requested, before, `${wantedMs}: too early`)
      pass(1)
      certificates.reconcile()
      assert.equal(requested, before + 1, `${wantedMs}: it is time`)
    }
  })

  test('without an answer of the authority, its last window stays valid', async () => {
    const start = 1_000_000 + 3 * dayMs
    let proposal: { window: { start: number; end: number }; checkAgainMs: undefined } | undefined
    proposal = { window: { start, end: start }, checkAgainMs: undefined }
    const { certificates, ordered, pass } = world({ proposalFor: async () => proposal })
    await certificates.find('a.example')
    proposal = undefined
    pass(dayMs)
    certificates.reconcile()
    await new Promise(resolve => setImmediate(resolve))
    pass(2 * dayMs)
    certificates.reconcile()
    await settled()
    assert.equal(ordered.length, 2)
  })

  test('an authority that always proposes renewal at once gets fifty orders per validity', async () => {
    const window = { start: 0, end: 0 }
    const { certificates, ordered, pass } = world({ proposalFor: async () => ({ window, checkAgainMs: 0 }) })
    await certificates.find('a.example')
    for (let hours = 0; hours < 90 * 24; hours++) {
      pass(3_600_000)
      certificates.reconcile()
      await new Promise(resolve => setImmediate(resolve))
    }
    assert.ok(ordered.length >= 48 && ordered.length <= 51, `${ordered.length} orders`)
  })

  test('an order that was interrupted by a crash counts as failed, and for the hourly limit', async () => {
    const tries = [1, 2, 3].map(n => ({
      host: `s${n}.example`,
      at: 1_000_000 - 1000 * n,
      tries: n,
      isPlaced: false,
    }))
    const { certificates, served, ordered, pass } = world({ ordersPerHourMax: 4 })
    for (const { host } of tries) served.add(host)
    certificates.restore([], tries)
    assert.equal(certificates.problems(9).length, 3)
    for (const { host } of tries) assert.equal(await certificates.find(host), undefined, `${host} rests`)
    await certificates.find('a.example')
    assert.deepEqual(ordered, ['a.example'])
    pass(600_000)
    assert.equal(await certificates.find('s1.example'), undefined, 'the hour has had its four')
    pass(3_600_000)
    assert.notEqual(await certificates.find('s1.example'), undefined)
  })

  test('an order that the authority has is continued at once, also after the clock was set back', async () => {
    const ahead = 1_000_000 + 400 * dayMs
    const { certificates, served, ordered, pass } = world()
    served.add('b.example')
    certificates.restore(
      [],
      [
        { host: 'a.example', at: 999_000, tries: 9, isPlaced: true },
        { host: 'b.example', at: ahead, tries: 1, isPlaced: false },
      ],
    )
    assert.notEqual(await certificates.find('a.example'), undefined)
    assert.equal(await certificates.find('b.example'), undefined)
    pass(75_001)
    assert.notEqual(await certificates.find('b.example'), undefined)
    assert.deepEqual(ordered, ['a.example', 'b.example'])
  })

  test('certificates of earlier runs are used; those of unserved names are removed when they expire', async () => {
    const { certificates, forgotten, pass, certificateFor, ordered } = world()
    certificates.restore([certificateFor('a.example'), certificateFor('gone.example')])
    assert.notEqual(certificates.find('a.example'), undefined)
    certificates.reconcile()
    assert.deepEqual(forgotten, [])
    pass(91 * dayMs)
    certificates.reconcile()
    await settled()
    assert.deepEqual(forgotten, ['gone.example'])
    assert.deepEqual(ordered, ['a.example'])
  })
})
