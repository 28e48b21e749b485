// The edits of `inxt domain dns`, on a draft of a change.

import { Fault } from '../../base/fault.ts'
import type { Change, Entry } from '../../resolver/changes/change.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import {
  addressKinds,
  entriesBeyond,
  isSameData,
  type RecordSet,
  withDifference,
} from '../../resolver/changes/record-sets.ts'
import { hostOf } from './guard-domain.ts'

/** Replaces a set. Records that would decide the addresses of the same host in another way are removed. */
export function setRecords(draft: Draft, set: RecordSet): void {
  const { name, type } = set
  const isPlain = (other: string): boolean => other === 'A' || other === 'AAAA'
  const rivals = addressKinds.includes(type)
    ? addressKinds.filter(other => !(isPlain(type) && isPlain(other)))
    : []
  for (const other of rivals) if (other !== type) draft.replace({ name, type: other, entries: [] })
  draft.replace(set)
}

/** Removes one record, or all of a type. Fault input/invalid if there is none. */
export function removeRecords(draft: Draft, name: string, type: string, data: string | undefined): void {
  const { domain } = draft.log.id
  const isMeant = (entry: Entry): boolean => data === undefined || isSameData(type, entry.data, data)
  if (!draft.entriesOf(name, type).some(isMeant)) {
    throw new Fault(
      'input/invalid',
      `${hostOf(name, domain)} has no ${type} record${data ? ` ${data}` : ''}`,
      {
        hint: `Somebody may have changed it. \`inxt domain dns list ${domain}\` shows the records.`,
      },
    )
  }
  if (data === undefined) draft.replace({ name, type, entries: [] })
  else draft.remove(name, type, data)
}

/** Reverts a change's effect on records. Fault dns/conflict if a later change has replaced its result. */
export function undoChange(draft: Draft, change: Change): void {
  for (const { name, type, before, after, isWhole } of change.writes) {
    if (before === undefined || (type === 'SOA' && before.length === 0)) continue
    const now = draft.entriesOf(name, type)
    const isReplaced = entriesBeyond(after, before).some(
      ({ data }) => !now.some(entry => entry.data === data),
    )
    if ((isWhole || isReplaced) && entriesBeyond(now, after).length > 0) {
      const host = hostOf(name, draft.log.id.domain)
      throw new Fault('dns/conflict', `${host} ${type} has changed since ${change.id.slice(0, 8)}`, {
        hint: 'Undo the later change first, or set the records that you want.',
      })
    }
    draft.edit({ name, type, entries: withDifference(now, { before: after, after: before }) })
  }
  draft.extras.undoes = change.id
}
