// Updates of the addresses that a host has from a site or an ALIAS.
//
// A tool's file may have a copy of these addresses from an earlier transfer. Storing it would cut the host off from its
// site or target without anybody noticing, so such an update is refused.

import type { Entry } from '../changes/change.ts'
import type { Draft } from '../changes/draft.ts'
import type { GeneratedSet } from '../changes/generated-set.ts'
import { dropOverrides, hostTypes, isRemoved } from '../changes/overrides.ts'
import { entriesOfSet, fitsOverrides, setOverrides, type Update } from './update-generated.ts'
import { isChanged, refusal, storeOperations, storeWanted, type WantedSet, without } from './wanted-zone.ts'

const addressTypes = ['A', 'AAAA']
const sourceTypes = ['SITE', 'ALIAS']

export const isAddress = ({ type }: Pick<WantedSet, 'type'>): boolean => addressTypes.includes(type)

/** Returns whether the host has lost its site. `generated` are its A and AAAA sets. */
export function updateSiteHost(update: Update, name: string, generated: readonly GeneratedSet[]): boolean {
  const { draft, zone, sender } = update
  const pairs = generated.map(set => ({ generated: set, set: zone.set(name, set.type) }))
  const sets = pairs.map(({ set }) => set)
  if (!sets.some(isChanged)) return false
  const hasAddress = sets.some(({ wanted }) => wanted.length > 0)
  if (hasAddress && pairs.every(({ generated, set }) => fitsOverrides(generated, set))) {
    for (const { generated, set } of pairs) if (isChanged(set)) setOverrides(draft, generated, set)
    return false
  }
  if (hasAddress) requireReplacement(update, name, sets)
  removeSource(draft, name)
  for (const set of sets) {
    if (sender.hasReadZone) storeWanted(draft, set)
    else storeOperations(draft, set)
  }
  return true
}

function requireReplacement({ draft, sender }: Update, name: string, sets: readonly WantedSet[]): void {
  const isImplied = !hasSource(draft, name)
  const addsOwn = sets.some(({ type, shown, wanted }) => without(type, wanted, shown).length > 0)
  // Any address of its own displaces an implied site.
  if (isImplied && addsOwn && !sender.hasReadZone) return
  const deletes = ({ type, shown, wanted }: WantedSet): boolean =>
    without(type, shown, wanted).length > 0 || isRemoved(draft, name, type)
  const ofEdge = sets
    .filter(set => sender.hasReadZone || isChanged(set) || !sets.some(deletes))
    .flatMap(({ wanted, shown }) =>
      wanted.filter(({ data }) => shown.some(entry => entry.data === data) || sender.isOfEdge(data)),
    )
  if (ofEdge.length === 0) return
  throw refusal(
    `${name} shows a site, and would keep the address ${ofEdge[0]!.data} of an edge without following the edges: ` +
      'copy its present addresses, or replace all of them with your own',
  )
}

/** `generated` has the addresses of the targets and the host's own. */
export function updateAliasHost(update: Update, name: string, generated: readonly GeneratedSet[]): void {
  const { draft, zone, sender } = update
  const ofTargets = (set: GeneratedSet): Entry[] =>
    without(set.type, entriesOfSet(set), draft.log.entriesOf(name, set.type))
  const aliases = draft.entriesOf(name, 'ALIAS')
  const dropped: GeneratedSet[] = []
  for (const one of generated) {
    const set = zone.set(name, one.type)
    const followed = ofTargets(one)
    const isFollowed = without(set.type, followed, set.wanted).length === 0
    const isCopy = ({ data }: Entry): boolean =>
      followed.some(entry => entry.data === data) ||
      aliases.some(alias => sender.wasOfTarget(alias.data, data))
    const own = without(set.type, set.wanted, [
      ...draft.entriesOf(name, set.type),
      ...(isFollowed ? followed : []),
    ])
    const copy = isChanged(set) && (sender.hasReadZone || !isFollowed) ? own.find(isCopy) : undefined
    if (copy !== undefined)
      throw refusal(
        `${name} has an ALIAS, and would keep the address ${copy.data} without following its target: ` +
          'copy its present addresses, or replace all of them with your own',
      )
    storeOperations(draft, set, followed)
    if (!isChanged(set)) continue
    if (!isFollowed) dropped.push(one)
    else if (followed.length > 0 && (sender.hasReadZone || own.length === 0)) setOverrides(draft, one, set)
  }
  if (dropped.length === 0) return
  const other = generated.find(set => !dropped.includes(set) && ofTargets(set).length > 0)
  if (other === undefined) removeSource(draft, name)
  else limitAliases(draft, name, other.type === 'A' ? 4 : 6)
}

function limitAliases(draft: Draft, name: string, family: 4 | 6): void {
  const entries = draft
    .entriesOf(name, 'ALIAS')
    .filter(alias => (alias.family ?? family) === family)
    .map((alias): Entry => ({ ...alias, family }))
  draft.replace({ name, type: 'ALIAS', entries })
}

/** Whether a host has a SITE or ALIAS record, which is the source of its addresses. */
export function hasSource(draft: Draft, name: string): boolean {
  return sourceTypes.some(type => draft.entriesOf(name, type).length > 0)
}

export function removeSource(draft: Draft, name: string): void {
  for (const type of sourceTypes) draft.replace({ name, type, entries: [] })
  dropOverrides(draft, name, ({ kind, type }) => kind !== 'implied' && hostTypes.includes(type))
}
