// Visits while the only edge of an area is killed or restarted. Resolvers keep each answer for its TTL.
//
// Each resolver has a visit every second. Their first visits are spread over one TTL, and so are the times at which
// their caches expire.

import assert from 'node:assert/strict'
import { delay } from '../../base/io/clock.ts'
import { addressTtlS, type Cdn, page } from './cdn.ts'
import type { City } from './cities.ts'
import { mean } from './mean.ts'
import type { Line, Row, Scene } from './row.ts'
import type { Host } from './world.ts'

export interface Area {
  readonly edges: readonly City[]
  /** City of the edge that fails. */
  readonly edge: City
  /** Cities for which that edge is the nearest. */
  readonly visitors: readonly City[]
}

interface Visit {
  /** Seconds since the fault began. */
  readonly atS: number
  readonly isFailed: boolean
}

const ttlMs = 1000 * addressTtlS
const everyMs = 1000
/** Longer than a TTL, so that each resolver has asked again. */
const calmMs = ttlMs + 5000
const outageMsMax = 300_000
/** Chromium keeps an answer for this time, whatever its TTL. */
const browserCacheMs = 60_000

export function failoverRow({ edges, edge, visitors }: Area): Row {
  return {
    name: 'failover',
    edges,
    visitors,
    note: `The server in ${edge} is killed; visitors in ${visitors.join(', ')}. The TTL is ${addressTtlS} s.`,
    async measure(scene) {
      const outages = await forEach(scene.cdns, async cdn => {
        const series = await visitDuring(scene, cdn, 0, async () => scene.world.kill(serverIn(cdn, edge)))
        return series.map(visits => visits.findLast(({ isFailed }) => isFailed)?.atS ?? 0)
      })
      return [
        lineOf('a killed edge: its visitors fail for, s', outages, mean),
        lineOf('a killed edge: at the worst resolver, s', outages, seconds => Math.max(...seconds)),
      ]
    },
  }
}

export function restartRow({ edges, edge, visitors }: Area): Row {
  return {
    name: 'restart',
    edges,
    visitors,
    note:
      `The edge in ${edge} gets SIGTERM, and is started when it has ended; visitors in ${visitors.join(', ')}. ` +
      `Their browsers keep an answer for up to ${browserCacheMs / 1000} s.`,
    async measure(scene) {
      const visits = await forEach(
        scene.cdns.filter(cdn => cdn.restart),
        async cdn =>
          (await visitDuring(scene, cdn, browserCacheMs, () => cdn.restart!(serverIn(cdn, edge)))).flat(),
      )
      return [
        lineOf(
          'a planned restart: failed visits',
          visits,
          all => all.filter(({ isFailed }) => isFailed).length,
        ),
        { ...lineOf('  all visits', visits, all => all.length), isDetail: true },
      ]
    },
  }
}

const serverIn = ({ servers }: Cdn, city: City): Host => servers.find(server => server.city === city)!

function forEach<T>(cdns: readonly Cdn[], measure: (cdn: Cdn) => Promise<T>): Promise<[string, T][]> {
  return Promise.all(cdns.map(async (cdn): Promise<[string, T]> => [cdn.name, await measure(cdn)]))
}

function lineOf<T>(label: string, results: readonly [string, T][], figureOf: (result: T) => number): Line {
  return { label, cells: Object.fromEntries(results.map(([column, result]) => [column, figureOf(result)])) }
}

/**
 * Returns the visits of each resolver from the fault on, until none has failed for a while. A visit uses an answer of
 * a random age up to `answerAgeMsMax`, like one of many browsers with a cache.
 */
async function visitDuring(
  { visitors }: Scene,
  { name, site }: Cdn,
  answerAgeMsMax: number,
  fault: () => Promise<void>,
): Promise<Visit[][]> {
  const series = visitors.flatMap(({ resolvers, ...city }) =>
    resolvers.map(resolver => ({ ...city, resolver })),
  )
  const faultAt = performance.now() + ttlMs
  let endsAt = Number.POSITIVE_INFINITY
  let failedAt = 0
  const isRunning = (now = performance.now()): boolean =>
    now < Math.min(Math.max(endsAt, failedAt + calmMs), faultAt + outageMsMax)
  const results = series.map(async ({ host, run, resolver }, position) => {
    await delay((ttlMs * position) / series.length)
    const answers: Promise<string[]>[] = []
    const visit = async (at = performance.now()): Promise<Visit> => {
      answers.push(run('lookUp', host.address, resolver.address, site))
      const age = Math.floor((Math.random() * answerAgeMsMax) / everyMs)
      const addresses = await answers[Math.max(0, answers.length - 1 - age)]!
      const isFailed = (await run('load', host.address, addresses, site)) !== page
      if (isFailed) failedAt = performance.now()
      return { atS: (at - faultAt) / 1000, isFailed }
    }
    const visits: Promise<Visit>[] = []
    for (; isRunning(); await delay(everyMs)) visits.push(visit())
    return await Promise.all(visits)
  })
  await delay(ttlMs)
  assert.equal(failedAt, 0, `visits to ${name} failed before the fault`)
  await fault()
  endsAt = performance.now() + calmMs
  const all = await Promise.all(results)
  assert.ok(failedAt + calmMs < faultAt + outageMsMax, `${name} has not recovered in ${outageMsMax / 1000} s`)
  return all.map(visits => visits.filter(({ atS }) => atS >= 0))
}
