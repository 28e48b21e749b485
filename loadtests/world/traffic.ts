// Steady visits to a site while something happens to it.
//
// Each resolver is asked at regular intervals, and each look-up starts two visits. A new visitor uses its answer. A
// browser uses an earlier answer, of any age up to a minute. The first look-ups of the resolvers are spread over one
// TTL, and so are the times at which their caches expire. Nothing is random, so all CDNs get the same visits.

import assert from 'node:assert/strict'
import { delay } from '../../base/io/clock.ts'
import { addressTtlS, type Cdn, home, type Resource } from './cdn.ts'
import type { City } from './cities.ts'
import type { Visitors } from './visitors.ts'

export type Client = 'browsers' | 'new visitors'

export interface Visit {
  readonly client: Client
  readonly city: City
  /** Start of the visit, in seconds since that of the event. */
  readonly atS: number
  readonly addresses: readonly string[]
  readonly lookUpMs: number
  readonly totalMs: number
  /** Absent if the visit worked. */
  readonly failure?: string | undefined
}

/** Chromium and Firefox keep an answer for this time, whatever its TTL. */
export const browserCacheMs = 60_000
/** Includes the look-up. */
const patienceMs = 15_000
const everyMs = 1500
const ttlMs = 1000 * addressTtlS
const answersKept = browserCacheMs / everyMs + 1
/** Has no common divisor with `answersKept`, so that browsers take all ages in turn. */
const ageStep = 17

/** Returns the visits that began during `event`. Those before it get the home page, and must all work. */
export async function visitDuring(
  visitors: readonly Visitors[],
  { name, site }: Cdn,
  resource: Resource,
  event: () => Promise<void>,
): Promise<Visit[]> {
  const series = visitors.flatMap(city => city.resolvers.map(resolver => ({ city, resolver })))
  const spacingMs = ttlMs / series.length
  const warmUpMs = ttlMs - spacingMs / 2
  let eventAt: number | undefined
  const visits: Promise<Visit>[] = []
  let isRunning = true
  const running = series.map(async ({ city, resolver }, position) => {
    const { host, run } = city
    const firstAt = performance.now() + position * (spacingMs + everyMs / series.length ** 2)
    const answers: Promise<Answer>[] = []
    for (let turn = 0; ; turn++) {
      await delay(Math.max(0, firstAt + turn * everyMs - performance.now()))
      if (!isRunning) return
      const from = host.addresses[turn % host.addresses.length]!
      const latest = run('lookUp', from, resolver.address, site).then(addresses => ({ from, addresses }))
      answers.push(latest)
      const earlier = answers[Math.max(0, turn - ((turn * ageStep) % answersKept))]!
      // A browser does not keep a failed look-up.
      const kept = earlier.then(answer => (answer.addresses.length > 0 ? answer : latest))
      const atS = performance.now() / 1000
      const wanted = eventAt === undefined ? home : resource
      visits.push(
        visit(city, latest, site, wanted).then(result => ({ ...result, client: 'new visitors', atS })),
        visit(city, kept, site, wanted).then(result => ({ ...result, client: 'browsers', atS })),
      )
    }
  })
  await delay(warmUpMs)
  eventAt = performance.now()
  await event().finally(() => (isRunning = false))
  await Promise.all(running)
  const all = (await Promise.all(visits)).map(one => ({ ...one, atS: one.atS - eventAt / 1000 }))
  const early = all.filter(({ atS, failure }) => failure && atS < -patienceMs / 1000)
  assert.deepEqual(early, [], `visits to ${name} failed before the event`)
  return all.filter(({ atS }) => atS >= 0)
}

interface Answer {
  /** Address of the household. */
  readonly from: string
  readonly addresses: readonly string[]
}

export async function visit(
  { host, run }: Visitors,
  answer: Promise<Answer>,
  site: string,
  resource: Resource,
): Promise<Omit<Visit, 'client' | 'atS'>> {
  const beganAt = performance.now()
  const elapsedMs = (): number => Math.round(performance.now() - beganAt)
  const { from, addresses } = await answer
  const lookUpMs = elapsedMs()
  const failure = await run('tryVisit', from, addresses, site, resource, Math.max(0, patienceMs - lookUpMs))
  return { city: host.city, addresses, lookUpMs, totalMs: elapsedMs(), failure }
}

export const failedOf = (visits: readonly Visit[]): Visit[] => visits.filter(({ failure }) => failure)

/** Returns 0 if no visit failed. */
export const lastFailureS = (visits: readonly Visit[]): number =>
  Math.max(0, ...failedOf(visits).map(({ atS }) => atS))
