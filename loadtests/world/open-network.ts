// An open network with default settings: an operator in each city, a chain with the block time of Base, and
// certificates from Pebble.

import { dirname } from 'node:path'
import { prepareOperators, suffix } from '../../test/bed/open-network.ts'
import { openPublicChain } from '../../test/bed/public-chain.ts'
import { addPublisher } from '../../test/chaos/operators/publisher.ts'
import { type CdnKind, page } from './cdn.ts'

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

    await chain.addNames([{ label: 'site' }], publisher.account)
    await network.start(settings)
    // Otherwise the end of the benchmark would wait for their graceful shutdown.
    stack.defer(() => servers.forEach(world.kill))
    await publisher.addNetwork()
    await inxt('publish', dirname(await world.write(owner, 'site/index.html', page)), 'site', '--yes')
    return {
      name: 'INXT, open',
      site: `site.${suffix}`,
      servers,
      inxt,
      restart: host => network.operators[servers.indexOf(host)]!.start(settings),
    }
  },
}
