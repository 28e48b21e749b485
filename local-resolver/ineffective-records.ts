// Finds the lines of `localRecords` by which the intended name would not resolve.

import { runToEnd } from '../base/work-in-steps.ts'
import { garbledTargets } from '../resolver/changes/garbled-records.ts'
import { types, typeText } from '../resolver/wire/codes.ts'
import { foldCase, type Name, nameText } from '../resolver/wire/name.ts'
import { dataText } from '../resolver/wire/presentation.ts'
import type { ResourceRecord } from '../resolver/wire/record.ts'
import type { Rrset } from '../resolver/zone/rrset.ts'
import { type BlockedNames, createBlockedNames } from './filter/blocked-names.ts'
import { isHostName, readHosts } from './filter/parse-block-lists.ts'
import { isHostsLine } from './io/rule-sources.ts'
import { aliasesMax } from './recursive/local-aliases.ts'
import { ownRecords } from './recursive/local-answers.ts'
import { targetOf } from './recursive/read-zone-answer.ts'

/** `hosts` and `records` include those of files. */
export interface LocalNames {
  readonly hosts: BlockedNames['hosts']
  readonly records: ReadonlyMap<Name, readonly Rrset[]>
  /** The lines of `localRecords` that have the format of a zone file. */
  readonly inlineRecords: readonly ResourceRecord[]
}

const hostTypes: readonly number[] = [types.A, types.AAAA, types.CNAME]
const remedy = 'Write the names without a scheme or port, as in "192.168.1.9 nas.lan".'

export function* ineffectiveRecords(lines: readonly string[], names: LocalNames): Generator<string> {
  const scratch = createBlockedNames('')
  for (const line of lines.filter(isHostsLine))
    if (runToEnd(readHosts(line.replaceAll(',', ' '), scratch)).ignored > 0)
      yield `"${line.slice(0, 100)}" is not an address with host names. ${remedy}`
  for (const { name, type, ttlS, data } of names.inlineRecords) {
    const host = nameText(name).slice(0, -1)
    // Classless reverse zones have a slash in their names (RFC 2317).
    if (hostTypes.includes(type) && !isHostName(host) && !host.endsWith('.arpa'))
      yield `"${host}" is not a host name. ${remedy}`
    const set = { name: host, type: typeText(type), entries: [{ ttlS, data: dataText(data, type) }] }
    for (const text of garbledTargets(host, set)) yield `In the local records, ${text}. ${remedy}`
    if (type !== types.CNAME) continue
    if (hasRival(foldCase(name), names))
      yield `${host} has a CNAME beside another record, and clients would follow only the alias. Keep one of them.`
    else if (isEndless(name, names))
      yield `The CNAME of ${host} leads into a loop. Give its target an address.`
  }
}

function hasRival(owner: Name, { hosts, records }: LocalNames): boolean {
  return hosts.has(owner) || records.get(owner)!.flatMap(({ data }) => data).length > 1
}

function isEndless(owner: Name, { hosts, records }: LocalNames): boolean {
  let name: Name | undefined = owner
  for (let count = 0; name !== undefined && count <= aliasesMax; count++)
    name = targetOf({ sets: ownRecords(foldCase(name), types.CNAME, hosts, records)?.answers ?? [] })
  return name !== undefined
}
