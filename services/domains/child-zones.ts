// What a parent zone says of the zones directly below it that the same edges serve.

import { isFault } from '../../base/fault.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { otherServers, validates } from '../../resolver/changes/delegations.ts'
import { wantedDs } from '../../resolver/changes/key-records.ts'
import { dataOfEntry, relativeName } from '../../resolver/changes/record-sets.ts'
import type { Child } from '../../resolver/changes/surroundings.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import { presignedView } from '../../resolver/changes/zone-view.ts'
import type { Delegation } from '../../resolver/delegation/evaluate-claims.ts'
import { dsSet, setAt } from '../../resolver/dnssec/child-delegations.ts'
import { types } from '../../resolver/wire/codes.ts'
import { type Name, parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import type { Zone } from '../../resolver/zone/zone.ts'

/** A served zone of the same team or owner, one that its token has confirmed, or the suffix of the network. */
export interface ChildZone {
  /** In lower case, without a dot at the end. */
  readonly domain: string
  /** The addresses of name servers within the parent become glue. */
  readonly hosts: Delegation['hosts']
  readonly ttlS: number
  /** If the edges build the zone from its log, the DS records follow from that. */
  readonly log?: ChangeLog | undefined
  /** Any other zone, such as a zone file or the suffix. The DS records follow its CDS or DNSKEY records. */
  readonly zone?: Zone | undefined
}

interface Keys extends Pick<Child, 'ds' | 'keys'> {
  /** Whether it also publishes the keys of another provider (RFC 8901). */
  readonly isShared?: boolean
}

const unsigned: Keys = { ds: [], keys: [] }
/** The parent's own DS records stay, so that a zone file that is not loaded yet does not lose its protection. */
const unknown: Keys = { ds: [], keys: undefined }

export function childOfParent(parent: ChangeLog, child: ChildZone, nowS: number): Child {
  const apex = parseName(child.domain)
  const { hosts, ttlS } = child
  try {
    const { ds, keys, isShared = false } = keysOf(apex, child, nowS)
    const name = relativeName(apex, parent.apex)
    const own = parent.entriesOf(name, 'DS').map(entry => dataOfEntry('DS', entry))
    // The parent's own DS records then validate the answers of the other provider, and the new ones those of the edges.
    const isSafeForBoth = own.length > 0 && (isShared || validates({ apex, keys }, own))
    const isWithheld = !isSafeForBoth && mayBeElsewhere(parent, name, child, nowS)
    return { apex, hosts, ttlS, keys, ds: isWithheld ? [] : ds }
  } catch (error) {
    // The child's owner writes its keys, and must not be able to break the parent with them.
    if (!isFault(error)) throw error
    return { apex, hosts, ttlS, ...unsigned }
  }
}

/** Whether resolvers may still ask another provider for the child, because of NS records that the parent has or had. */
function mayBeElsewhere(parent: ChangeLog, name: string, { hosts }: ChildZone, nowS: number): boolean {
  if (otherServers(parent.entriesOf(name, 'NS'), hosts).length > 0) return true
  const { writes = [] } = parent.loggedSet({ name, type: 'NS' }) ?? {}
  return writes.some(({ change, write }) =>
    otherServers(write.before ?? [], hosts).some(({ ttlS }) => nowS < change.at / 1000 + ttlS),
  )
}

function keysOf(apex: Name, { log, zone }: ChildZone, nowS: number): Keys {
  if (!log?.hasZone) {
    if (zone === undefined) return log?.settings.published ? unknown : unsigned
    return zone.isUnavailable ? unknown : keysOfZone(zone)
  }
  if (isPresigned(log)) return keysOfZone(presignedView(log))
  const { signing } = log.settings
  if (!signing) return unsigned
  const isDue = nowS >= (signing.forParent?.fromS ?? 0)
  const ds = isDue ? wantedDs(apex, signing).map(data => ({ ttlS: signing.ttlS, data })) : []
  // Invalid data must throw here, and not while the parent is built.
  for (const entry of ds) dataOfEntry('DS', entry)
  for (const data of signing.keys) dataOfEntry('DNSKEY', { ttlS: 0, data })
  return { ds, keys: signing.keys, isShared: signing.otherKeys.length > 0 }
}

function keysOfZone(zone: Zone): Keys {
  const node = zone.node(zone.apex, zone.apex)
  const keys = setAt(node, types.DNSKEY)
  if (!keys?.signatures.length) return unsigned
  const ds = dsSet(zone.apex, node)
  return {
    ds: ds?.data.map(data => ({ ttlS: ds.ttlS, data: dataText(data, types.DS) })) ?? [],
    keys: keys.data.map(data => dataText(data, types.DNSKEY)),
  }
}
