// Finds the DNSSEC keys that a team keeps in the log of a domain (docs/design/dns.md).

import { inOrder, type KeptKeys, type Signing } from './change.ts'
import type { ChangeLog } from './change-log.ts'
import { isPresigned } from './zone-records.ts'

/** Includes keys that are not in use: those of an unsigned zone, and those that wait to replace lost ones. */
export function keptKeysOf({ setters }: ChangeLog): KeptKeys | undefined {
  const setter = setters.toSorted(inOrder).findLast(({ signing }) => signing !== undefined)
  return setter?.signing?.team ?? setter?.unusedKeys
}

export function isKeptByTeam({ keys, team }: Signing): boolean {
  return team?.secrets.some(({ id }) => keys.includes(id)) ?? false
}

/** Whether the edges sign the zone, while its key-signing key is in somebody's folder. */
export function needsKeyFolder(log: ChangeLog): boolean {
  const { signing } = log.settings
  return signing ? log.hasZone && !isPresigned(log) && !isKeptByTeam(signing) : false
}
