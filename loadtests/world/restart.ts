// Visits while the only edge of an area is restarted as planned.

import { delay } from '../../base/io/clock.ts'
import { addressTtlS, home, serverIn } from './cdn.ts'
import type { City } from './cities.ts'
import type { Row } from './row.ts'
import { browserCacheMs, failedOf, visitDuring } from './traffic.ts'

/** Longer than a TTL, so that each resolver has asked again. */
const calmMs = 1000 * (addressTtlS + 5)

/** `visitors` are cities for which `edge` is the nearest. */
export function restartRow(edges: readonly City[], edge: City, visitors: readonly City[]): Row {
  return {
    name: 'restart',
    edges,
    visitors,
    note:
      `The edge in ${edge} gets SIGTERM, and is started when it has ended; visitors in ${visitors.join(', ')}. ` +
      `Their browsers keep an answer for up to ${browserCacheMs / 1000} s.`,
    async measure(scene) {
      const failed: Record<string, number> = {}
      const all: Record<string, number> = {}
      const restarting = scene.cdns.filter(cdn => cdn.restart)
      await Promise.all(
        restarting.map(async cdn => {
          const visits = await visitDuring(scene.visitors, cdn, home, async () => {
            await cdn.restart!(serverIn(cdn, edge))
            await delay(calmMs)
          })
          failed[cdn.name] = failedOf(visits).length
          all[cdn.name] = visits.length
        }),
      )
      return [
        { label: 'a planned restart: failed visits', cells: failed },
        { label: '  all visits', cells: all, isDetail: true },
      ]
    },
  }
}
