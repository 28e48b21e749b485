// Faults of the edge in Singapore, and of the peer's server there. Both begin at the same time, in the same world.
//
// Each row has an aim of its own, and one beside the peer: INXT fails no more visits, and at most half as many if the
// peer fails visits for over 40 s.

import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { dirname } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { breakRoute, losePackets } from '../../test/bed/link-faults.ts'
import { addressTtlS, type Cdn, data, download, type Resource, serverIn, untilServed } from './cdn.ts'
import type { City } from './cities.ts'
import { privateNetworkWithService } from './private-network.ts'
import type { Line, Row, Scene } from './row.ts'
import { type Client, failedOf, lastFailureS, type Visit, visitDuring } from './traffic.ts'
import type { World } from './world.ts'

export const edges = ['Frankfurt', 'New York', 'Singapore'] as const
export const asia = ['Jakarta', 'Tokyo', 'Sydney'] as const
const [homeCity, thirdCity, faultyCity] = edges

/** An outage of the peer that is longer must be halved. */
const longOutageS = 40
/** Covers the TTL and the minute of browsers. */
const faultS = 100
const flap = { count: 4, downS: 15, upS: 10 }
const crowdLink = { rttMs: 0, downMbps: 10, upMbps: 10, queueMs: 100, lossShare: 0 }
const askEveryMs = 250

interface Observed {
  readonly visits: readonly Visit[]
  /** Times at which a name server named the faulty server for Jakarta, in seconds since the fault began. */
  readonly namedAtS: readonly number[]
}

interface Fault extends Pick<Row, 'name' | 'note' | 'network'> {
  /** Default: `asia`. */
  readonly visitors?: readonly City[]
  /** Default: `data`. */
  readonly resource?: Resource
  /** Cities whose name servers are asked directly during the fault. */
  readonly nameServers?: readonly City[]
  prepare?(world: World, cdn: Cdn): Promise<void>
  /** Resolves when the observation ends. */
  inject(world: World, cdn: Cdn): Promise<void>
  readonly aim: {
    readonly label: string
    figureOf(observed: Observed): number
    isMet(figure: number): boolean
  }
}

const seconds = (count: number): Promise<void> => delay(1000 * count)
const of = (client: Client, visits: readonly Visit[]): Visit[] => visits.filter(one => one.client === client)

function cutOff({ bed }: World, cdn: Cdn, ...cities: City[]): void {
  for (const city of cities) breakRoute(bed, serverIn(cdn, faultyCity).machine, serverIn(cdn, city).machine)
}

const faults: readonly Fault[] = [
  {
    name: 'route',
    note: `Only the route between ${homeCity} and ${faultyCity} breaks, for ${faultS} s.`,
    inject(world, cdn) {
      cutOff(world, cdn, homeCity)
      return seconds(faultS)
    },
    aim: {
      label: 'last failed visit, s (aim: 10)',
      figureOf: ({ visits }) => lastFailureS(visits),
      isMet: atS => atS <= 10,
    },
  },
  {
    name: 'lossy-route',
    note: `The route between ${homeCity} and ${faultyCity} loses half its packets each way, for ${faultS} s.`,
    inject({ bed }, cdn) {
      losePackets(bed, [serverIn(cdn, homeCity).machine], [serverIn(cdn, faultyCity).machine], 50)
      return seconds(faultS)
    },
    aim: {
      label: 'last failed visit, s (aim: 15)',
      figureOf: ({ visits }) => lastFailureS(visits),
      isMet: atS => atS <= 15,
    },
  },
  {
    name: 'cut-off',
    note: `${faultyCity} loses both other servers for ${faultS} s, but resolvers and visitors reach it.`,
    // Their resolvers ask the name server in Singapore too.
    visitors: [...asia, 'London'],
    inject(world, cdn) {
      cutOff(world, cdn, homeCity, thirdCity)
      return seconds(faultS)
    },
    aim: {
      label: `last failed new visitor, s (aim: ${addressTtlS + 15})`,
      figureOf: ({ visits }) => lastFailureS(of('new visitors', visits)),
      isMet: atS => atS <= addressTtlS + 15,
    },
  },
  {
    name: 'crowd',
    note: `A crowd wants 16 Mbit/s from the link of ${faultyCity}, which has ${crowdLink.upMbps}, for 150 s.`,
    resource: download,
    async prepare({ bed }, cdn) {
      const { machine } = serverIn(cdn, faultyCity)
      await bed.shape(machine, crowdLink, machine)
      // Like Cubic, Reno fills the queue of a link. Only Reno is allowed in every network namespace.
      for (const { inside } of cdn.servers)
        execFileSync('env', [...inside, 'sysctl', 'net.ipv4.tcp_congestion_control=reno'])
    },
    inject: () => seconds(150),
    aim: {
      label: 'failed after 90 s, % (aim: under 5)',
      figureOf({ visits }) {
        const late = visits.filter(({ atS }) => atS >= 90)
        return (100 * failedOf(late).length) / late.length
      },
      isMet: percent => percent < 5,
    },
  },
  {
    name: 'flapping',
    note: `${faultyCity} is silent for ${flap.downS} s and back for ${flap.upS} s, ${flap.count} times.`,
    nameServers: edges,
    async inject(world, cdn) {
      for (let i = 0; i < flap.count; i++) {
        await world.setSilent(serverIn(cdn, faultyCity), true)
        await seconds(flap.downS)
        await world.setSilent(serverIn(cdn, faultyCity), false)
        await seconds(flap.upS)
      }
    },
    aim: {
      label: 'answers that name it after its second failure (aim: 0)',
      figureOf: ({ namedAtS }) => namedAtS.filter(atS => atS >= 2 * flap.downS + flap.upS).length,
      isMet: count => count === 0,
    },
  },
  {
    name: 'crash',
    note: `The process that serves in ${faultyCity} gets SIGKILL: the edge under systemd, and the worker of nginx.`,
    network: privateNetworkWithService(faultyCity),
    inject(_, cdn) {
      cdn.crash!(serverIn(cdn, faultyCity))
      return seconds(30)
    },
    aim: {
      label: 'failed visits that began after the crash (aim: 0)',
      figureOf: ({ visits }) => failedOf(visits).length,
      isMet: count => count === 0,
    },
  },
  {
    name: 'silence',
    note: `The machine in ${faultyCity} falls silent for ${faultS} s.`,
    nameServers: [homeCity, thirdCity],
    async inject(world, cdn) {
      await world.setSilent(serverIn(cdn, faultyCity), true)
      await seconds(faultS)
    },
    aim: {
      label: 'out of DNS after, s (aim: 3)',
      figureOf: ({ namedAtS }) => Math.max(0, ...namedAtS) + askEveryMs / 1000,
      isMet: atS => atS <= 3,
    },
  },
]

export const faultRows: readonly Row[] = faults.map(fault => ({
  name: fault.name,
  note: fault.note,
  edges,
  visitors: fault.visitors ?? asia,
  ...(fault.network && { network: fault.network }),
  async measure(scene) {
    await Promise.all(scene.cdns.map(cdn => prepare(scene.world, cdn, fault)))
    const observed = await Promise.all(scene.cdns.map(cdn => observe(scene, cdn, fault)))
    return linesOf(fault, new Map(scene.cdns.map(({ name }, i) => [name, observed[i]!])))
  },
}))

const dataFunction = `export default {
  async fetch(request, { KV }) {
    const value = await KV.get('cart')
    if (value === null) await KV.put('cart', 'x'.repeat(${data.bytes}))
    return new Response(value)
  },
}`

/** Publishes `data` and `download`. The first server stores the data. */
export async function addResources(world: World, cdn: Cdn): Promise<void> {
  if (cdn.owner !== undefined) {
    const write = (name: string, content: string | Buffer) => world.write(cdn.owner!, `site/${name}`, content)
    await write(`functions${data.path}.js`, dataFunction)
    await write(download.path, randomBytes(download.bytes))
    await cdn.inxt!('publish', dirname(await write('_functions.json', '{}')), 'site', '--yes')
    await cdn.inxt!('kv', 'home', 'site', '--edge', cdn.servers[0]!.address)
  }
}

async function prepare(world: World, cdn: Cdn, fault: Fault): Promise<void> {
  await addResources(world, cdn)
  await untilServed(cdn, fault.resource ?? data)
  await fault.prepare?.(world, cdn)
}

async function observe(scene: Scene, cdn: Cdn, fault: Fault): Promise<Observed> {
  const namedAtS: number[] = []
  let began = ''
  const visits = await visitDuring(scene.visitors, cdn, fault.resource ?? data, async () => {
    began = new Date().toISOString()
    const injected = fault.inject(scene.world, cdn)
    const asked = (fault.nameServers ?? []).map(city => timesNamed(scene, cdn, city, injected))
    await injected
    namedAtS.push(...(await Promise.all(asked)).flat())
  })
  const lines = [{ began, namedAtS }, ...visits].map(line => `${JSON.stringify(line)}\n`)
  scene.world.logs.set(`${cdn.servers[0]!.role}-visits.jsonl`, () => lines.join(''))
  return { visits, namedAtS }
}

/** Asks the name server in `city` from Jakarta until `end`. A time is that at which the query arrived. */
async function timesNamed(scene: Scene, cdn: Cdn, city: City, end: Promise<void>): Promise<number[]> {
  const { host, run } = scene.visitors[0]!
  const [server, faulty] = [serverIn(cdn, city).address, serverIn(cdn, faultyCity).address]
  const beganAt = performance.now()
  const ended = end.then(() => true)
  const asked: Promise<number[]>[] = []
  do {
    const atS = (performance.now() - beganAt + scene.world.roundTripMs(host, server) / 2) / 1000
    asked.push(
      run('askServer', server, cdn.site).then(addresses => (addresses.includes(faulty) ? [atS] : [])),
    )
  } while (!(await Promise.race([ended, delay(askEveryMs)])))
  return (await Promise.all(asked)).flat()
}

export const verdict = (isMet: boolean): string => (isMet ? 'met' : 'MISSED')

export function summaryOf(visits: readonly Visit[]): string {
  const count = failedOf(visits).length
  return `${count} of ${visits.length}${count === 0 ? '' : `, until ${lastFailureS(visits).toFixed(0)} s`}`
}

/** The last column is the peer's. */
function linesOf({ name, aim }: Fault, columns: ReadonlyMap<string, Observed>): Line<string>[] {
  const ours = [...columns.values()]
  const peer = ours.pop()!
  const line = (label: string, cellOf: (observed: Observed) => string, aim: string): Line<string> => ({
    label: `${name}: ${label}`,
    cells: { ...Object.fromEntries(Array.from(columns, ([column, one]) => [column, cellOf(one)])), aim },
  })
  const besidePeer = (client: Client): Line<string> => {
    const countOf = ({ visits }: Observed): number => failedOf(of(client, visits)).length
    const isLong = lastFailureS(of(client, peer.visits)) > longOutageS
    const isMet = ours.every(one => countOf(one) <= countOf(peer) / (isLong ? 2 : 1))
    const judged = `${isLong ? 'at most half' : 'no worse'}: ${verdict(isMet)}`
    return line(`failed visits of ${client}`, ({ visits }) => summaryOf(of(client, visits)), judged)
  }
  const figureText = (one: Observed): string => `${Number(aim.figureOf(one).toFixed(1))}`
  return [
    besidePeer('browsers'),
    besidePeer('new visitors'),
    line(aim.label, figureText, verdict(ours.every(one => aim.isMet(aim.figureOf(one))))),
  ]
}
