// The shield on a bad day, beside nginx, which has no second tier: other sites' downloads on a lossy ocean link, a
// broken route to the shield, and a shield that loses the origin.

import { delay } from '../../base/io/clock.ts'
import { breakRoute, losePackets } from '../../test/bed/link-faults.ts'
import { until } from '../../test/harness/processes.ts'
import { loadPage } from '../../test/harness/visitor.ts'
import { serverIn } from './cdn.ts'
import { originCity, picturesOf, setUpOrigin } from './origin-and-peer.ts'
import { privateNetwork } from './private-network.ts'
import type { Line, Row, Scene } from './row.ts'
import type { Calls, Target } from './timed-visit.ts'

const farCity = 'Singapore'
const sites = ['shop', 'files', 'gallery']
const lossPercent = 1
const downloads = { counts: [8, 40], forMs: 14_000, rampMs: 4000 }
const faultMs = 20_000
const slowMs = 2000

type Ways = Awaited<ReturnType<typeof setUpOrigin>>
type Cell = number | string

export const shieldRow: Row = {
  name: 'shield',
  edges: [originCity, 'New York', farCity],
  visitors: ['Toronto', 'Jakarta', farCity],
  hosts: [{ role: 'origin', city: originCity }],
  network: privateNetwork,
  note: `An origin and its shield in ${originCity}. Jakarta makes five calls a second, through ${farCity}.`,
  async measure(scene) {
    const waysOf = await setUpOrigin(scene, sites)
    return [
      await pictures(scene, waysOf),
      ...(await besideDownloads(scene, waysOf)),
      ...(await duringFaults(scene, waysOf)),
    ]
  },
}

const visitorsIn = ({ visitors }: Scene, city: string) => visitors.find(({ host }) => host.city === city)!
const cdnsOf = (ways: Record<string, Target>) => Object.entries(ways).slice(0, 2)

function medianOf(calls: readonly (number | null)[]): number {
  return calls.map(ms => ms ?? Infinity).sort((a, b) => a - b)[calls.length >> 1]!
}

/** Each visit finds a quiet site. The lowest counts, because a busy machine only adds time. */
async function pictures(scene: Scene, waysOf: Ways): Promise<Line> {
  const cells: Record<string, number> = {}
  for (const site of sites) {
    for (const [column, target] of cdnsOf(waysOf('Toronto', site))) {
      const ms = await visitorsIn(scene, 'Toronto').run('timedVisit', target, picturesOf(site))
      cells[column] = Math.min(ms, cells[column] ?? ms)
    }
  }
  return { label: '60 uncached pictures from Toronto, ms', cells }
}

async function besideDownloads(scene: Scene, waysOf: Ways): Promise<Line[]> {
  const { world, cdns } = scene
  const far = [world.host('origin', originCity), serverIn(cdns[0]!, originCity)].map(({ machine }) => machine)
  const near = cdns.map(cdn => serverIn(cdn, farCity).machine)
  const undo = losePackets(world.bed, near, far, lossPercent)
  const lines: Line[] = []
  for (const count of downloads.counts) {
    const [times, rates]: Record<string, number>[] = [{}, {}]
    for (const [column, target] of cdnsOf(waysOf('Jakarta', 'shop'))) {
      const files = waysOf(farCity, 'files')[column]!
      const rate = visitorsIn(scene, farCity).run('downloadRate', files, count, downloads.forMs)
      await delay(downloads.rampMs)
      const calls = { forMs: downloads.forMs - downloads.rampMs }
      times![column] = medianOf(await visitorsIn(scene, 'Jakarta').run('timedCalls', target, calls))
      rates![column] = await rate
    }
    lines.push(
      {
        label: `a call beside ${count} downloads of another site, at ${lossPercent} % loss, ms`,
        cells: times!,
      },
      { label: `these ${count} downloads together, Mbit/s`, cells: rates! },
    )
  }
  undo()
  return lines
}

async function duringFaults(scene: Scene, waysOf: Ways): Promise<Line<Cell>[]> {
  const { world, cdns } = scene
  const shield = serverIn(cdns[0]!, originCity)
  const faults: readonly (readonly [label: string, machine: number, calls: Calls])[] = [
    [
      'the route to the shield breaks',
      serverIn(cdns[0]!, farCity).machine,
      { forMs: faultMs, bodyBytes: 500 },
    ],
    ['only the shield loses the origin', world.host('origin', originCity).machine, { forMs: faultMs }],
  ]
  const ways = cdnsOf(waysOf('Jakarta', 'shop'))
  const lines: Line<Cell>[] = []
  for (const [label, machine, calls] of faults) {
    await untilRelayed(ways[0]![1], shield.address)
    const undo = breakRoute(world.bed, shield.machine, machine)
    const all = await Promise.all(
      ways.map(([, to]) => visitorsIn(scene, 'Jakarta').run('timedCalls', to, calls)),
    )
    undo()
    const kind = calls.bodyBytes === undefined ? 'GET' : 'POST'
    const line = (what: string, cellOf: (times: (number | null)[]) => Cell): Line<Cell> => ({
      label: `${label}: ${what}`,
      cells: Object.fromEntries(ways.map(([column], i) => [column, cellOf(all[i]!)])),
    })
    const share = (isCounted: (ms: number | null) => boolean) => (times: (number | null)[]) =>
      `${times.filter(isCounted).length} of ${times.length}`
    lines.push(
      line(`median ${kind}, ms`, medianOf),
      line(
        `${kind}s over ${slowMs / 1000} s`,
        share(ms => ms !== null && ms > slowMs),
      ),
      line(
        `failed ${kind}s`,
        share(ms => ms === null),
      ),
    )
  }
  return lines
}

/** A fault proves nothing while the edge does not use its shield. */
async function untilRelayed({ address, host }: Target, shield: string): Promise<void> {
  await until(`${farCity} uses the shield`, 180_000, async () => {
    const request = { scheme: 'https', address, host, path: '/page', rejectUnauthorized: false } as const
    return (await loadPage(request)).headers['x-requested-from'] === shield || undefined
  })
}
