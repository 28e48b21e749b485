// The owner authenticates the label of each backup, because age does not prove who has encrypted a file.

import type { BackupLabel } from '../../../base/api/partners.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import type { PartnerKey } from '../partner-key.ts'

type Facts = Omit<BackupLabel, 'mac'>

export const labelText = ({ number, createdAt, bytes, sha256 }: Facts): string =>
  `${number}-${createdAt}-${bytes}-${sha256}`

export const newestFirst = (a: BackupLabel, b: BackupLabel): number =>
  b.number - a.number || b.createdAt - a.createdAt

export function labelFor(key: PartnerKey, facts: Facts): BackupLabel {
  return { ...facts, mac: key.mac(`backup ${labelText(facts)}`) }
}

/** Returns the labels that the owner of the key has written, the newest first. */
export function genuineLabels(key: PartnerKey, labels: readonly BackupLabel[]): BackupLabel[] {
  return labels.filter(label => labelFor(key, label).mac === label.mac).sort(newestFirst)
}

/** Rethrows the error of a request for the labels. */
export function explainListing(cause: unknown): never {
  if (!isFault(cause, 'edge/failed')) throw cause
  throw new Fault(cause.code, `the partner lists no backups: ${cause.message}`, {
    hint: 'Check that its edges run a release after 0.6.0.',
    cause,
  })
}
