// What `inxt domain check` says of glue: that of the domain itself, and that on which its name servers depend.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { isListed } from '../../base/edge-list.ts'
import { isServerOfSuffix } from '../../base/name-server-pair.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { type NameServer, needsGlue } from '../../registry-contract/names/name-servers.ts'
import { askParent, type Parent } from '../domains/ask-parent.ts'
import type { DomainSession } from '../domains/domain-session.ts'
import type { OwnDomain } from '../domains/own-domains.ts'
import { listEdges } from '../edges/registry-from-edges.ts'
import { glueAdvice, glueChanges, glueFault, staleAddresses } from './glue.ts'

interface Network {
  readonly edges: readonly Pick<RegisteredEdge, 'peerKey' | 'addresses' | 'dnsPort'>[]
  readonly suffix: string
  /** The setting `edges` of the domain's log. */
  readonly admitted: 'all' | readonly string[] | undefined
}

interface DomainGlue {
  /** The addresses at which the domain should be served, without wrong glue of the pair. */
  readonly addresses: readonly string[]
  readonly problems: readonly string[]
  readonly notes: readonly string[]
  /** Whether the glue of the pair must change. */
  readonly isShared: boolean
}

/** `own` are the name servers at the edges, which the parent has if the domain is delegated. */
export function checkGlueOf(
  claim: Pick<ClaimEntry, 'name' | 'token'>,
  parent: Pick<Parent, 'isDelegated' | 'hosts'>,
  own: readonly NameServer[],
  { edges, suffix, admitted }: Network,
): DomainGlue {
  const able = edges.filter(
    ({ addresses: [address = ''], peerKey }) =>
      typeof admitted !== 'object' || isListed(admitted, { address, peerKey }),
  )
  const referral = parent.hosts.map(server =>
    isServerOfSuffix(server.host, suffix) && !needsGlue(claim.name, server)
      ? { ...server, addresses: server.glue ?? [] }
      : server,
  )
  const all = parent.isDelegated ? glueChanges(claim, referral, able, suffix) : []
  const { changes = [], registered = [] } = Object.groupBy(all, ({ domain }) =>
    domain === claim.name ? 'changes' : 'registered',
  )
  const ofRegistry =
    registered.length === 0
      ? []
      : [
          `the referral of the registry ${glueFault(registered, edges)}: ${registered.map(glueAdvice).join('; ')}`,
        ]
  const isStale = registered.some(change => staleAddresses(change, edges).length > 0)
  const ofPair = changes.filter(({ host }) => isServerOfSuffix(host, suffix))
  const addresses = own.flatMap(
    server => ofPair.find(({ host }) => host === server.host)?.wanted ?? server.addresses,
  )
  const what = `the glue ${glueFault(ofPair, edges)}, and all domains with name servers below ${suffix} depend on it`
  const others = changes.filter(change => !ofPair.includes(change)).map(glueAdvice)
  const isUnreachable = !edges.some(edge => edge.addresses.some(one => addresses.includes(one)))
  return {
    addresses: [...new Set(addresses)],
    problems: [
      ...(ofPair.length > 0 ? [`${what}: ${ofPair.map(glueAdvice).join('; ')}`] : []),
      ...(isUnreachable ? others : []),
      ...(isStale ? ofRegistry : []),
    ],
    notes: [...(isUnreachable ? [] : others), ...(isStale ? [] : ofRegistry)],
    isShared: ofPair.length > 0,
  }
}

/** Says so if resolvers cannot find `servers`, because another of the `own` domains has no usable glue for them. */
export async function cutOffSuffix(
  session: DomainSession,
  own: readonly OwnDomain[],
  servers: readonly NameServer[],
): Promise<string | undefined> {
  const chain = await session.chain()
  const { suffix } = chain.addresses
  const above = own.map(({ claim }) => claim).filter(({ name }) => suffix.endsWith(`.${name}`))
  const [top] = above.sort((a, b) => a.name.length - b.name.length)
  if (top === undefined || top.name === session.domain) return undefined
  if (!servers.some(({ host }) => isServerOfSuffix(host, suffix))) return undefined
  const { isDelegated, otherServers, ownHosts } = await askParent(session.zone.answering, {
    domain: top.name,
    owner: top.owner,
  })
  if (!isDelegated || otherServers.length > 0) return undefined
  const glue = ownHosts.flatMap(({ addresses }) => addresses)
  if ((await listEdges(chain)).some(({ addresses }) => addresses.some(one => glue.includes(one))))
    return undefined
  return (
    `resolvers cannot find the name servers, because the glue of ${top.name} points to no edge: ` +
    `\`inxt domain check ${top.name}\` prints the addresses`
  )
}
