// The mean round trip between visitors and the servers that DNS names for them, before and after some visits.
//
// The figure is the delay of the link, so it does not depend on the speed of the machine. Clients choose among the
// addresses of an answer at random, so an answer counts with the mean of its addresses.

import assert from 'node:assert/strict'
import { delay } from '../../base/io/clock.ts'
import { home } from './cdn.ts'
import type { City } from './cities.ts'
import { mean } from './mean.ts'
import type { Line, Row, Scene } from './row.ts'
import type { Visitors } from './visitors.ts'
import type { Host } from './world.ts'

/** Each visit then gets a new answer, as on a quiet site. */
const cacheS = 1
/** Unbound counts whole seconds, and so keeps an answer for up to one more. */
const roundMs = 1000 * (cacheS + 1) + 100
/** In a round, each city asks each of its resolvers once. */
const rounds = { before: 8, learning: 20, after: 16 }

interface Sample {
  readonly column: string
  readonly city: City
  readonly resolver: string
  readonly ms: number
}

export function steeringRow(
  name: string,
  title: string,
  edges: readonly City[],
  visitors: readonly City[],
): Row {
  return {
    name,
    edges,
    visitors,
    cacheS,
    note:
      `Edges in ${edges.join(', ')}; visitors in ${visitors.join(', ')}. ` +
      `The resolvers keep an answer for only ${cacheS} s.`,
    async measure(scene) {
      const before = await sample(scene, rounds.before, false)
      await sample(scene, rounds.learning, true)
      const after = await sample(scene, rounds.after, true)
      const visits = rounds.learning * scene.visitors[0]!.resolvers.length
      return [
        ...linesOf(`${title}, new: round trip, ms`, before),
        ...linesOf(`${title}, after ${visits} visits a city: round trip, ms`, after),
      ]
    },
  }
}

async function sample(scene: Scene, count: number, isVisiting: boolean): Promise<Sample[]> {
  const series = scene.visitors.flatMap(visitors =>
    visitors.resolvers.map(resolver => ({ visitors, resolver })),
  )
  const samples = series.flatMap(({ visitors, resolver }, position) =>
    Array.from({ length: count }, async (_, round) => {
      await delay(roundMs * (round + position / series.length))
      const { addresses } = visitors.host
      return await sampleOnce(scene, visitors, addresses[round % addresses.length]!, resolver, isVisiting)
    }),
  )
  return (await Promise.all(samples)).flat()
}

async function sampleOnce(
  { world, cdns }: Scene,
  { host, run }: Visitors,
  from: string,
  resolver: Host,
  isVisiting: boolean,
): Promise<Sample[]> {
  const { city } = host
  const sampleOf = (column: string, ms: number): Sample => ({ column, city, resolver: resolver.role, ms })
  const msTo = (address: string): number => world.roundTripMs(host, address)
  const visit = async (column: string, site: string, isLoading: boolean): Promise<Sample> => {
    const addresses = await run('lookUp', from, resolver.address, site)
    assert.ok(addresses.length > 0, `${site} has no address in ${city}`)
    if (isLoading) {
      const failure = await run('tryVisit', from, addresses, site, home, 15_000)
      assert.ok(!failure, `${site} failed in ${city}, at ${addresses.join(', ')}: ${failure}`)
    }
    return sampleOf(column, mean(addresses.map(msTo)))
  }
  const measured = await Promise.all([
    ...cdns.map(({ name, site }) => visit(name, site, isVisiting)),
    ...cdns.flatMap(({ roundRobin }) => (roundRobin ? visit('round robin', roundRobin, false) : [])),
  ])
  return [
    ...measured,
    sampleOf('nearest edge', Math.min(...cdns[0]!.servers.map(({ address }) => msTo(address)))),
  ]
}

function linesOf(label: string, samples: readonly Sample[]): Line[] {
  const cellsOf = (some: readonly Sample[]): Line['cells'] =>
    Object.fromEntries(
      Array.from(
        Map.groupBy(some, ({ column }) => column),
        ([column, all]) => [column, mean(all.map(({ ms }) => ms))],
      ),
    )
  const detailsBy = (key: 'resolver' | 'city'): Line[] =>
    Array.from(
      Map.groupBy(samples, one => one[key]),
      ([name, some]) => ({ label: `  ${name}`, cells: cellsOf(some), isDetail: true }),
    )
  return [{ label, cells: cellsOf(samples) }, ...detailsBy('resolver'), ...detailsBy('city')]
}
