// Rule 25: every address behind the pair of name servers answers for every zone, from the moment at which it is named.

import { delay } from '../../base/io/clock.ts'
import { pairHosts } from '../../base/name-server-pair.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { types } from '../../resolver/wire/codes.ts'
import { rcodeOf } from '../../resolver/wire/message.ts'
import { lookUp } from '../harness/visitor.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import { type Network, suffix } from './network.ts'
import type { Team } from './team.ts'

interface Soak {
  readonly team: Team
  readonly network: Network
  count(name: string): void
}

const pauseMs = 100

async function namedBy(edges: readonly Host[]): Promise<Set<string>> {
  const asked = edges.flatMap(({ address }) => pairHosts(suffix).map(host => lookUp(address, host, 'A')))
  return new Set((await Promise.all(asked)).flat())
}

async function requireZonesAt(soak: Soak, server: string): Promise<void> {
  for (const { name } of [...soak.team.servedZones, ...soak.team.domains]) {
    const reply = await queryDns({ server, port: 53, name, type: types.SOA, timeoutMs: 10_000 })
    if (!reply.answers.some(({ type }) => type === types.SOA))
      throw new Violation(
        25,
        `the name server ${server} has no zone ${name}: response code ${rcodeOf(reply)}`,
      )
    soak.count('zones at named servers')
  }
}

export async function requireNamedServers(soak: Soak): Promise<void> {
  for (const server of await namedBy(soak.network.edges)) await requireZonesAt(soak, server)
}

/** Asks a new server as soon as another one names it, and when its command has ended. */
export async function requireReadyWhenNamed(
  soak: Soak,
  server: Host,
  joining: Promise<unknown>,
): Promise<void> {
  const others = soak.network.edges.filter(edge => edge !== server)
  let isOver = false
  const watch = async (): Promise<void> => {
    while (!isOver && !(await namedBy(others)).has(server.address)) await delay(pauseMs)
    if (!isOver) await requireZonesAt(soak, server.address)
  }
  await Promise.all([joining.finally(() => (isOver = true)), watch()])
  await requireZonesAt(soak, server.address)
}
