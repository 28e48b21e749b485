// An open network with default settings: an operator in each city, a chain with the block time of Base, and
// certificates from Pebble.

import { execFileSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { prepareOperators, suffix } from '../../test/bed/open-network.ts'
import { openPublicChain } from '../../test/bed/public-chain.ts'
import { addPublisher } from '../../test/chaos/operators/publisher.ts'
import { planEdge } from '../../test/harness/launcher.ts'
import { type CdnKind, page } from './cdn.ts'
import type { City } from './cities.ts'
import type { Host, World } from './world.ts'

/** Further names of the owner, without a site. */
export const spareLabels = Array.from({ length: 6 }, (_, i) => `new${i + 1}`)

export const openNetwork: CdnKind = {
  hostsIn: cities => [
    ...cities.map(city => ({ role: 'open', city })),
    { role: 'open-owner', city: cities[0]! },
  ],

  async start(world, cities, settings) {
    const { bed, outside, folder, stack } = world
    const servers = cities.map(city => world.host('open', city))
    const owner = world.host('open-owner', cities[0]!)
    const chain = await openPublicChain(bed, suffix, folder, stack)
    const around = { bed, world: outside, chain, folder, inside: world.inside }
    const machines = servers.map(({ machine }) => machine)
    const network = await prepareOperators(around, machines, folder, stack)
    const publisher = await addPublisher({ ...network, regions: [] }, owner.machine, stack)
    const inxt = (...args: string[]): Promise<string> => publisher.run(args)

    await chain.addNames(
      ['site', ...spareLabels].map(label => ({ label })),
      publisher.account,
    )
    for (const [i, { role, city }] of servers.entries())
      world.logs.set(`${role}-${city}.log`, () => readFile(network.operators[i]!.plan.logFile, 'utf8'))
    await network.start(settings)
    // Otherwise the end of the benchmark would wait for their graceful shutdown.
    stack.defer(() => servers.forEach(world.kill))
    await publisher.addNetwork()
    await inxt('publish', dirname(await world.write(owner, 'site/index.html', page)), 'site', '--yes')
    return {
      name: 'INXT, open',
      site: `site.${suffix}`,
      servers,
      owner,
      inxt,
      restart: host => network.operators[servers.indexOf(host)]!.start(settings),
    }
  },
}

export const dataFolderOf = ({ folder }: World, { machine, address }: Host): string =>
  planEdge(folder, { number: machine, address }).folder

/** The data folder of the edge in `city` is a file system of 300 MB. */
export function openNetworkWithSmallDisk(city: City): CdnKind {
  return {
    ...openNetwork,
    start(world, cities, settings) {
      const folder = dataFolderOf(world, world.host('open', city))
      execFileSync('mount', ['--mkdir', '-t', 'tmpfs', '-o', 'size=300m,mode=700', 'tmpfs', folder])
      world.stack.defer(() => void execFileSync('umount', ['--lazy', folder]))
      return openNetwork.start(world, cities, settings)
    },
  }
}
