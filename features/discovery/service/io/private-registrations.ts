// Registrations with an access list stay out of the P-Grid, which everybody can read, and out of the gossip, which is
// not encrypted. They are a kind in the table of signed statements.

import * as v from 'valibot'
import { withoutFault } from '../../../../base/fault.ts'
import { hasEnded } from '../../../../overlay/records/key-spaces.ts'
import { hasGoodSignature, type SignedRecord } from '../../../../overlay/records/record.ts'
import { createVerify } from '../../../../overlay/signature.ts'
import type { BaseHost } from '../../../../services/host.ts'
import { isPrivate, registrationPlace } from '../read-registration.ts'
import { parseRecordText, recordText } from '../record-text.ts'

/** The services that the edge answers with. */
export interface KnownServices {
  /** Applies a record that is valid and new. */
  restore(record: SignedRecord): void
  /** Returns the highest sequence of the registration, which may be that of a withdrawal. */
  sequenceOf(record: SignedRecord): number | undefined
}

export interface PrivateRegistrations {
  /** Takes each record that the edge has accepted, because a public one may end a private one. Fault store/full. */
  accepted(record: SignedRecord): void
  /** Whether this public record has ended a private one. */
  hasEnded(record: SignedRecord): boolean
  stored(): SignedRecord[]
  /** Resolves when they are on the disk. Faults: store/full, state/unwritten. */
  saved(): Promise<void>
  /** Fault net/unreachable while they are damaged. */
  requireIntact(): void
}

const verify = createVerify()

function read(text: string): { record: SignedRecord; site: string; key: string } | undefined {
  try {
    const record = parseRecordText(text)
    const place = registrationPlace(record)
    return place && { record, site: place.site, key: place.key }
  } catch (error) {
    return withoutFault(error)
  }
}

export async function openPrivateRegistrations(
  host: BaseHost,
  known: KnownServices,
): Promise<PrivateRegistrations> {
  const statements = await host.statements.open<string>({
    name: 'services',
    schema: v.string(),
    subjectOf: text => read(text)?.key ?? '',
    judge(label, text, before) {
      const { record, site } = read(text) ?? {}
      if (record === undefined || site !== label) return 'old'
      if (before !== undefined && (read(before)?.record.sequence ?? -1) >= record.sequence) return 'old'
      // `restore` does not check a record that has the sequence of a known one.
      if (!isPrivate(record) || !hasGoodSignature(record, verify)) return 'old'
      known.restore(record)
      return known.sequenceOf(record) === record.sequence ? 'new' : 'old'
    },
    isNeeded(_, text) {
      const record = read(text)?.record
      if (record === undefined || hasEnded(record, host.date())) return false
      return (known.sequenceOf(record) ?? 0) <= record.sequence
    },
  })
  const texts = (): string[] => statements.labels().flatMap(label => statements.of(label))
  const ending = new WeakSet<SignedRecord>()
  return {
    accepted(record) {
      const place = registrationPlace(record)
      if (place === undefined) return
      const text = recordText(record)
      if (isPrivate(record)) {
        if (statements.add(place.site, text) === 'new') void statements.spread(place.site, text)
      } else if (statements.get(place.site, place.key) !== undefined) {
        statements.delete(place.site, text)
        ending.add(record)
      }
    },
    hasEnded: record => ending.has(record),
    stored: () => texts().flatMap(text => read(text)?.record ?? []),
    saved: () => statements.saved(),
    requireIntact: () => statements.requireIntact(),
  }
}
