// Adds the TXT records of pending DNS-01 challenges (RFC 8555 §8.4) to a zone.

import { hash } from 'node:crypto'
import { types } from '../wire/codes.ts'
import { type Name, rootName } from '../wire/name.ts'
import type { RecordData } from '../wire/rdata.ts'
import type { Names } from './registered-names.ts'
import type { Rrset } from './rrset.ts'
import type { Zone, ZoneNode } from './zone.ts'

export const challengeLabel = '_acme-challenge'
/** The TXT record that a signed zone has for a wildcard host while no order is pending. */
export const challengePlaceholder: RecordData = { kind: 'text', strings: [Buffer.from('no challenge')] }
const prefix = String.fromCharCode(challengeLabel.length) + challengeLabel

/** Returns where an authority looks for the challenge of a host or wildcard. */
export function challengeName(host: string): string {
  return `${challengeLabel}.${host.replace(/^\*\./, '')}`
}

/** Returns the name below the suffix to which another DNS provider can point `challengeName(host)` by a CNAME. */
export function challengeAlias(host: string, suffix: string): string {
  return `${challengeLabel}.acme-${hash('sha256', challengeName(host)).slice(0, 32)}.ns.${suffix}`
}

/** Whether `challengeAlias` uses this label below `ns`. */
export const isAliasLabel = (label: string): boolean => /^acme-[0-9a-f]{32}$/.test(label)

/**
 * A signed zone is returned as it is, because its proofs would deny the records. The zone's own TXT records at such a
 * name are answered too, and its aliases and delegations take precedence: the owner may order certificates as well.
 */
export function withChallenges(zone: Zone, { challenges }: Pick<Names, 'challenges'>): Zone {
  if (challenges === undefined || zone.denial !== undefined) return zone
  return {
    ...zone,
    node(name, apex) {
      const node = zone.node(name, apex)
      if (!name.startsWith(prefix)) return node
      const values = challenges(name.slice(prefix.length) as Name)
      const isTaken = node?.cut !== undefined || node?.rrset(types.CNAME) !== undefined
      return values.length === 0 || isTaken ? node : challengeNode(values, node)
    },
  }
}

function challengeNode(values: readonly string[], node: ZoneNode | undefined): ZoneNode {
  const own = node?.rrset(types.TXT)
  const added = values.map((value): RecordData => ({ kind: 'text', strings: [Buffer.from(value)] }))
  const data = own !== undefined && 'data' in own ? own.data.concat(added) : added
  // A resolver must not answer the next order with the values of this one.
  const set: Rrset = { name: rootName, type: types.TXT, ttlS: 1, data, signatures: [] }
  return { empty: false, rrset: type => (type === types.TXT ? set : node?.rrset(type)) }
}
