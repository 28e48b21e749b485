// The SITE records that a claim implies: the domain and its `www` show the claim's site, unless the owner's records say
// otherwise or the owner has removed them. A claim without a site implies nothing.
//
// Edges without the feature `removable-implied-records` store a removal, but go on answering with the site.

import { nameBytesMax } from '../wire/name.ts'
import type { Entry } from './change.ts'
import type { ChangeLog } from './change-log.ts'
import type { Draft } from './draft.ts'
import { addOverride, findOverride, type Override, overrideOf, overrideType } from './overrides.ts'
import { addressKinds, type RecordSet } from './record-sets.ts'

type Records = Pick<ChangeLog, 'entriesOf' | 'settings' | 'apex'>

export const impliedNames: readonly string[] = ['@', 'www']

export const impliedRemoval: Override = { kind: 'implied', type: 'A' }
/** For listings only, because edges choose the TTL of a site's addresses. */
const listedTtlS = 300

export function hasAddresses(zone: Pick<Records, 'entriesOf'>, name: string): boolean {
  return addressKinds.some(type => zone.entriesOf(name, type).length > 0)
}

export function isImpliedRecordRemoved(zone: Pick<Records, 'entriesOf'>, name: string): boolean {
  return findOverride(zone, name, impliedRemoval) !== undefined
}

/** Whether `name` shows the site of the claim, provided that the claim has one. */
export function showsClaimedSite(zone: Records, name: string): boolean {
  if (!impliedNames.includes(name) || zone.settings.primary) return false
  if (hasAddresses(zone, name) || isImpliedRecordRemoved(zone, name)) return false
  if (name === '@') return true
  const isTaken = zone.entriesOf('www', 'NS').length + zone.entriesOf('@', 'DNAME').length > 0
  return !isTaken && !hasAddresses(zone, '*') && zone.apex.length + 4 <= nameBytesMax
}

/** `zone` is a log or a draft. `site` is the label of the claim's site, or undefined if it has none. */
export function impliedRecords(zone: Records, site: string | undefined): RecordSet[] {
  if (site === undefined) return []
  return impliedNames
    .filter(name => showsClaimedSite(zone, name))
    .map(name => ({ name, type: 'SITE', entries: [{ ttlS: listedTtlS, data: site }] }))
}

/** Returns false if `name` has no implied record. The removal outlasts later records and imports. */
export function removeImpliedRecord(draft: Draft, name: string): boolean {
  if (!showsClaimedSite(draft, name)) return false
  addOverride(draft, name, impliedRemoval)
  return true
}

/** From now on, these hosts show a site only through a SITE record, also if they have addresses today. */
export function removeImpliedRecords(draft: Draft, names = impliedNames): void {
  for (const name of names)
    if (name === '@' || draft.apex.length + 4 <= nameBytesMax) addOverride(draft, name, impliedRemoval)
}

export function namesWithoutImplied(zone: Pick<Records, 'entriesOf'>): string[] {
  return impliedNames.filter(name => isImpliedRecordRemoved(zone, name))
}

/**
 * Returns the names whose removal a transfer has dropped, because a primary may need their NSEC sets. Apart from a
 * transfer, only an undo drops one.
 */
export function removalsBeforeTransfer({ changes }: ChangeLog): string[] {
  const hasRemoval = (entries: readonly Entry[] = []): boolean =>
    entries.some(entry => overrideOf(entry)?.kind === 'implied')
  return impliedNames.filter(name => {
    const last = changes.findLast(({ writes }) =>
      writes.some(
        write =>
          write.name === name &&
          write.type === overrideType &&
          hasRemoval(write.before) &&
          !hasRemoval(write.after),
      ),
    )
    return last !== undefined && last.undoes === undefined
  })
}
