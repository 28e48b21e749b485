// The mistakes of careless operators. The part of a name before the colon is its kind.

import assert from 'node:assert/strict'
import { type Random, shuffle } from '../../../base/random.ts'
import { blockOutgoing, breakFront, closePorts, closeUdpPort, throttle } from '../../bed/link-faults.ts'
import type { OpenNetwork, Operator } from '../../bed/open-network.ts'
import type { EndpointState } from '../../e2e/free-plan.ts'
import { createDisks } from '../disks.ts'
import { originPort, originSettings } from './api-origin.ts'

export type Repair = () => void | Promise<void>
type Mistake = (operator: Operator, network: OpenNetwork, random: Random) => Repair | Promise<Repair>

const endpointIs =
  (state: EndpointState): Mistake =>
  async ({ endpoint }) => {
    await endpoint.setState(state)
    return () => endpoint.setState('working')
  }
const frontAt =
  (port: number): Mistake =>
  ({ plan }, { bed, folder }) =>
    breakFront(bed, plan.number, port, folder)
const firewallAt =
  (...ports: number[]): Mistake =>
  ({ plan }, { bed }) =>
    closePorts(bed, plan.number, ports)

export const faults: Readonly<Record<string, Mistake>> = {
  'endpoint: over quota': endpointIs('over quota'),
  'endpoint: silent': endpointIs('silent'),
  'endpoint: frozen': endpointIs('frozen'),
  'missed events: the endpoint lists none': endpointIs('without events'),
  'shared endpoint: frozen': endpointIs('frozen'),
  'front: 502 at port 80': frontAt(80),
  'front: no TLS at port 443': frontAt(443),
  'firewall: HTTP and HTTPS': firewallAt(80, 443),
  'firewall: HTTPS': firewallAt(443),
  'firewall: DNS': firewallAt(53),
  'firewall: all ports': firewallAt(53, 80, 443, 4001),
  'gossip: closed UDP port': ({ plan }, { bed }) => closeUdpPort(bed, plan.number, 4001),
  'origin: unreachable': ({ plan }, { bed }) => blockOutgoing(bed, plan.number, originPort),
  'slow link: 256 kbit/s': ({ plan }, { bed }) => throttle(bed, plan.number, 256),
  async 'damaged disk: blocks'(operator, { operators, bed }, random) {
    assert.ok((await createDisks(operators, false).rot(operator, 0.8, random)) > 0, 'no block was damaged')
    // Without a restart, the edge would serve these small sites from memory.
    await operator.start(originSettings(bed))
    return () => {}
  },
  async 'no funds: empty wallet'({ account, start }, { chain, bed }) {
    await chain.setEther(account, 0n)
    await start(originSettings(bed))
    return () => chain.setEther(account, 10n)
  },
  async 'no funds: no credit for owners'({ start }, { bed }) {
    await start([
      ...originSettings(bed),
      'payments.prices=gb=1000,million-requests=1000',
      'payments.credit=0',
    ])
    return () => start(originSettings(bed))
  },
}

/** Four of the seven operators share an endpoint. */
export const operatorsWith = (name: string): number => (name.startsWith('shared endpoint:') ? 4 : 1)

/** Probes run no code of a site, so an edge learns of such a fault only from the site's visitors. */
export const failsOnlyApi = (name: string): boolean => name.startsWith('origin:')

export const beginsWithRestart = (name: string): boolean => /^(damaged disk|no funds):/.test(name)

/** Yields names without end. Every kind has its turn before one is repeated. */
export function* drawFaults(names: readonly string[], random: Random): Generator<string, never> {
  const kinds = [...Map.groupBy(names, name => name.split(':')[0]).values()].map(kind =>
    shuffle(random, kind),
  )
  for (let turn = 0; ; turn++) for (const kind of shuffle(random, kinds)) yield kind[turn % kind.length]!
}
