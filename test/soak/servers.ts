// What an operator does with servers, by the guide: found the network, add a server, and retire one.

import { until } from '../harness/processes.ts'
import { lookUp } from '../harness/visitor.ts'
import type { Host } from './host.ts'
import { requireReadyWhenNamed } from './name-servers.ts'
import { type NameServer, type Network, suffix } from './network.ts'
import type { Soak } from './soak.ts'
import { absence } from './troubles.ts'

export async function found(soak: Soak): Promise<void> {
  const { network } = soak
  const server = network.spares.shift()!
  await server.install()
  await soak.insist(() => soak.on(server, createArgs(network)))
  network.edges = [server]
  await updateDelegation(soak)
  // The resolver remembers that the suffix did not exist, and a lone edge first searches for other edges.
  await until('the new network works', 60_000, async () => {
    const addresses = await lookUp(network.world.resolver, suffix, 'A')
    return (addresses.length > 0 && (await server.status()).chain.obstacle === undefined) || undefined
  })
}

export function createArgs({ world, setUpOptions }: Network, domain = suffix): string {
  return `network create --domain ${domain} --authority ${world.directoryUrl} ${setUpOptions}`
}

export async function inviteServer(soak: Soak, inviter: Host): Promise<string> {
  const invite = () => soak.on<{ invitation: string }>(inviter, 'network invite edge --uses 1')
  return (await soak.insist(invite)).invitation
}

/** With `losesPower`, the new server does so during its first attempt. */
export async function addServer(soak: Soak, losesPower = false): Promise<Host> {
  const { network } = soak
  const server = network.spares.shift()!
  soak.log(`${server} joins`)
  const end = soak.troubles.begin({ codes: absence, hosts: [server] })
  await server.install()
  const invitation = await inviteServer(soak, network.sequencer)
  const join = () => soak.on(server, `edge join ${invitation} ${network.setUpOptions}`)
  if (losesPower) {
    await soak.amid(join, () => server.cutPower())
    soak.log(`${server} has lost power, and boots`)
    await server.boot()
  }
  // After a power cut, the others may still name the server from its first attempt.
  await (losesPower ? soak.insist(join) : requireReadyWhenNamed(soak, server, soak.insist(join)))
  network.edges = [...network.edges, server]
  soak.backups.clear()
  end()
  await updateDelegation(soak)
  // A laptop learns of new edges when it is used.
  for (const member of [...soak.team.active, ...soak.team.validDevices]) await soak.as(member, 'sites')
  return server
}

export async function takeOver(soak: Soak, server: Host): Promise<void> {
  await soak.insist(() => soak.on(server, 'network take-over'))
  soak.network.sequencer = server
}

/** Called once the server is no longer a member. */
export async function forget(soak: Soak, server: Host): Promise<void> {
  const { network } = soak
  network.edges = network.edges.filter(edge => edge !== server)
  soak.backups.clear()
  await updateDelegation(soak)
  await server.stopEdge('SIGTERM')
  await server.cutPower()
  network.spares.push(server)
  network.leftCount++
}

/** The name servers of domains stay the same, whatever happens to the servers. */
export async function updateDelegation(soak: Soak, asked = soak.network.sequencer): Promise<void> {
  const { servers } = await soak.insist(() => soak.on<{ servers: NameServer[] }>(asked, 'network delegation'))
  await soak.network.delegate(suffix, servers)
}
