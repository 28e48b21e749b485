import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import { createKeyedSemaphore } from '../../base/concurrency/keyed-semaphore.ts'
import { parseCid } from '../dag/cid.ts'
import { LatencyQuantiles } from './latency-quantiles.ts'
import { LocalFaultDetector } from './local-fault-detector.ts'
import { createProviderFailover, type FailoverEffect } from './provider-failover.ts'
import { createProviderCache, type Provider } from './provider-lookup.ts'
import { ProviderStats } from './provider-stats.ts'

const provider = (id: string): Provider => ({ id, host: '127.0.0.1', port: 1 })
const abcd = ['a', 'b', 'c', 'd'].map(provider)
const options = { requestsMax: 3, hedgeMs: () => 100, timeoutMs: 1000, roundsMax: 2, pauseMs: 50 }
const brief = (effects: FailoverEffect[]): string =>
  effects.map(effect => (effect.do === 'ask' ? effect.provider.id : effect.do)).join(' ')

describe('pursuit', () => {
  test('the nearest provider is first, and the next one follows at once after a refusal', () => {
    for (const refusal of ['missing', 'mismatched', 'failed'] as const) {
      const hedgedFetch = createProviderFailover(options)
      assert.equal(brief(hedgedFetch.found(abcd, 0)), 'a')
      assert.equal(brief(hedgedFetch.failed('a', refusal, 5)), 'b')
      assert.equal(brief(hedgedFetch.failed('a', refusal, 6)), '') // said twice
      assert.equal(brief(hedgedFetch.failed('b', refusal, 10)), 'c')
    }
  })

  test('up to three providers are requested if the first one is slow', () => {
    const hedgedFetch = createProviderFailover(options)
    hedgedFetch.found(abcd, 0)
    assert.equal(hedgedFetch.wakeAt(), 100)
    assert.equal(brief(hedgedFetch.wake(99)), '')
    assert.equal(brief(hedgedFetch.wake(100)), 'b')
    assert.equal(brief(hedgedFetch.wake(200)), 'c')
    assert.equal(brief(hedgedFetch.wake(300)), '')
    assert.equal(brief(hedgedFetch.failed('b', 'failed', 310)), 'd')
    assert.equal(brief(hedgedFetch.wake(hedgedFetch.wakeAt())), 'find')
  })

  test('waiting providers take turns in the last slot, and the earlier requests continue', () => {
    const hedgedFetch = createProviderFailover(options)
    hedgedFetch.found(abcd, 0)
    hedgedFetch.wake(100)
    hedgedFetch.wake(200)
    assert.equal(hedgedFetch.wakeAt(), 400)
    assert.deepEqual(hedgedFetch.wake(400), [
      { do: 'drop', id: 'c', isTimeout: false },
      { do: 'ask', provider: abcd[3] },
    ])
    assert.equal(brief(hedgedFetch.failed('c', 'failed', 401)), '') // no longer its business
    assert.deepEqual(hedgedFetch.wake(600), [{ do: 'find', fresh: false }])
    hedgedFetch.found([...abcd, provider('e')], 600)
    assert.equal(brief(hedgedFetch.wake(600)), 'drop c')
    assert.equal(hedgedFetch.wakeAt(), 1000, 'a second turn is twice as long')
    const alone = createProviderFailover({ ...options, roundsMax: 1 })
    alone.found([provider('a')], 0)
    assert.equal(alone.wakeAt(), 30_000)
    assert.equal(brief(alone.wake(30_000)), 'drop give-up')
  })

  test('while the only provider is slow, others are looked up', () => {
    const hedgedFetch = createProviderFailover(options)
    hedgedFetch.found([provider('a')], 0)
    assert.equal(brief(hedgedFetch.wake(hedgedFetch.wakeAt())), 'find')
    assert.equal(brief(hedgedFetch.found(abcd, 1010)), 'b')
  })

  test('after the last provider there are a pause, a new list without mismatching providers, and the end', () => {
    const hedgedFetch = createProviderFailover(options)
    hedgedFetch.found([provider('a'), provider('b')], 0)
    assert.equal(brief(hedgedFetch.failed('a', 'mismatched', 10)), 'b')
    assert.equal(brief(hedgedFetch.failed('b', 'missing', 20)), '')
    assert.equal(hedgedFetch.wakeAt(), 70)
    assert.equal(brief(hedgedFetch.wake(70)), 'find')
    assert.equal(hedgedFetch.wakeAt(), Number.POSITIVE_INFINITY)
    assert.equal(brief(hedgedFetch.found(abcd, 80)), 'b')
    hedgedFetch.failed('b', 'failed', 90)
    hedgedFetch.failed('c', 'failed', 90)
    assert.equal(brief(hedgedFetch.failed('d', 'failed', 90)), 'give-up')
  })

  test('without any provider the fetch fails', () => {
    const hedgedFetch = createProviderFailover(options)
    assert.equal(brief(hedgedFetch.found([], 0)), '')
    assert.equal(brief(hedgedFetch.wake(50)), 'find')
    assert.equal(brief(hedgedFetch.found([], 60)), 'give-up')
  })

  test('any sequence of events has at most three requests, one per provider and list, and an end', async () => {
    const refusal = fc.constantFrom('missing', 'mismatched', 'failed', 'slow')
    await fc.assert(
      fc.property(
        fc.array(fc.nat(9), { maxLength: 12 }),
        fc.iterator(refusal, { minLength: Infinity }),
        (ids, fates) => {
          const hedgedFetch = createProviderFailover(options)
          const under: string[] = []
          const liars = new Set<string>()
          let now = 0
          let requestedBlocks = 0
          let lists = 1
          const queue: FailoverEffect[] = [
            ...hedgedFetch.found(
              ids.map(id => provider(`${id}`)),
              now,
            ),
          ]
          for (let steps = 0; ; steps++) {
            assert.ok(steps < 500, 'no end')
            const effect = queue.shift()
            if (effect?.do === 'give-up') break
            if (effect?.do === 'find') lists++
            if (effect?.do === 'find')
              queue.push(
                ...hedgedFetch.found(
                  ids.map(id => provider(`${id}`)),
                  now,
                ),
              )
            if (effect?.do === 'ask') {
              requestedBlocks++
              assert.ok(!liars.has(effect.provider.id) && !under.includes(effect.provider.id))
              under.push(effect.provider.id)
              assert.ok(under.length <= 3)
            }
            if (effect?.do === 'drop') under.splice(under.indexOf(effect.id), 1)
            if (effect !== undefined) continue
            const fate = fates.next().value!
            if (fate !== 'slow' && under.length > 0) {
              const id = under.shift()!
              if (fate === 'mismatched') liars.add(id)
              queue.push(...hedgedFetch.failed(id, fate, now))
            } else if (hedgedFetch.wakeAt() < Number.POSITIVE_INFINITY) {
              now = Math.max(now, hedgedFetch.wakeAt())
              queue.push(...hedgedFetch.wake(now))
            }
          }
          assert.equal(under.length, 0)
          assert.ok(requestedBlocks <= lists * new Set(ids).size)
        },
      ),
      { seed: 1, numRuns: 500 },
    )
  })
})

describe('standing', () => {
  const fresh = () => new ProviderStats({ banMs: 1000, hedgeMs: 100 })
  const order = (providerStats: ProviderStats, now: number, providers = abcd): string =>
    providerStats
      .order(providers, now)
      .map(({ id }) => id)
      .join('')
  const deliver = (ranking: ProviderStats, id: string, times: number, tookMs: number): number => {
    for (let i = 0; i < times; i++) {
      ranking.requested(provider(id), i * tookMs)
      ranking.delivered(id, 262_144, i * tookMs, (i + 1) * tookMs)
    }
    return times * tookMs
  }

  test('mismatching providers are banned, failing ones go last, and a delivery restores them', () => {
    const statistics = fresh()
    assert.equal(order(statistics, 0), 'abcd')
    statistics.mismatched('b', 0)
    statistics.failed('a', 0)
    assert.equal(order(statistics, 999), 'cda')
    assert.equal(order(statistics, 1000), 'abcd')
    statistics.failed('a', 1000) // the second in a row: two seconds
    assert.equal(order(statistics, 2999), 'bcda')
    statistics.delivered('a', 0, 2999, 2999)
    assert.equal(order(statistics, 2999), 'abcd')
  })

  test('complete providers come before incomplete ones, then the nearest and most reliable', () => {
    const [a, b, c, d] = abcd as [Provider, Provider, Provider, Provider]
    const far = [
      { ...a, rttMs: 80 },
      { ...b, rttMs: 20 },
      { ...c, rttMs: 1, isComplete: false },
      { ...d, rttMs: 30 },
    ]
    assert.equal(order(fresh(), 0, far), 'bdac')
    assert.equal(order(fresh(), 0, [{ ...a, trust: 0.5 }, b]), 'ba')
  })

  test('late small responses only affect the order for blocks', () => {
    const ranking = fresh()
    const two = [
      { ...provider('a'), rttMs: 90 },
      { ...provider('b'), rttMs: 190 },
    ]
    ranking.requested(two[0]!, 0)
    ranking.delivered('a', 100, 0, 90 + 300)
    assert.deepEqual(
      ranking.order(two, 400, 14_000).map(({ id }) => id),
      ['a', 'b'],
    )
    assert.deepEqual(
      ranking.order(two, 400).map(({ id }) => id),
      ['b', 'a'],
    )
  })

  // 12 and 4 by the bare rates of 13 and 4.4 kB/ms; what is presumed of everybody at first brings them closer.
  test('blocks of a file are divided among providers by their measured rates', () => {
    const ranking = fresh()
    deliver(ranking, 'a', 20, 20)
    const now = deliver(ranking, 'b', 20, 60)
    const two = abcd.slice(0, 2)
    const requests = Array.from({ length: 16 }, () => {
      const { id } = ranking.order(two, now)[0]!
      ranking.requested(provider(id), now)
      return id
    })
    assert.deepEqual(
      [requests.filter(id => id === 'a').length, requests.filter(id => id === 'b').length],
      [11, 5],
    )
  })

  test("lateness is measured by a provider's own response times", () => {
    const ranking = fresh()
    assert.equal(ranking.hedgeMs('a'), 100)
    deliver(ranking, 'a', 19, 30)
    assert.equal(ranking.hedgeMs('a'), 100)
    deliver(ranking, 'a', 1, 30)
    const own = ranking.hedgeMs('a')
    assert.ok(own >= 30 && own < 36, `${own}`)
    deliver(ranking, 'b', 100, 5000)
    assert.equal(ranking.hedgeMs('b'), 400)
  })

  test('a provider is demoted if it is late twice in a row, or at its first request', () => {
    const ranking = fresh()
    deliver(ranking, 'a', 1, 20)
    ranking.overtaken('a', 20, 120)
    assert.equal(order(ranking, 120), 'abcd')
    ranking.overtaken('b', 20, 120)
    assert.equal(order(ranking, 120), 'acdb')
    ranking.overtaken('a', 120, 220)
    assert.equal(order(ranking, 220), 'cdab')
  })
})

test('latency quantiles are accurate to a fifth, and old samples count less', () => {
  const times = new LatencyQuantiles()
  for (let ms = 1; ms <= 100; ms++) times.add(ms)
  const median = times.quantile(0.5)!
  const late = times.quantile(0.95)!
  assert.ok(median >= 50 && median < 60 && late >= 95 && late < 114, `${median} ${late}`)
  for (let i = 0; i < 1000; i++) times.add(1000)
  assert.ok(times.quantile(0.05)! > 900)
})

test('three failures in a row count as a local fault until the next delivery', () => {
  const doubt = new LocalFaultDetector()
  for (const id of ['a', 'b', 'a']) doubt.failed(id, 0)
  assert.deepEqual(doubt.excused(0), [])
  doubt.failed('c', 1000)
  assert.deepEqual(doubt.excused(1000), ['b', 'a', 'c'])
  assert.deepEqual(doubt.excused(10_001), [])
  for (const id of ['a', 'b', 'c']) doubt.failed(id, 20_000)
  doubt.delivered()
  assert.deepEqual(doubt.excused(20_000), [])
})

test('slots and their queue are limited, and a cancelled request leaves the queue', async () => {
  const slots = createKeyedSemaphore({ takenMax: 1, waitingMax: 2 })
  const { signal } = new AbortController()
  const free = (await slots.take('a', signal))!
  const leaver = new AbortController()
  const leaving = slots.take('a', leaver.signal)
  const waiting = slots.take('a', signal)
  assert.equal(await slots.take('a', signal), undefined)
  assert.notEqual(await slots.take('b', signal), undefined)
  leaver.abort(new Error('left'))
  await assert.rejects(leaving, /left/)
  free()
  free() // once is enough
  const mine = await waiting
  const last = slots.take('a', signal)
  mine!()
  assert.notEqual(await last, undefined)
})

test('provider lists are cached, refreshed on demand, and used while they are outdated', async () => {
  const root = parseCid('bafkreifzjut3te2nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e')
  const answers = [abcd, abcd.slice(0, 1), [], undefined, undefined, abcd.slice(1)]
  let requestCount = 0
  const find = async (): Promise<readonly Provider[]> => {
    const answer = answers[requestCount++]
    if (answer === undefined) throw new Error('overlay down')
    return answer
  }
  const roster = createProviderCache({ find }, { freshMs: 100 })
  await Promise.all([roster.find(root, 0, false), roster.find(root, 99, false)])
  assert.equal(requestCount, 1)
  const lately = await roster.find(root, 99, true)
  assert.equal(requestCount, 2)
  // A provider of the last minute may be alive although the present list lacks it. It is requested after the others.
  assert.deepEqual(
    lately.map(({ id, isComplete }) => `${id} ${isComplete}`),
    ['a undefined', 'b false', 'c false', 'd false'],
  )
  assert.equal((await roster.find(root, 200, false)).length, 4) // and an empty answer comes behind it
  await Promise.resolve()
  assert.equal(requestCount, 3)
  assert.equal((await roster.find(root, 201, false)).length, 4)
  assert.equal((await roster.find(root, 202, true)).length, 4)
  assert.deepEqual(await roster.find(root, 60_202, true), [])
  assert.equal((await roster.find(root, 60_203, true)).length, 3)
})
