// The first step of the first change of a domain's records.

import { soaTimes } from '../zone/suffix-zone.ts'
import type { Draft } from './draft.ts'

/** A short time lets a new record, such as an ACME challenge, appear soon after somebody has asked for it. */
const negativeTtlS = 60
const nameCharsMax = 253

/** Tools and registries want a mail address, whose domain cannot have the `/` or `_` of some zones. */
function contactOf(domain: string): string {
  const labels = domain.split('.')
  const host = labels.slice(labels.findLastIndex(label => /[/_]/.test(label)) + 1)
  while (['hostmaster', ...host].join('.').length > nameCharsMax) host.shift()
  return `${['hostmaster', ...host].join('.')}.`
}

/** Adds an SOA record if the zone has none. Its serial continues from the previous provider's. */
export function beginZone(draft: Draft, serial = 0): void {
  if (draft.entriesOf('@', 'SOA').length > 0) return
  const { domain } = draft.log.id
  const { refreshS, retryS, expireS } = soaTimes
  const data = `${domain}. ${contactOf(domain)} ${serial} ${refreshS} ${retryS} ${expireS} ${negativeTtlS}`
  draft.replace({ name: '@', type: 'SOA', entries: [{ ttlS: 3600, data }] })
}
