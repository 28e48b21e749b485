// Describes what one edge of a host holds for an owner: to that owner, and to the host's own team.

import { sizeText } from '../../../base/bytes.ts'
import { pairHosts } from '../../../base/name-server-pair.ts'
import type { BaseHost } from '../../../services/host.ts'
import type { Holdings, Partner, PartnerCopy } from '../../../services/partners/api.ts'
import { partnerEdgesOf } from '../../../services/partners/partner-wire.ts'
import type { Hosted } from '../../../services/partners/partnerships.ts'
import type { HostedTraffic } from './hosted-traffic.ts'
import type { Mirror } from './mirror.ts'
import type { Mirrors } from './mirrors.ts'

export interface HostedSources {
  readonly host: Pick<BaseHost, 'clock' | 'peers' | 'settings'>
  readonly mirrors: Mirrors
  readonly traffic: HostedTraffic
}

export function holdingsOf({ host, mirrors, traffic }: HostedSources, hosted: Hosted): Holdings {
  const isEnded = hosted.endedBy !== undefined
  const copies = isEnded ? undefined : mirrors.get(hosted.id)?.copies
  return {
    isEnded,
    edges: partnerEdgesOf(host.peers.registered()),
    quota: hosted.quota,
    used: { diskBytes: copies?.bytes ?? 0, trafficBytes: traffic.bytesOf(hosted.id) },
    ...(copies?.describe() ?? { zones: [], sites: [] }),
  }
}

export function describeHosted(sources: HostedSources, hosted: Hosted): Partner {
  const { id, name, quota } = hosted
  const mirror = hosted.endedBy === undefined ? sources.mirrors.get(id) : undefined
  const isOverTraffic = mirror !== undefined && sources.traffic.isOverQuota(id)
  const copies = mirror === undefined ? [] : copiesOf(mirror, isOverTraffic)
  const problems: string[] = []
  if (mirror?.isOwnerForbidden) problems.push(`the edges of ${name} are not in origin.privateNetworks`)
  else if (mirror?.isOwnerDown)
    problems.push(`all servers of ${name} are down, and this team has taken over its domains`)
  else if (mirror?.isOwnerSilent) problems.push(`${name} sends no updates, although its servers answer`)
  for (const [domain, { packed }] of mirror?.isOwnerDown ? mirror.copies.zones : [])
    if ([...packed.hosts.values()].some(hosts => hosts.length === 0))
      problems.push(
        `the sites of ${domain} are offline, because ${name} has signed only the former address of this edge`,
      )
  if (isOverTraffic)
    problems.push(
      `${name} has used its monthly traffic of ${sizeText(quota.trafficBytes)}, so its sites are not served until ` +
        `the next month (UTC): \`inxt partner quota ${id} --traffic SIZE\` raises it`,
    )
  const isCurrent = problems.length === 0 && copies.every(({ state }) => state === 'current')
  return {
    id,
    name,
    role: 'host',
    state: stateOf(hosted, mirror, isCurrent),
    nameServer: pairHosts(sources.host.settings['edge.suffix'])[0]!,
    quota,
    used: holdingsOf(sources, hosted).used,
    expiresAt: hosted.ownerKey === undefined ? hosted.expiresAt : undefined,
    heardAt: mirror?.contact.heardAt,
    copies,
    registrar: [],
    problems,
  }
}

function stateOf(hosted: Hosted, mirror: Mirror | undefined, isCurrent: boolean): Partner['state'] {
  if (hosted.endedBy !== undefined) return 'ended'
  if (hosted.ownerKey === undefined) return 'invited'
  if (mirror?.isOwnerDown) return 'owner-down'
  if (mirror === undefined || mirror.isOwnerSilent) return 'unreachable'
  return isCurrent ? 'current' : 'behind'
}

function copiesOf(mirror: Mirror, isOverTraffic: boolean): PartnerCopy[] {
  const { zones, sites } = mirror.copies.describe()
  return [
    ...zones.map(({ name, held, refusal }) => ({
      kind: 'zone' as const,
      name,
      state: copyState(refusal, held !== undefined && (mirror.isOwnerDown || mirror.isCurrent(name))),
      copiedAt: held?.at,
      validUntilAt: held?.validUntilAt,
      reason: refusal,
    })),
    ...sites.map(({ name, held, refusal }) => ({
      kind: 'site' as const,
      name,
      state: isOverTraffic
        ? ('refused' as const)
        : copyState(refusal, held !== undefined && (mirror.isOwnerDown || mirror.hasLiveVersion(name))),
      copiedAt: held?.at,
      reason: refusal,
    })),
  ]
}

function copyState(refusal: string | undefined, isCurrent: boolean): PartnerCopy['state'] {
  if (refusal !== undefined) return 'refused'
  return isCurrent ? 'current' : 'behind'
}
