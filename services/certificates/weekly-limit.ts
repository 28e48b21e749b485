// Refuses a change that would use up a week's certificates of its domain, and then fail all the same.

import { Fault } from '../../base/fault.ts'
import { wildcardFor } from '../../base/text/wildcard-names.ts'
import { usualAuthority, weeklyCertificatesMax } from '../../config/certificate-settings.ts'

interface Orders {
  /** The setting `certificates.authority`. The limits of other authorities are unknown. */
  readonly authority: string
  readonly hosts: readonly string[]
  /** Hosts and wildcards that have their certificate. */
  readonly held: readonly string[]
  readonly isServed: (wildcard: string) => boolean
}

/** Fault certificate/refused. */
export function requireWeeklyLimit({ authority, hosts, held, isServed }: Orders): void {
  if (authority !== usualAuthority) return
  const switched = new Set(hosts)
  const names = hosts.map(host => {
    const wildcard = wildcardFor(host)
    return switched.has(wildcard) || isServed(wildcard) ? wildcard : host
  })
  const { size } = new Set(names).difference(new Set(held))
  if (size <= weeklyCertificatesMax) return
  const limit = `Let's Encrypt issues ${weeklyCertificatesMax} a week for a domain`
  throw new Fault('certificate/refused', `the change needs ${size} new certificates, and ${limit}`, {
    meaning: 'No certificate was ordered, and the records were not changed.',
    hint:
      'Give * a SITE record, whose certificate covers all hosts beside it. ' +
      `Or move at most ${weeklyCertificatesMax} hosts now, and the others a week later.`,
  })
}
