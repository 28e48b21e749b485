// Reads the notes that an owner has left with its copies at a host.

import type { Holdings, PartnerItem } from './api.ts'
import type { PartnerKey } from './partner-key.ts'
import type { Sent } from './partnerships.ts'

export interface Noted {
  readonly note: string
}

export const itemKey = ({ kind, name }: PartnerItem): string => `${kind} ${name}`

export function itemsIn(holdings: Holdings | undefined) {
  const { zones = [], sites = [] } = holdings ?? {}
  return [
    ...zones.map(({ name, held }) => ({ kind: 'zone' as const, name, held })),
    ...sites.map(({ name, held }) => ({ kind: 'site' as const, name, held })),
  ]
}

/** Returns undefined unless this team has written the note. */
export function openNote(key: PartnerKey, item: PartnerItem, { note }: Noted): Sent | undefined {
  const text = key.open(`note ${itemKey(item)}`, note)
  return text === undefined ? undefined : JSON.parse(text)
}
