// What happens to servers over the years. The operator follows docs/operating/running-it.md, or the hints of `doctor`.

import { until } from '../harness/processes.ts'
import { followHints, requireTrueVerdict } from './doctor.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import { addServer, createArgs, forget, inviteServer, takeOver, updateDelegation } from './servers.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { alone, away } from './suffer.ts'
import { absence } from './troubles.ts'

/** The others wait for a minute, and then need some time to agree. */
const failoverMs = 150_000

export const serverEvents: Steps = {
  'take-over': alone(1, async soak => {
    const server = soak.pick(soak.network.edges.filter(edge => edge !== soak.network.sequencer))
    if (server === undefined) return impossible
    const end = soak.troubles.begin({ codes: absence, hosts: [], isServing: true })
    await soak.amid(
      () => soak.act('publish', 'roll back'),
      () => takeOver(soak, server),
    )
    return end()
  }),
  'automatic take-over': alone(2, async soak => {
    const { edges, sequencer } = soak.network
    if (edges.length < 3) return impossible
    const end = await loseServer(soak, sequencer, 'loses power for long')
    await awaitFailover(soak)
    await soak.work()
    await requireTrueVerdict(soak)
    await soak.amid(
      () => soak.act(),
      () => sequencer.boot(),
    )
    return end()
  }),
  'a server is off until a message comes': alone(1, async soak => {
    const { edges } = soak.network
    if (edges.length === 1) return impossible
    const server = soak.pick(edges)!
    const end = await loseServer(soak, server, 'loses power for long')
    const reported = soak.messages.requireReported('edge', server)
    await Promise.all([reported, soak.work().then(() => requireTrueVerdict(soak))])
    await server.boot()
    return end()
  }),
  'changes without a server': alone(2, async soak => {
    const { edges, sequencer } = soak.network
    if (edges.length < 3) return impossible
    await soak.settle()
    const server = soak.pick(edges.filter(edge => edge !== sequencer))!
    soak.log(`the edge of ${server} is killed, which excuses no command`)
    const end = soak.troubles.begin({ codes: [], hosts: [server] })
    await server.stopEdge('SIGKILL')
    for (const action of ['add a zone', 'change a zone', 'undo a release', 'link a device'])
      await soak.act(action)
    const endStart = soak.troubles.begin(away(server))
    end()
    await server.startEdge()
    return endStart()
  }),
  'a server is replaced': alone(2, async soak => {
    const { network } = soak
    const old = soak.pick(network.edges)!
    const added = await addServer(soak, soak.chance(0.3))
    await soak.settle()
    soak.log(`${old} is uninstalled`)
    if (old === network.sequencer) await takeOver(soak, added)
    const end = soak.troubles.begin(away(old))
    // On a server with volumes, the uninstallation asks a question that only giving up all copies answers.
    const words = soak.chance(0.5) || network.hasHosting ? 'edge leave --yes' : 'edge uninstall --yes'
    await soak.insist(() => soak.on(old, words))
    await forget(soak, old)
    end()
  }),
  'a server burns': alone(2, async soak => {
    const { network } = soak
    if (network.edges.length === 1) return impossible
    const server = soak.pick(network.edges)!
    const end = await loseServer(soak, server, 'burns')
    if (network.edges.length === 2) {
      // One of two edges needs a person.
      network.sequencer = soak.spared[0]!
      await followHints(soak, network.sequencer)
    } else {
      if (server === network.sequencer) await awaitFailover(soak)
      await soak.insist(() => soak.on(network.sequencer, `network remove ${server.address}`))
    }
    await forget(soak, server)
    end()
    await soak.settle()
    await soak.work()
    return addServer(soak)
  }),
  'a new address': alone(3, async soak => {
    const { network } = soak
    const server = soak.chance(0.5) ? network.sequencer : soak.pick(network.edges)!
    const end = await loseServer(soak, server, 'moves to a new address')
    server.renumber()
    await server.boot()
    if (soak.chance(0.5)) await followHints(soak, server)
    const { glue } = await soak.insist(() => soak.on<{ glue: { domain: string }[] }>(server, 'edge join'))
    if (glue.length > 0)
      throw new Violation(8, `the set-up asks for glue at the registrar of ${glue[0]!.domain}`)
    await updateDelegation(soak, server)
    network.leftCount++
    end()
  }),
  'a server is reinstalled': alone(2, async soak => {
    const { network } = soak
    if (network.edges.length === 1) return impossible
    const server = soak.pick(network.edges)!
    const other = soak.pick(network.edges.filter(edge => edge !== server))!
    // In a network of two, nothing can be changed until the server is back.
    const invitation = await inviteServer(soak, other)
    const end = await loseServer(soak, server, 'is reinstalled')
    await server.install()
    const { result } = await soak.on(server, createArgs(network), ['input/invalid'])
    if (result === 'confirmed') throw new Violation(3, `${server} has founded a rival network`)
    await soak.insist(() => soak.on(server, `edge join ${invitation} --yes ${network.setUpOptions}`))
    soak.backups.clear()
    await updateDelegation(soak, server)
    network.leftCount++
    return end()
  }),
  upgrade: alone(2, async soak => {
    await soak.network.reinstallPackage()
    for (const server of soak.network.edges) await restart(soak, server, 'is upgraded')
  }),
}

/** The number stays, so that later faults and checks meet several threads. */
export const threadEvents: Steps = {
  'another number of threads': alone(4, soak => {
    const server = soak.pick(soak.network.edges)!
    const count = soak.pick([1, 2, 3].filter(one => one !== Math.max(1, server.workerCount)))!
    server.setWorkerCount(count)
    return restart(soak, server, `restarts with http.workers=${count}`)
  }),
}

async function restart(soak: Soak, server: Host, what: string): Promise<void> {
  soak.log(`${server} ${what}`)
  const end = soak.troubles.begin(away(server))
  await soak.amid(
    () => soak.act(),
    () => server.run('systemctl restart inxt-edge'),
  )
  end()
  await soak.settle()
}

/** Cuts the power during an action. Returns the function that ends the trouble. */
async function loseServer(soak: Soak, server: Host, what: string): Promise<() => void> {
  let end = (): void => {}
  await soak.amid(
    () => soak.act(),
    async () => {
      soak.log(`${server} ${what}`)
      end = soak.troubles.begin(away(server))
      await server.cutPower()
    },
  )
  return end
}

async function awaitFailover(soak: Soak): Promise<void> {
  const { network, spared } = soak
  await until('another edge takes over by itself', failoverMs, async () => {
    await network.findSequencer(spared[0]!)
    return spared.includes(network.sequencer) || undefined
  }).catch(({ message }: Error) => Promise.reject(new Violation(1, message)))
  soak.log(`${network.sequencer} has taken over`)
}
