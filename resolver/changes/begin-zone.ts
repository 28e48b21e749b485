// The first step of the first change of a domain's records.

import { soaTimes } from '../zone/suffix-zone.ts'
import type { Draft } from './draft.ts'

/** A short time lets a new record, such as an ACME challenge, appear soon after somebody has asked for it. */
const negativeTtlS = 60

/** Adds an SOA record if the zone has none. Its serial continues from the previous provider's. */
export function beginZone(draft: Draft, serial = 0): void {
  if (draft.entriesOf('@', 'SOA').length > 0) return
  const { domain } = draft.log.id
  const { refreshS, retryS, expireS } = soaTimes
  const data = `${domain}. hostmaster.${domain}. ${serial} ${refreshS} ${retryS} ${expireS} ${negativeTtlS}`
  draft.replace({ name: '@', type: 'SOA', entries: [{ ttlS: 3600, data }] })
}
