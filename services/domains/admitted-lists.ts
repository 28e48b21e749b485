// Compares the edges that owners admit with the registry and with gossip (services/domains/api/admitted-edges.ts).

import { isPeerKey } from '../../base/edge-list.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { admittedList } from '../../resolver/changes/change.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { types } from '../../resolver/wire/codes.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { type EdgeRecord, edgeRecordsOf } from '../../resolver/zone/edge-records.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import type { BaseHost, Peers } from '../host.ts'
import type { TrustedPolicies } from '../selection/trusted-policies.ts'
import { type AdmittedList, admittedEdgeApi, listsMax } from './api/admitted-edges.ts'
import { logKey } from './change-logs.ts'
import type { Domains } from './domains.ts'

type Edges = Pick<Peers, 'registered' | 'members'>

export function admittedListsRoute(
  host: BaseHost,
  domains: Domains,
  published: { zoneOf(label: string): Zone | undefined },
  trusted?: Pick<TrustedPolicies, 'keysOf' | 'hasList'>,
): Routes {
  return serve(admittedEdgeApi.lists, ({ query: { name } }) => {
    if (host.isPrivateNetwork) return { lists: [] }
    const labelOf = host.registry.labelOf.bind(host.registry)
    const claims = domains
      .confirmed()
      .flatMap(({ claim }) => (claim.name === name || labelOf(claim.site) === name ? claim : []))
      .slice(0, listsMax)
    const files = new Set([published.zoneOf(name)])
    const logs: ChangeLog[] = []
    for (const { name: domain, owner, site } of claims) {
      const log = domains.logs.find({ domain, owner })
      if (log?.hasZone) logs.push(log)
      const file = published.zoneOf(log?.settings.published ? logKey(log.id) : (labelOf(site) ?? ''))
      if (!log?.hasZone && file && nameText(file.apex) === `${domain}.`) files.add(file)
    }
    const ofFiles = [...files].flatMap(zone => (zone && listOfFile(zone, host.peers)) ?? [])
    const sites = new Set([name, ...claims.flatMap(({ site }) => labelOf(site) ?? [])])
    const ofSites = [...sites].flatMap((zone): AdmittedList[] => {
      const keys = host.sites.ownerOf(zone) && trusted?.keysOf(zone)
      if (!keys) return []
      const records = Array.from(keys, key => ({ key }))
      const site = trusted!.hasList(zone) ? 'signed' : 'inherited'
      return [{ zone, site, isFile: false, ...stateOf(records, host.peers, false) }]
    })
    const lists = [...logs.flatMap(log => listOfLog(log, host.peers) ?? []), ...ofFiles, ...ofSites]
    return { lists }
  })
}

function listOfLog({ id, settings }: ChangeLog, edges: Edges): AdmittedList | undefined {
  const items = admittedList(settings)
  if (items === undefined) return undefined
  const records = items.map(item => (isPeerKey(item) ? { key: item } : { address: item }))
  return { zone: id.domain, isFile: false, ...stateOf(records, edges, false) }
}

function listOfFile(zone: Zone, edges: Edges): AdmittedList | undefined {
  const set = zone.node(zone.apex, zone.apex)?.rrset(types.A)
  const signed = (set && 'admitted' in set && set.admitted) || []
  const keyed = edgeRecordsOf(zone)
  const records = keyed.length > 0 ? keyed : [...signed].map(address => ({ address }))
  if (records.length === 0) return undefined
  return {
    zone: nameText(zone.apex).slice(0, -1),
    isFile: true,
    ...stateOf(records, edges, true),
  }
}

function stateOf(records: readonly EdgeRecord[], edges: Edges, isFixed: boolean) {
  const indexOf = (some: ReturnType<Edges['members']>) =>
    new Map(some.flatMap(edge => [edge.peerKey, edge.address].map(item => [item, edge] as const)))
  const [registered, alive] = [indexOf(edges.registered()), indexOf(edges.members())]
  const gone = records.flatMap(({ key, address, listed }): AdmittedList['gone'] => {
    const item = key ?? address ?? ''
    const entry = registered.get(item)
    // The owner may have written the record, and clients refuse other text.
    const edge = ((isFixed ? (address ?? listed) : entry?.address) ?? item)
      .replace(/[^0-9a-fx.]/g, '')
      .slice(0, 66)
    if (entry === undefined) return [{ edge, why: 'left' }]
    if (!alive.has(item)) return [{ edge, why: 'down' }]
    return isFixed && entry.address !== address ? [{ edge, why: 'moved' }] : []
  })
  return { count: records.length, gone, hasAddresses: records.some(({ key }) => key === undefined) }
}
