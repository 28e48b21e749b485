// Edges answer for a subdomain from its own zone as soon as it exists. This file finds what that does to the records
// that the zone above it has there.

import { Fault } from '../../base/fault.ts'
import { isWithinDomain } from '../../base/text/within-domain.ts'
import { addressKinds, isMadeByEdges, type RecordSet } from '../../resolver/changes/record-sets.ts'
import { hostOf } from './guard-domain.ts'

export interface ZoneSets {
  readonly domain: string
  readonly sets: readonly RecordSet[]
}

const shownMax = 5

/** Leaves out what the edges make or keep for themselves. */
export const isOwnSet = (set: RecordSet): boolean => set.type !== 'SOA' && !isMadeByEdges(set)

export function delegates(parent: ZoneSets, child: string): boolean {
  return parent.sets.some(({ name, type }) => type === 'NS' && hostOf(name, parent.domain) === child)
}

/** Returns the hosts and types that `parent` answers with now, and that the zone `child` lacks. */
export function hiddenRecords(parent: ZoneSets, child: ZoneSets): string[] {
  if (delegates(parent, child.domain)) return []
  // The domain itself can replace a CNAME only by addresses or an ALIAS.
  const kindOf = (type: string): string => (addressKinds.includes(type) ? 'A' : type)
  const kept = new Set(child.sets.map(({ name, type }) => `${hostOf(name, child.domain)} ${kindOf(type)}`))
  // The parent still answers with the DS records (RFC 4035 §3.1.4.1).
  kept.add(`${child.domain} DS`)
  return parent.sets
    .filter(set => !isMadeByEdges(set))
    .flatMap(({ name, type }) => {
      const host = hostOf(name, parent.domain)
      return isWithinDomain(host, child.domain) && !kept.has(`${host} ${kindOf(type)}`)
        ? `${host} ${type}`
        : []
    })
}

export function hiddenText(parent: string, child: string, hidden: readonly string[]): string {
  const more = hidden.length > shownMax ? `, and ${hidden.length - shownMax} more` : ''
  const shown = hidden.toSorted(new Intl.Collator('en', { numeric: true }).compare).slice(0, shownMax)
  return `the zone ${child} hides these records of ${parent}: ${shown.join(', ')}${more}`
}

/** Returns the warnings about a new zone below `parent`. Fault input/invalid if answers would be lost. */
export function requireNothingHidden(parent: ZoneSets, child: ZoneSets): string[] {
  if (delegates(parent, child.domain) && child.sets.length === 0) {
    throw new Fault('input/invalid', `${parent.domain} delegates ${child.domain} to other name servers`, {
      meaning: 'The edges would answer from the empty zone at once. Nothing was changed.',
      hint: `Add it with its records: inxt domain add ${child.domain} FILE, or with --from ADDRESS.`,
    })
  }
  const hidden = hiddenRecords(parent, child)
  if (hidden.length > 0) {
    throw new Fault('input/invalid', hiddenText(parent.domain, child.domain, hidden), {
      meaning: 'The edges would stop answering with them. Nothing was changed.',
      hint: `Put them into the file for ${child.domain}, or remove them from ${parent.domain} first.`,
    })
  }
  const wildcard = `*${child.domain.slice(child.domain.indexOf('.'))}`
  const hosts = parent.sets.filter(set => !isMadeByEdges(set)).map(({ name }) => hostOf(name, parent.domain))
  const wasCovered = hosts.includes(wildcard) && !hosts.some(host => isWithinDomain(host, child.domain))
  return wasCovered ? [`${wildcard} no longer answers for ${child.domain} and the names below it`] : []
}
