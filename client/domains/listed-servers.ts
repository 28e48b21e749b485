// Checks the name servers that the parent of a domain lists beside those of the edges.

import { withoutFault } from '../../base/fault.ts'
import { type NameServer, needsGlue } from '../../registry-contract/names/name-servers.ts'
import { probeZone, queryAt } from '../delegation/probe-zone.ts'
import type { Parent } from './ask-parent.ts'

interface ListedServers {
  readonly problems: readonly string[]
  readonly notes: readonly string[]
  /** The name servers of another provider, without those that fail. */
  readonly otherHosts: readonly string[]
  /** Their addresses. */
  readonly otherServers: readonly string[]
}

/** Finds nothing before the move. Partners are not asked, because their edges report on themselves. */
export async function checkListedServers(
  domain: string,
  parent: Pick<Parent, 'isDelegated' | 'hosts' | 'ownHosts' | 'otherServers'>,
  answersFor = hasZone,
): Promise<ListedServers> {
  const { isDelegated, hosts, ownHosts, otherServers } = parent
  if (!isDelegated) return { problems: [], notes: [], otherHosts: [], otherServers }
  // The check of the glue reports these.
  const hasOwnGlue = (server: NameServer) => ownHosts.includes(server) && needsGlue(domain, server)
  const unfound = hosts.filter(server => server.addresses.length === 0 && !hasOwnGlue(server))
  const others = hosts.filter(
    server => !ownHosts.includes(server) && server.addresses.some(one => otherServers.includes(one)),
  )
  const answers = await Promise.all(
    others.map(({ addresses }) => {
      // This machine may lack IPv6.
      const asked = addresses.filter(one => otherServers.includes(one) && !one.includes(':'))
      return asked.length === 0 || answersFor(domain, asked)
    }),
  )
  const silent = others.filter((_, i) => !answers[i])
  const working = others.filter((_, i) => answers[i])
  const otherHosts = working.map(({ host }) => host)
  const advice = 'correct or remove it at the registrar'
  const shared =
    `some resolvers ask another provider, because the parent also lists ${otherHosts.join(', ')}: ` +
    'unless you want both providers, keep only the name servers of the edges at the registrar'
  return {
    problems: [
      ...unfound.map(({ host }) => `no address of the name server ${host} is found: ${advice}`),
      ...silent.map(
        ({ host }) =>
          `the name server ${host} does not answer for ${domain}: ` +
          `unless this machine's network blocks port 53, ${advice}`,
      ),
    ],
    notes: working.length > 0 ? [shared] : [],
    otherHosts,
    otherServers: otherServers.filter(one => working.some(({ addresses }) => addresses.includes(one))),
  }
}

async function hasZone(domain: string, addresses: readonly string[]): Promise<boolean> {
  for (const address of addresses.slice(0, 4))
    if ((await probeZone(queryAt({ address, port: 53 }), domain).catch(withoutFault))?.hasSoa) return true
  return false
}

/** Whether the parent lists name servers, and none of them has an address. */
export function isCutOff({ hosts, otherServers }: Pick<Parent, 'hosts' | 'otherServers'>): boolean {
  if (otherServers.length > 0) return false
  return hosts.length > 0 && hosts.every(({ addresses }) => addresses.length === 0)
}
