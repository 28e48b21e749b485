// A private network with default settings, set up by its commands. The edge in the first city is the sequencer.

import assert from 'node:assert/strict'
import { dirname, join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { invitationFor, resumePrivateEdge, runInxt, startPrivateEdge } from '../../test/harness/launcher.ts'
import { outputOf, type Started, stopProcess } from '../../test/harness/processes.ts'
import { type Cdn, type CdnKind, page } from './cdn.ts'
import type { City } from './cities.ts'
import { joinAsService, type ServiceEdge } from './systemd-edge.ts'
import type { Host, World } from './world.ts'

const suffix = 'private.example.org'

export const privateNetwork: CdnKind = {
  hostsIn: cities => [
    ...cities.map(city => ({ role: 'private', city })),
    { role: 'private-owner', city: cities[0]! },
  ],
  start: (world, cities, settings) => startNetwork(world, cities, settings),
}

/** The edge in `city`, which is not the first, runs under systemd and can `crash`. */
export function privateNetworkWithService(city: City): CdnKind {
  return {
    ...privateNetwork,
    start: (world, cities, settings) => startNetwork(world, cities, settings, city),
  }
}

async function startNetwork(
  world: World,
  cities: readonly City[],
  settings: readonly string[],
  serviceCity?: City,
): Promise<Cdn> {
  const servers = cities.map(city => world.host('private', city))
  const owner = world.host('private-owner', cities[0]!)
  const launchOn = ({ inside, folder }: Host) => ({ inside, home: folder, cwd: world.folder })
  const dataOf = ({ folder }: Host): string => join(folder, 'data')
  const set = [`domains.roots=${world.outside.root}`, ...settings]
  const edges = new Map<Host, Started>()
  let service: ServiceEdge | undefined
  const recordsOf = ({ address }: Host): RegExp => new RegExp(`(\\S+\\.ns\\.\\S+) \\d+ IN A ${address}\\b`)
  /** Returns the glue record and its name, as the command prints them. */
  const startEdge = async (host: Host, command: string): Promise<RegExpExecArray> => {
    const place = { address: host.address, data: dataOf(host) }
    const edge = world.stack.use(await startPrivateEdge(command, { ...launchOn(host), ...place, set }))
    edges.set(host, edge)
    world.logs.set(`${host.role}-${host.city}.log`, edge.output)
    return await edge.printed(recordsOf(host))
  }
  const startService = async (host: Host): Promise<RegExpExecArray> => {
    service = await joinAsService(world, host, invitation, set)
    return recordsOf(host).exec(service.output) ?? assert.fail(service.output)
  }
  const inxt = async (...args: string[]): Promise<string> => outputOf(await runInxt(args, launchOn(owner)))

  const first = await startEdge(servers[0]!, `network create --domain ${suffix} --authority local`)
  const founder = edges.get(servers[0]!)!
  const invitation = await invitationFor('edge', founder)
  const joining = servers
    .slice(1)
    .map(host =>
      host.city === serviceCity ? startService(host) : startEdge(host, `edge join ${invitation}`),
    )
  for (const [glue, nameServer] of [first, ...(await Promise.all(joining))])
    await world.outside.setRecords([`${suffix}. 86400 IN NS ${nameServer}`, glue])
  await inxt('network', 'join', await invitationFor('administrator', founder), '--as', 'owner')
  await inxt('publish', dirname(await world.write(owner, 'site/index.html', page)), 'site', '--yes')
  return {
    name: 'INXT, private',
    site: `site.${suffix}`,
    servers,
    owner,
    inxt,
    ...(service && { crash: service.crash }),
    async starve(host, forMs) {
      const { child } = edges.get(host)!
      for (const endAt = performance.now() + forMs; performance.now() < endAt; await delay(15)) {
        child.kill('SIGSTOP')
        await delay(85)
        child.kill('SIGCONT')
      }
    },
    async restart(host, downMs = 0) {
      await stopProcess(edges.get(host)!.child, 'SIGTERM')
      await delay(downMs)
      edges.set(host, world.stack.use(await resumePrivateEdge(dataOf(host), launchOn(host))))
    },
  }
}
