// Requests that the cache cannot answer, from visitors across an ocean from the origin. They go directly, through nginx
// in the city of the nearest edge, and through that edge.
//
// Each kind of visit has a site of its own, which has had no request for 20 s, as most sites. A figure is the lowest of
// two visits, because a busy machine only adds time.

import { delay } from '../../base/io/clock.ts'
import { originCity, picturesOf, setUpOrigin } from './origin-and-peer.ts'
import { privateNetwork } from './private-network.ts'
import type { Line, Row } from './row.ts'
import type { Target, Visit } from './timed-visit.ts'

const visitors = ['Toronto', 'Jakarta'] as const
const quietMs = 20_000
const tries = 2

const numbered = (count: number, pathOf: (i: number) => string): string[] =>
  Array.from({ length: count }, (_, i) => pathOf(i))

/** `id` differs for each visit. */
const visits: readonly (readonly [label: string, visit: (id: string) => Visit])[] = [
  ['a new visitor, 2 kB', () => ({ paths: ['/page'] })],
  ['a new visitor, 80 kB', () => ({ paths: ['/page?kb=80'] })],
  ['a POST, a second after a page', () => ({ paths: ['/form'], bodyBytes: 500, afterPageMs: 1000 })],
  ['30 API calls of 50 ms', () => ({ paths: numbered(30, i => `/api/${i}?ms=50`), afterPageMs: 0 })],
  ['60 pictures that are not cached', picturesOf],
  ['an upload of 20 MB', () => ({ paths: ['/upload'], bodyBytes: 20_000_000 })],
  ['the next click, after 20 s', () => ({ paths: ['/page'], afterPageMs: quietMs })],
]
const siteLabels = visits.map((_, i) => `shop${i}`)

export const oceanRow: Row = {
  name: 'ocean',
  edges: [originCity, 'New York', 'Singapore'],
  visitors,
  hosts: [{ role: 'origin', city: originCity }],
  network: privateNetwork,
  note: `An origin in ${originCity}; visitors in ${visitors.join(', ')}. All hosts use Reno.`,
  async measure(scene) {
    const waysOf = await setUpOrigin(scene, siteLabels)
    const lines = new Map<string, Line>()
    for (let turn = 0; turn < tries; turn++) {
      await delay(quietMs)
      for (const [i, [label, visitOf]] of visits.entries())
        for (const { host, run } of scene.visitors) {
          const title = `${host.city}: ${label}, ms`
          const cells: Record<string, number> = { ...lines.get(title)?.cells }
          const measure = async ([column, target]: [string, Target]): Promise<void> => {
            const ms = await run('timedVisit', target, visitOf(`${turn}-${host.machine}`))
            cells[column] = Math.min(ms, cells[column] ?? ms)
          }
          const running: Promise<void>[] = []
          for (const way of Object.entries(waysOf(host.city, siteLabels[i]!))) {
            running.push(measure(way))
            // The long pauses overlap, but the requests do not.
            await (visitOf('').afterPageMs === quietMs ? delay(1500) : running.at(-1))
          }
          await Promise.all(running)
          lines.set(title, { label: title, cells })
        }
    }
    return [...lines.values()].sort((a, b) => b.label[0]!.localeCompare(a.label[0]!))
  },
}
