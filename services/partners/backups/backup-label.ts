// The owner authenticates the label of each backup, because age does not prove who has encrypted a file.

import type { BackupLabel } from '../api.ts'
import type { PartnerKey } from '../partner-key.ts'

/** Has the highest number that the owner has seen at a host. */
export const lastBackupItem = 'last backup'

type Facts = Omit<BackupLabel, 'mac'>

export const labelText = ({ number, createdAt, bytes, sha256 }: Facts): string =>
  `${number}-${createdAt}-${bytes}-${sha256}`

export const newestFirst = (a: BackupLabel, b: BackupLabel): number =>
  b.number - a.number || b.createdAt - a.createdAt

/** Whether a host has got a backup or a change after `date`. */
export function isNewerThan(
  { backups, state }: { readonly backups: readonly BackupLabel[]; readonly state: BackupLabel | undefined },
  date: number,
): boolean {
  return [backups[0], state].some(label => label !== undefined && label.createdAt > date)
}

export function labelFor(key: PartnerKey, facts: Facts, kind: 'backup' | 'state' = 'backup'): BackupLabel {
  return { ...facts, mac: key.mac(`${kind} ${labelText(facts)}`) }
}

export const genuineState = (key: PartnerKey, label: BackupLabel | undefined): BackupLabel | undefined =>
  label && labelFor(key, label, 'state').mac === label.mac ? label : undefined

/** Returns the labels of a host's answer that the owner of the key has written, the newest first. */
export async function genuineLabels(
  key: PartnerKey,
  answer: Promise<{ readonly backups: readonly BackupLabel[] }>,
): Promise<BackupLabel[]> {
  const { backups } = await answer
  return backups.filter(label => labelFor(key, label).mac === label.mac).sort(newestFirst)
}
