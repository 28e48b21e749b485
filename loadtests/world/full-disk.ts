// Visits to sites that are published while the disk of the edge in Singapore is full.
//
// The network is open, where each site needs a certificate of its own. The edge that orders it is drawn by the host
// name, so there are several sites. The peer has no counterpart: gdnsd and nginx neither publish nor order anything.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { dirname, join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { until } from '../../test/harness/processes.ts'
import { resolveAt } from '../../test/harness/visitor.ts'
import { home, page, serverIn } from './cdn.ts'
import { asia, edges, summaryOf, verdict } from './faults.ts'
import { dataFolderOf, openNetworkWithSmallDisk, spareLabels } from './open-network.ts'
import type { Row, Scene } from './row.ts'
import { failedOf, type Visit, visit } from './traffic.ts'

const faultyCity = 'Singapore'
const rounds = 5
const roundMs = 2000

export const fullDiskRow: Row = {
  name: 'full-disk',
  edges,
  visitors: asia,
  network: openNetworkWithSmallDisk(faultyCity),
  note: `${spareLabels.length} sites are published beside a full disk in ${faultyCity}. The peer has no counterpart.`,
  async measure(scene) {
    const { world } = scene
    const inxt = scene.cdns[0]!
    const faulty = serverIn(inxt, faultyCity)
    const filler = join(dataFolderOf(world, faulty), 'filler')
    const { stderr } = spawnSync('dd', ['if=/dev/zero', `of=${filler}`, 'bs=1M'], { env: { LC_ALL: 'C' } })
    assert.match(`${stderr}`, /No space left/)
    const visiting: Promise<Visit[]>[] = []
    for (const label of spareLabels) {
      const folder = dirname(await world.write(inxt.owner!, `${label}/index.html`, page))
      await inxt.inxt!('publish', folder, label, '--yes')
      const site = inxt.site.replace(/^[^.]+/, label)
      for (const { address, city } of inxt.servers.filter(server => server !== faulty))
        await until(
          `${city} knows ${site}`,
          60_000,
          async () => (await resolveAt(address, site)).addresses[0],
        )
      visiting.push(firstVisits(scene, site))
    }
    const visits = (await Promise.all(visiting)).flat()
    world.logs.set('open-visits.jsonl', () => visits.map(one => `${JSON.stringify(one)}\n`).join(''))
    const cells = { [inxt.name]: summaryOf(visits), aim: `none: ${verdict(failedOf(visits).length === 0)}` }
    return [{ label: 'full-disk: failed visits to new sites', cells }]
  },
}

/** Times count from the publication. */
async function firstVisits({ visitors }: Scene, site: string): Promise<Visit[]> {
  const visits: Promise<Visit>[] = []
  for (let round = 0; round < rounds; round++, await delay(roundMs))
    for (const city of visitors)
      for (const resolver of city.resolvers) {
        const from = city.host.address
        const answer = city
          .run('lookUp', from, resolver.address, site)
          .then(addresses => ({ from, addresses }))
        const atS = (round * roundMs) / 1000
        visits.push(
          visit(city, answer, site, home).then(one => ({ ...one, site, client: 'new visitors', atS })),
        )
      }
  return await Promise.all(visits)
}
