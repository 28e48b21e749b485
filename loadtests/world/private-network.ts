// A private network with default settings, set up by its commands. The edge in the first city is the sequencer.

import { dirname, join } from 'node:path'
import { invitationFor, resumePrivateEdge, runInxt, startPrivateEdge } from '../../test/harness/launcher.ts'
import { outputOf, type Started, stopProcess } from '../../test/harness/processes.ts'
import { type CdnKind, page } from './cdn.ts'
import type { Host } from './world.ts'

const suffix = 'private.example.org'

export const privateNetwork: CdnKind = {
  hostsIn: cities => [
    ...cities.map(city => ({ role: 'private', city })),
    { role: 'private-owner', city: cities[0]! },
  ],

  async start(world, cities, settings) {
    const servers = cities.map(city => world.host('private', city))
    const owner = world.host('private-owner', cities[0]!)
    const launchOn = ({ inside, folder }: Host) => ({ inside, home: folder, cwd: world.folder })
    const dataOf = ({ folder }: Host): string => join(folder, 'data')
    const edges = new Map<Host, Started>()
    const startEdge = async (host: Host, command: string): Promise<Started> => {
      const set = [`domains.roots=${world.outside.root}`, ...settings]
      const place = { address: host.address, data: dataOf(host) }
      const edge = world.stack.use(await startPrivateEdge(command, { ...launchOn(host), ...place, set }))
      edges.set(host, edge)
      return edge
    }
    const inxt = async (...args: string[]): Promise<string> => outputOf(await runInxt(args, launchOn(owner)))

    const founder = await startEdge(servers[0]!, `network create --domain ${suffix} --authority local`)
    const invitation = await invitationFor('edge', founder)
    await Promise.all(servers.slice(1).map(host => startEdge(host, `edge join ${invitation}`)))
    await inxt('network', 'join', await invitationFor('administrator', founder), '--as', 'owner')
    for (const [{ address }, edge] of edges) {
      const [glue, nameServer] = await edge.printed(new RegExp(`(\\S+\\.ns\\.\\S+) \\d+ IN A ${address}\\b`))
      await world.outside.setRecords([`${suffix}. 86400 IN NS ${nameServer}`, glue])
    }
    await inxt('publish', dirname(await world.write(owner, 'site/index.html', page)), 'site', '--yes')
    return {
      name: 'INXT, private',
      site: `site.${suffix}`,
      servers,
      inxt,
      async restart(host) {
        await stopProcess(edges.get(host)!.child, 'SIGTERM')
        edges.set(host, world.stack.use(await resumePrivateEdge(dataOf(host), launchOn(host))))
      },
    }
  },
}
