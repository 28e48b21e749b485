// Rule 13: a removed server that keeps running gets no new secret, and its TLS key is replaced and revoked.
//
// The team follows docs/operating/stolen-server.md, while the server removes all others in turn.

import { execFileSync } from 'node:child_process'
import type { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:tls'
import { chainApi } from '../../base/api/chain.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { ReplacedKeys } from '../../client/theft/replace-keys.ts'
import { ran } from '../harness/processes.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import { mayChange } from './people.ts'
import { addServer, forget, takeOver, updateDelegation } from './servers.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { alone, away } from './suffer.ts'
import { hostOf, type Site } from './team.ts'
import { absence } from './troubles.ts'
import { rolled } from './zone-actions.ts'

export const theftEvents: Steps = {
  'a server is stolen': alone(3, async soak => {
    const { network, team } = soak
    const site = soak.pick(team.sitesOf('app').filter(({ versions }) => versions.length > 0))
    if (network.edges.length === 1 || site === undefined) return impossible
    const stolen = soak.pick(network.edges)!
    const others = network.edges.filter(edge => edge !== stolen)
    const certificate = await certificateAt(stolen, site)
    const setRoutes = (verb: 'add' | 'del'): void => {
      const [program, ...words] = network.bed.inside(stolen.machine)
      for (const { address } of others)
        execFileSync(program!, [...words, 'ip', 'route', verb, 'unreachable', address])
    }
    soak.log(`${stolen} is stolen`)
    const end = soak.troubles.begin({ ...away(stolen), isCutOff: true })
    setRoutes('add')
    if (stolen === network.sequencer) await takeOver(soak, others[0]!)
    await soak.insist(() =>
      soak.on(network.sequencer, `network remove ${stolen.address} --yes --discard-copies`),
    )
    network.edges = others
    await updateDelegation(soak)
    await removeOthers(soak, stolen)
    await requireNoNewSecret(soak, stolen, site)
    await requireNewTlsKey(soak, site, certificate)
    await stolen.stopEdge('SIGKILL')
    setRoutes('del')
    await forget(soak, stolen)
    end()
    await soak.settle()
    return addServer(soak)
  }),
}

/** Removals by an edge that is alone take effect with the last one. */
async function removeOthers(soak: Soak, stolen: Host): Promise<void> {
  const addresses = soak.network.edges.map(({ address }) => address)
  await soak.insist(() => soak.on(stolen, `network take-over --without ${addresses}`))
  for (const address of addresses)
    await soak.on(stolen, `network remove ${address} --yes --discard-copies`, [
      ...absence,
      'input/invalid',
      'chain/reverted',
    ])
}

async function requireNoNewSecret(soak: Soak, stolen: Host, site: Site): Promise<void> {
  const { team, network } = soak
  const actors = team.actors.filter(actor => mayChange(actor, site.name))
  const secret = team.state(site, 'secret', 'A')
  const set = async (actor: (typeof actors)[number]) => {
    const input = soak.unique('secret')
    const options = { input, expected: ['chain/disputed'] as const }
    const outcome = await secret.change(input, () =>
      soak.as(actor, `secret set A ${site.name} --yes`, options),
    )
    if ((await secret.read(stolen.address)) === input)
      throw new Violation(13, `${actor.name} gave a secret to ${stolen} after its removal`)
    return outcome
  }
  for (const actor of actors) await set(actor)
  const { address } = network.sequencer
  const { rpc } = await callEdge({ address, httpPort: 80 }, chainApi.profile)
  for (const member of [...team.active, ...team.validDevices])
    await soak.insist(() => soak.as(member, `network add '${rpc.split(',')[0]}'`))
  await soak.insist(() => set(team.administrators[0]!))
}

async function requireNewTlsKey(soak: Soak, site: Site, old: X509Certificate): Promise<void> {
  const { bed, world, edges } = soak.network
  const replace = () => soak.as<ReplacedKeys>(soak.team.administrators[0]!, 'network replace-keys --yes')
  const { outcomes, exposure } = await soak.insist(replace)
  for (const zone of soak.team.zones) rolled.add(zone)
  for (const { kind, subject, state } of outcomes) soak.log(`    ${kind} ${subject}: ${state}`)
  if (exposure.unread.length > 0) throw new Violation(13, `the secrets of ${exposure.unread} are not listed`)
  const statusOf = async ({ serialNumber }: X509Certificate): Promise<string> => {
    const url = `https://${bed.hub}:15000/cert-status-by-serial/${serialNumber}`
    return JSON.parse((await ran('curl', ['-s', '--cacert', world.authorityFile, url])).stdout).Status
  }
  if ((await statusOf(old)) !== 'Revoked') throw new Violation(13, 'the stolen certificate is not revoked')
  for (const edge of edges) {
    const served = await certificateAt(edge, site)
    if (served.publicKey.equals(old.publicKey) || (await statusOf(served)) !== 'Valid')
      throw new Violation(13, `${edge} still serves a stolen or revoked key`)
  }
}

async function certificateAt({ address }: Host, site: Site): Promise<X509Certificate> {
  const socket = connect({ host: address, port: 443, servername: hostOf(site), rejectUnauthorized: false })
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(30_000) })
    return socket.getPeerX509Certificate()!
  } finally {
    socket.destroy()
  }
}
