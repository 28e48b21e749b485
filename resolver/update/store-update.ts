// Edits a draft so that transfers show the zone that an update wants. docs/design/dns.md#dynamic-updates has the
// rules.

import type { LogContent } from '../changes/change-log.ts'
import type { Draft } from '../changes/draft.ts'
import type { GeneratedSet } from '../changes/generated-set.ts'
import {
  impliedNames,
  impliedRemoval,
  removeImpliedRecord,
  showsClaimedSite,
} from '../changes/implied-records.ts'
import { isMadeByEdges } from '../changes/record-sets.ts'
import { linkLabel } from '../changes/site-records.ts'
import {
  type Update,
  updateApexServers,
  updateChild,
  updateServer,
  updateSiteSet,
} from './update-generated.ts'
import { isAddress, removeSource, updateAliasHost, updateSiteHost } from './update-hosts.ts'
import { updateSoa } from './update-soa.ts'
import { isChanged, refusal, storeOperations, storeWanted, type WantedSet } from './wanted-zone.ts'

/** Throws Fault `input/invalid` for an update that the zone cannot follow. */
export function storeUpdate(update: Update): void {
  const { draft, zone } = update
  const touched = zone.touched()
  const soa = touched.find(({ name, type }) => name === '@' && type === 'SOA')
  const byName = Map.groupBy(
    touched.filter(set => set !== soa),
    ({ name }) => name,
  )
  const pending = new Set<WantedSet>()
  const withoutSite = new Set<string>()
  for (const [name, sets] of byName) {
    const generated = zone.before.generatedAt(name)
    for (const set of sets) {
      const source = generated.find(({ type }) => type === set.type)?.source
      if (source === undefined) storeOrdinary(draft, set)
      else if (source === 'placeholder') {
        if (set.wanted.length === 0) removeSource(draft, name)
        storeOperations(draft, set)
      } else if (source !== 'site' || !isAddress(set)) pending.add(set)
    }
    const ofSite = generated.filter(set => set.source === 'site' && isAddress(set))
    if (ofSite.length === 0 || !updateSiteHost(update, name, ofSite)) continue
    withoutSite.add(name)
    if (update.sender.hasReadZone) for (const set of setsBesideSite(update, name)) pending.add(set)
  }
  // Both the edits so far and the pending ones can remove the last address of a host.
  keepImpliedAway(update, withoutSite)
  if (pending.size > 0) storePending(update, pending)
  keepImpliedAway(update, withoutSite)
  if (soa !== undefined) updateSoa(draft, soa)
}

function storeOrdinary(draft: Draft, set: WantedSet): void {
  const isOfChain = ['RRSIG', 'NSEC', 'NSEC3'].includes(set.type)
  if (!isMadeByEdges(set)) storeOperations(draft, set)
  else if (isOfChain || isChanged(set)) throw refusal(`the edges generate ${set.name} ${set.type} themselves`)
}

/** Returns the other sets of a site that the sender could keep as its own. */
function setsBesideSite({ zone, sender }: Update, name: string): WantedSet[] {
  const sets = [zone.set(name, 'HTTPS')]
  if (zone.before.hasLink(name)) sets.push(zone.set(name === '@' ? linkLabel : `${linkLabel}.${name}`, 'TXT'))
  return sets.filter(set => sender.mayChange(set.name, set.type))
}

/** A deletion must not uncover the site of the claim. */
function keepImpliedAway({ draft, zone, sender }: Update, withoutSite: ReadonlySet<string>): void {
  if (zone.before.around.site === undefined) return
  for (const name of impliedNames) {
    if (!showsClaimedSite(draft, name)) continue
    const isUncovered = !showsClaimedSite(draft.log, name) && sender.mayOverride(name, impliedRemoval)
    if (withoutSite.has(name) || isUncovered) removeImpliedRecord(draft, name)
  }
}

/** What edges generate for these sets may depend on the edits so far. */
function storePending(update: Update, pending: ReadonlySet<WantedSet>): void {
  const { draft, zone, sender } = update
  const edited = zone.before.preview(contentOf(draft))
  for (const [name, sets] of Map.groupBy(pending, set => set.name)) {
    const generated = edited.generatedAt(name)
    const from = (source: GeneratedSet['source']) => generated.filter(set => set.source === source)
    if (from('alias').length > 0) updateAliasHost(update, name, from('alias'))
    else if (from('server').length > 0) updateServer(update, name, from('server'))
    if (from('child').length > 0) updateChild(update, name, from('child'))
    for (const set of sets) {
      const own = generated.find(({ type }) => type === set.type)
      if (own === undefined && sender.hasReadZone) storeWanted(draft, set)
      else if (own === undefined) storeOperations(draft, set)
      else if (own.source === 'parent') updateApexServers(update, own, set)
      else if (['site', 'link', 'challenge'].includes(own.source)) updateSiteSet(update, own, set)
    }
  }
}

function contentOf(draft: Draft): LogContent {
  const { apex, settings, count } = draft.log
  let { names } = draft.log
  for (const { name, type, after } of draft.writes()) names = names.with({ name, type, entries: after })
  return { apex, settings, count, names, entriesOf: (name, type) => names.entriesOf(name, type) }
}
