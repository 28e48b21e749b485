// Updates of generated sets that the owner's records can replace: HTTPS, DNSLink, NS, DS, and the addresses of name
// servers. A set that the update leaves as edges generate it stays generated, so it goes on following its source.

import type { Entry } from '../changes/change.ts'
import { validates } from '../changes/delegations.ts'
import type { Draft } from '../changes/draft.ts'
import type { GeneratedSet } from '../changes/generated-set.ts'
import { addOverride, dropOverrides, isRemoved, type Override } from '../changes/overrides.ts'
import { dataOfEntry } from '../changes/record-sets.ts'
import { dataText } from '../wire/presentation.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import {
  hasSameData,
  isChanged,
  refusal,
  storeOperations,
  storeWanted,
  type WantedSet,
  type WantedZone,
  without,
} from './wanted-zone.ts'

export interface Sender {
  /**
   * Whether it has transferred the zone, as tools do that keep a zone equal to a file. Such a sender wants every record
   * that it does not delete. Others do not know the generated ones.
   */
  readonly hasReadZone: boolean
  mayChange(name: string, type: string): boolean
  /** Whether its key may add the override, and all edges would obey it. */
  mayOverride(name: string, override: Override): boolean
  /** Whether an edge has or had this address. */
  isOfEdge(address: string): boolean
  /** Whether the target of an ALIAS has or had this address. */
  wasOfTarget(target: string, address: string): boolean
}

export interface Update {
  readonly draft: Draft
  readonly zone: WantedZone
  readonly sender: Sender
}

export function entriesOfSet({ records }: GeneratedSet): Entry[] {
  const ttlS = Math.min(...records.map(record => record.ttlS))
  return records.map(({ data, type }) => ({ ttlS, data: dataText(data, type) }))
}

/** Whether overrides can make the generated set look as wanted. */
export function fitsOverrides(generated: GeneratedSet, { type, wanted }: WantedSet): boolean {
  return wanted.length === 0 || hasSameData(type, wanted, entriesOfSet(generated))
}

export function setOverrides(draft: Draft, generated: GeneratedSet, { type, wanted }: WantedSet): void {
  const { host } = generated
  const [usual] = entriesOfSet(generated)
  dropOverrides(draft, host, override => override.kind !== 'implied' && override.type === type)
  if (usual === undefined) return
  if (wanted.length === 0) addOverride(draft, host, { kind: 'removed', type })
  else if (wanted[0]!.ttlS !== usual.ttlS) addOverride(draft, host, { kind: 'ttl', type }, wanted[0]!.ttlS)
}

/** Uses overrides in place of the stored records. */
function follow({ draft, sender }: Update, generated: GeneratedSet, set: WantedSet): void {
  const { name, type } = set
  draft.replace({ name, type, entries: [] })
  // A key that may delete only these records, such as that of an ACME client, uncovers the generated ones.
  if (generated.isDisplaced && !sender.mayOverride(generated.host, { kind: 'removed', type })) return
  setOverrides(draft, generated, set)
}

/** For the HTTPS record of a site, and for the TXT records beside it. */
export function updateSiteSet(update: Update, generated: GeneratedSet, set: WantedSet): void {
  const { draft, sender } = update
  if (!isChanged(set)) return
  const isLink = ({ data }: Entry): boolean => data.startsWith('"dnslink=')
  const keepsWholeZone =
    sender.hasReadZone && sender.mayOverride(generated.host, { kind: 'removed', type: set.type })
  if (generated.source === 'challenge' && !keepsWholeZone)
    storeOperations(draft, set, entriesOfSet(generated))
  else if (fitsOverrides(generated, set)) follow(update, generated, set)
  else if (!sender.hasReadZone) storeOperations(draft, set)
  else if (generated.source !== 'link' || generated.isDisplaced || !set.wanted.some(isLink))
    storeWanted(draft, set)
  else
    throw refusal(
      `${set.name} follows the content of a site, and the update would fix it at one version: ` +
        'leave the record out, or set your own with `inxt domain dns set`',
    )
}

/** The addresses of a name server are either all generated or all stored. */
export function updateServer(update: Update, name: string, generated: readonly GeneratedSet[]): void {
  const pairs = generated.map(one => ({ generated: one, set: update.zone.set(name, one.type) }))
  if (!pairs.some(({ set }) => isChanged(set))) return
  const fits = pairs.every(({ generated, set }) => fitsOverrides(generated, set))
  for (const { generated, set } of pairs) {
    if (fits) follow(update, generated, set)
    else storeWanted(update.draft, set)
  }
}

/** A zone keeps its NS set if an update would leave none (RFC 2136 §3.4.2). */
export function updateApexServers(update: Update, generated: GeneratedSet, set: WantedSet): void {
  const { draft } = update
  if (!isChanged(set) || set.wanted.length === 0) return
  const isGenerated = fitsOverrides(generated, set)
  draft.replaceNameServers(isGenerated ? [] : set.wanted)
  if (isGenerated) setOverrides(draft, generated, set)
}

export function updateChild({ draft, zone }: Update, name: string, generated: readonly GeneratedSet[]): void {
  const [servers, signers] = ['NS', 'DS'].map(type => generated.find(set => set.type === type)!)
  const ns = zone.set(name, 'NS')
  const ds = zone.set(name, 'DS')
  if (!isChanged(ns) && !isChanged(ds)) {
    // The update may delete the records of an earlier provider, which the generated ones hide.
    storeOperations(draft, ns, entriesOfSet(servers!))
    storeOperations(draft, ds, entriesOfSet(signers!))
    return
  }
  if (isChanged(ns)) {
    const fits = fitsOverrides(servers!, ns)
    draft.replace({ name, type: 'NS', entries: fits ? [] : ns.wanted })
    setOverrides(draft, servers!, fits ? ns : { ...ns, wanted: [] })
  }
  const isOwnDelegation = isRemoved(draft, name, 'NS')
  const child = zone.before.delegations.childAt(absoluteName(name, draft.apex))!
  const wanted = ds.wanted.map(entry => dataOfEntry('DS', entry))
  if (!isOwnDelegation && wanted.length > 0 && !validates(child, wanted))
    throw refusal(`no DS record of ${name} would match a key with which the edges sign it`)
  const followed = entriesOfSet(signers!)
  const isFollowed = without('DS', followed, ds.wanted).length === 0
  const entries = isFollowed && !isOwnDelegation ? without('DS', ds.wanted, followed) : ds.wanted
  draft.replace({ name, type: 'DS', entries })
  setOverrides(draft, signers!, isFollowed ? ds : { ...ds, wanted: [] })
}
