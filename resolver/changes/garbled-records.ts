// Finds the records that DNS can carry, but that their readers cannot use. Every way to change a zone has these checks.

import { Fault } from '../../base/fault.ts'
import { isIpAddress } from '../../base/ip-address.ts'
import { garbledPolicies, requireLegiblePolicies } from './mail-policies.ts'
import { type RecordSet, setKey } from './record-sets.ts'
import { referringTypes } from './referrers.ts'

/** A name may have any character, so a URL would be stored, and lead nowhere. `host` is the full name of the set. */
export function garbledTargets(host: string, { type, entries }: RecordSet): string[] {
  if (![...referringTypes, 'NS', 'DNAME'].includes(type)) return []
  return entries.flatMap(({ data }) => {
    const target = data.split(' ').at(-1)!.slice(0, -1)
    // Classless reverse zones have a slash in their names (RFC 2317).
    const isGarbled = (/\.arpa$/i.test(target) ? /[:@]/ : /[:@/]/).test(target) || isIpAddress(target)
    return isGarbled ? `the ${type} target ${target.replaceAll('\\', '')} of ${host} is not a host name` : []
  })
}

/** Describes each garbled record of the set, with its remedy. */
export function garbledRecords(host: string, set: RecordSet): string[] {
  return [
    ...garbledPolicies(host, set).map(text => `${text}: type it again, in quotes`),
    ...garbledTargets(host, set).map(text => `${text}: write only the host`),
  ]
}

/** Checks only the records that `before` lacks, so that a stored zone can still be changed. Fault input/invalid. */
export function requireNewRecordsLegible(
  before: readonly RecordSet[],
  after: readonly RecordSet[],
  hostOf: (name: string) => string,
): void {
  const known = new Map(before.map(set => [setKey(set), new Set(set.entries.map(({ data }) => data))]))
  for (const set of after) {
    const added = { ...set, entries: set.entries.filter(({ data }) => !known.get(setKey(set))?.has(data)) }
    requireLegiblePolicies(hostOf(set.name), added)
    const [problem] = garbledTargets(hostOf(set.name), added)
    if (problem === undefined) continue
    throw new Fault('input/invalid', problem, {
      hint: 'Write only the host, such as host.example.net. This record cannot lead to an address, a port or a path.',
    })
  }
}
