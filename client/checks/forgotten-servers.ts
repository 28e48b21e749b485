// Finds delegated name servers that answer from an old zone, such as those of a previous provider.

import { edgeApi } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { domainApi } from '../../services/domains/api/domains.ts'
import { type CheckResult, warning } from './check-result.ts'
import type { ZoneAnswers } from './zone-path.ts'

export async function findForgottenServers(
  zone: string,
  { hosts }: Pick<ZoneAnswers, 'hosts'>,
  edges: readonly { readonly address: string }[],
  helper: EdgeEndpoint | undefined,
): Promise<CheckResult[]> {
  const isEdge = (address: string): boolean => edges.some(edge => edge.address === address)
  const differing = [...hosts].flatMap(([host, answers]) => {
    const own = answers.filter(({ server }) => isEdge(server))
    const given = own.flatMap(({ addresses }) => addresses)
    const isCurrent = (address: string) => given.includes(address) || (isEdge(address) && given.some(isEdge))
    // A secondary has the SOA record of the edges, and may choose other addresses of the same set.
    return answers
      .filter(({ soa }) => own.length > 0 && own.every(one => one.soa !== soa))
      .flatMap(({ server, addresses, ipv6 = [] }) =>
        [
          ...(addresses.length === 0 && given.length > 0
            ? ['no address']
            : addresses.filter(one => !isCurrent(one))),
          ...ipv6.filter(address => own.every(one => one.ipv6?.includes(address) === false)),
        ].map(address => ({ server, host, address })),
      )
  })
  if (differing.length === 0) return []
  const known = helper === undefined ? [] : await edgesAndPartners(helper, zone)
  const stale = differing.filter(
    ({ server, address }) => !known.includes(server) && !(address.includes(':') && known.includes(address)),
  )
  return [...Map.groupBy(stale, ({ server, host }) => `${server} ${host}`).values()]
    .map(([first]) => first!)
    .map(({ server, host, address }) =>
      warning(
        'name servers',
        `the name server ${server} gives ${address} for ${host}, unlike the edges`,
        `Some resolvers ask it. Remove it from the name servers of ${zone} at the registrar, or update its zone.`,
      ),
    )
}

/** A partner gives the addresses of its own edges, and a profile need not list all edges. */
async function edgesAndPartners(helper: EdgeEndpoint, domain: string): Promise<string[]> {
  const [parent, registry] = await Promise.all([
    callEdge(helper, domainApi.delegation, { params: { domain }, timeoutMs: 5000 }).catch(withoutFault),
    callEdge(helper, edgeApi.edges, { timeoutMs: 5000 }).catch(withoutFault),
  ])
  const partners = parent?.hosts.filter(({ isPartner }) => isPartner) ?? []
  return [...partners, ...(registry?.edges ?? [])].flatMap(({ addresses }) => addresses)
}
