// What happens to a network. A fault begins, lets people work, and ends. A second one may strike meanwhile.
//
// A change is confirmed when two edges have it. So only one disk is lost or rolled back between two checks.

import type { FaultCode } from '../../base/fault.ts'
import type { History } from '../../client/team/history.ts'
import { until } from '../harness/processes.ts'
import { backUp } from './actions.ts'
import { clockFaults } from './clock-faults.ts'
import { damageFaults } from './damage.ts'
import { fillDisk } from './disk.ts'
import type { Host } from './host.ts'
import { linkFaults } from './link-faults.ts'
import { discardNewerCopies, resumeBackups } from './partner.ts'
import { readOnlyDiskFaults } from './read-only-disk.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { alone, away, forServer, suffer } from './suffer.ts'
import { absence } from './troubles.ts'

/** An edge that stores nothing also confirms nothing. */
const fullDisk: readonly FaultCode[] = [...absence, 'store/full', 'state/unwritten']

export const faults: Steps = {
  ...clockFaults,
  ...damageFaults,
  ...linkFaults,
  ...readOnlyDiskFaults,
  kill: forServer(3, (soak, server) =>
    suffer(soak, `the edge of ${server} is killed`, away(server), async () => {
      await server.stopEdge('SIGKILL')
      return () => server.startEdge()
    }),
  ),
  'kill that the history shows': alone(1, async soak => {
    const server = soak.pick(soak.network.edges)!
    const endsOfOutages = async (): Promise<number[]> => {
      const { problems } = await soak.insist(() => soak.on<History>(server, 'network history --limit 1000'))
      return problems.flatMap(one =>
        one.key === `edge ${server.address}` && one.state === 'ended' ? one.lastAt : [],
      )
    }
    const before = await endsOfOutages()
    const end = soak.troubles.begin(away(server))
    await server.stopEdge('SIGKILL')
    await server.startEdge()
    await server.untilReady()
    const isListed = async () => (await endsOfOutages()).find(at => !before.includes(at))
    await until(`the history shows the crash of ${server} (rule 14)`, 60_000, isListed)
    end()
  }),
  restart: forServer(1, (soak, server) =>
    suffer(soak, `the edge of ${server} stops`, away(server), async () => {
      await server.stopEdge('SIGTERM')
      return () => server.startEdge()
    }),
  ),
  'power cut': forServer(3, (soak, server) =>
    suffer(soak, `${server} loses power`, away(server), () => cutPower([server])),
  ),
  'power cut of all': alone(4, async soak => {
    const { edges } = soak.network
    let end = (): void => {}
    await soak.amid(
      () => soak.act(),
      async () => {
        soak.log('all servers lose power, and boot')
        end = soak.troubles.begin(away(...edges))
        await (await cutPower(edges))()
        // No edge can serve before one has started, and the load of the machine decides how long that takes.
        await Promise.any(edges.map(edge => edge.untilReady()))
      },
    )
    end()
  }),
  'full disk': forServer(3, (soak, server) =>
    suffer(
      soak,
      `the disk of ${server} is full`,
      { codes: fullDisk, hosts: [server], isServing: true },
      async () => {
        const free = await fillDisk(() => server.mountPoint)
        return async () => {
          if (soak.chance(0.6))
            await suffer(soak, `the edge of ${server} restarts on its full disk`, away(server), async () => {
              await server.stopEdge('SIGKILL')
              if (soak.spared.length === 0) soak.messages.allowOneRepeatAboutDisk(server)
              await server.startEdge()
              return async () => {}
            })
          await free()
        }
      },
    ),
  ),
  partition: forServer(3, async (soak, server) => {
    if (soak.isSecondFault) return impossible
    const others = soak.spared.filter(other => other !== server && soak.chance(0.25))
    const hosts = [server, ...others]
    return suffer(soak, `${hosts.join(', ')} cut off`, { ...away(...hosts), isCutOff: true }, async () => {
      await soak.network.bed.partition([hosts.map(({ machine }) => machine)])
      return () => soak.network.bed.heal()
    })
  }),
  'authority away': {
    weight: 1,
    async run(soak) {
      if (soak.isSecondFault) return impossible
      return suffer(
        soak,
        'the authority is away',
        { codes: ['certificate/refused'], hosts: [] },
        async () => {
          const resume = soak.network.world.suspendAuthority()
          return async () => resume()
        },
      )
    },
  },
  'rollback of a disk': alone(3, async soak => {
    const server = soak.chance(0.5) ? soak.network.sequencer : soak.pick(soak.network.edges)!
    soak.log(`a snapshot of ${server} is taken`)
    const rollBack = await server.snapshot()
    await loseDisk(soak, server, 'is rolled back to its snapshot', async () => {
      await server.cutPower()
      rollBack()
      await server.boot()
    })
  }),
  'restore from a backup': alone(3, async soak => {
    const { edges, sequencer } = soak.network
    const server = soak.chance(0.5) ? sequencer : soak.pick(edges)!
    if (edges.length === 1 || !soak.backups.has(server)) await backUp(soak, server)
    await loseDisk(soak, server, 'is restored from its backup', async () => {
      await server.install()
      await soak.insist(() =>
        soak.on(server, `edge restore ${soak.backups.get(server)} --weaken-protection --original-is-gone`),
      )
    })
    if (soak.network.hasPartner) resumeBackups(soak)
  }),
}

async function cutPower(servers: readonly Host[]): Promise<() => Promise<unknown>> {
  await Promise.all(servers.map(server => server.cutPower()))
  return () => Promise.all(servers.map(server => server.boot()))
}

/**
 * Rolls back a server's disk after some work. With three edges or more, that may happen at the worst time: only one
 * other edge has the latest changes, and it is down. A single edge must lose nothing of the earlier state.
 */
async function loseDisk(soak: Soak, server: Host, what: string, putBack: () => Promise<void>): Promise<void> {
  const others = soak.network.edges.filter(edge => edge !== server)
  const witness = others.length > 1 && soak.chance(0.6) ? soak.pick(others) : undefined
  const stop = async (hosts: readonly Host[]): Promise<() => Promise<void>> => {
    if (hosts.length > 0) soak.log(`${hosts.join(', ')} killed`)
    const end = soak.troubles.begin(away(...hosts))
    await Promise.all(hosts.map(host => host.stopEdge('SIGKILL')))
    return async () => {
      if (hosts.length > 0) soak.log(`${hosts.join(', ')} started`)
      await Promise.all(hosts.map(host => host.startEdge()))
      end()
    }
  }
  const changes = ['publish', 'change a secret', 'change a value', 'change a record', 'change a zone']
  const startLagging = await stop(witness === undefined ? [] : others.filter(other => other !== witness))
  if (others.length > 0) for (const change of [...changes, 'revoke a key']) await soak.act(change)
  const startWitness = await stop(witness === undefined ? [] : [witness])
  soak.log(`${server} ${what}`)
  const end = soak.troubles.begin(away(server))
  await putBack()
  if (others.length === 0 && soak.network.hasPartner) discardNewerCopies(soak)
  await startLagging()
  end()
  if (witness !== undefined)
    await soak.untilAnswering(others.filter(other => other !== witness).concat(server))
  // The publication comes last, when the edges have had time to find each other.
  for (const change of ['try a change without the right', ...changes.toReversed()]) await soak.act(change)
  await startWitness()
}
