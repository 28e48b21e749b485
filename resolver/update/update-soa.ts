// Updates of the SOA record. The served record differs from the stored one:
// its serial also counts changes and hours, and its primary is a live edge.

import type { Entry } from '../changes/change.ts'
import type { Draft } from '../changes/draft.ts'
import { addOverride } from '../changes/overrides.ts'
import { dataOfEntry } from '../changes/record-sets.ts'
import { types } from '../wire/codes.ts'
import { dataText } from '../wire/presentation.ts'
import { isLaterSerial } from '../zone/serial.ts'
import type { WantedSet } from './wanted-zone.ts'

function soaOf(entry: Entry) {
  const data = dataOfEntry('SOA', entry)
  if (data.kind !== 'authority') throw new TypeError('an SOA record has no serial')
  return data
}

const plus = (serial: number, step: number): number => (serial + step) >>> 0

/** An edge may compact the log just before an update. That raises the serial, though the sender has missed nothing. */
export function soaBeforeCompaction(draft: Draft, shown: Entry): Entry | undefined {
  if (draft.log.changes.at(-1)?.compaction === undefined) return undefined
  const soa = soaOf(shown)
  return { ...shown, data: dataText({ ...soa, serial: plus(soa.serial, -1) }, types.SOA) }
}

/**
 * Makes the zone show the SOA record that the update adds. Call it last. A deletion, and a record whose serial is not
 * later, are ignored (RFC 2136 §3.4.2).
 */
export function updateSoa(draft: Draft, { shown: [shown], operations }: WantedSet): void {
  const entry = operations.findLast(operation => operation.kind === 'add')?.entry
  if (entry === undefined) return
  const [storedEntry] = draft.entriesOf('@', 'SOA')
  if (shown === undefined || storedEntry === undefined) {
    draft.replace({ name: '@', type: 'SOA', entries: [entry] })
    return
  }
  const sent = soaOf(entry)
  const served = soaOf(shown)
  const stored = soaOf(storedEntry)
  if (!isLaterSerial(sent.serial, soaOf(soaBeforeCompaction(draft, shown) ?? shown).serial)) return
  const setsPrimary = sent.primary !== served.primary
  if (setsPrimary) addOverride(draft, '@', { kind: 'removed', type: 'SOA' })
  const store = (step: number): void => {
    const soa = {
      ...sent,
      primary: setsPrimary ? sent.primary : stored.primary,
      serial: plus(stored.serial, step),
    }
    draft.replace({ name: '@', type: 'SOA', entries: [{ ttlS: entry.ttlS, data: dataText(soa, types.SOA) }] })
  }
  // The change itself adds one to the serial. An update that only does that needs something to write.
  store(Math.max(0, plus(sent.serial, -served.serial) - 1))
  if (draft.writes().length === 0) store(1)
}
