// Warns of mistakes about hosts: targets without an address, names that are not host names, and forgotten closing dots.
//
// These are the warnings of named-checkzone (BIND) and similar tools. Only names within the zone can be checked.

import { parseIpv4 } from '../../base/ip-address.ts'
import { types, typeText } from '../wire/codes.ts'
import { foldCase, isWithin, labelsOf, type Name, nameText, parentOf } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { wildcardOf } from './denial-proofs.ts'
import { type Diagnostic, diagnostic, type Position } from './zone-file-entries.ts'

export interface Located {
  readonly record: ResourceRecord
  readonly position: Position
}

/** By lower-case owner name. */
export type Owners = ReadonlyMap<Name, readonly Located[]>

const roles = new Map<number, string>([
  [types.NS, 'name server'],
  [types.MX, 'mail server'],
  [types.SRV, 'server'],
])

/** Returns the server that an NS, MX or SRV record names, in lower case. */
export function serverOf({ type, data }: ResourceRecord): Name | undefined {
  if (!roles.has(type)) return undefined
  if (data.kind === 'host' || data.kind === 'exchange') return foldCase(data.host)
  // SRV: priority, weight, port, then the name with its closing zero.
  return foldCase(Buffer.from(dataOctets(data)).toString('latin1', 6).slice(0, -1) as Name)
}

export function* checkHosts(
  owners: Owners,
  apex: Name,
  cuts: ReadonlySet<Name>,
): Generator<Diagnostic, void> {
  // Many records may name one host, which may have many records itself.
  const known = new Map<readonly Located[], ReadonlySet<number>>()
  const typesAt = (host: Name): ReadonlySet<number> | undefined => {
    const node = owners.get(host) ?? wildcardFor(host, owners, apex)
    if (node !== undefined && !known.has(node))
      known.set(node, new Set(node.map(({ record }) => record.type)))
    return node && known.get(node)
  }
  for (const [owner, located] of owners) {
    for (const { record, position } of located) {
      const target = serverOf(record)
      const problem =
        target === undefined ? undefined : targetProblem(target, record.type, typesAt, apex, cuts)
      if (problem !== undefined) yield diagnostic(position, problem)
      const alias =
        record.type === types.CNAME && record.data.kind === 'host' ? nameText(record.data.host) : ''
      if (/[,:]/.test(alias))
        yield diagnostic(position, `the target ${alias} has a comma or a colon: a CNAME needs one host name`)
      const ownerProblem = record.type === types.SOA ? mailboxProblem(record) : undefined
      if (ownerProblem !== undefined) yield diagnostic(position, ownerProblem)
    }
    const { record, position } = located[0]!
    const problem = nameProblem(
      owner,
      located.map(({ record }) => record.type),
      apex,
    )
    if (problem !== undefined) yield diagnostic(position, `${nameText(record.name)} ${problem}`)
  }
}

function targetProblem(
  host: Name,
  type: number,
  typesAt: (host: Name) => ReadonlySet<number> | undefined,
  apex: Name,
  cuts: ReadonlySet<Name>,
): string | undefined {
  // A single dot means that there is no such service (RFC 7505, RFC 2782).
  if (host === '' || !isWithin(host, apex)) return undefined
  const what = `the ${roles.get(type)} ${nameText(host)}`
  const relative = nameText(host.slice(0, host.length - apex.length) as Name)
  if (parseIpv4(relative.slice(0, -1)) !== undefined)
    return `${what} is an address: ${typeText(type)} needs a name`
  const found = typesAt(host)
  if (found?.has(types.CNAME)) return `${what} is a CNAME, which RFC 2181 §10.3 forbids`
  if (found?.has(types.A) || found?.has(types.AAAA)) return undefined
  if (type !== types.NS && isBelowCut(host, apex, cuts)) return undefined
  return `${what} has no address in this zone${isDoubled(host, apex) ? dotHint : ''}`
}

const dotHint = '; is the trailing dot missing?'

/** Returns whether the name contains the name of the zone twice, as after a forgotten closing dot. */
function isDoubled(name: Name, apex: Name): boolean {
  return apex !== '' && isWithin(name.slice(0, name.length - apex.length) as Name, apex)
}

function wildcardFor(host: Name, owners: Owners, apex: Name): ReturnType<Owners['get']> {
  for (let above = parentOf(host); ; above = parentOf(above)) {
    const wildcard = owners.get(wildcardOf(above))
    if (wildcard !== undefined || above === apex || owners.has(above)) return wildcard
  }
}

function isBelowCut(name: Name, apex: Name, cuts: ReadonlySet<Name>): boolean {
  for (let above = name; above !== apex; above = parentOf(above)) if (cuts.has(above)) return true
  return false
}

function mailboxProblem({ data }: ResourceRecord): string | undefined {
  if (data.kind !== 'authority') return undefined
  if (labelsOf(data.mailbox)[0]?.includes('@') === true) {
    return `the mailbox of the SOA contains @: write it with a dot, as in hostmaster.example.com.`
  }
  if (data.expireS >= data.refreshS + data.retryS) return undefined
  return 'the SOA expires before secondaries can refresh and retry (RFC 1912 §2.2)'
}

const hostTypes: ReadonlySet<number> = new Set([types.A, types.AAAA, types.MX])

const hostLabel = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/

function nameProblem(name: Name, found: readonly number[], apex: Name): string | undefined {
  if (isDoubled(name, apex)) return `contains the name of the zone twice${dotHint}`
  const labels = labelsOf(name.slice(0, name.length - apex.length) as Name)
  if (labels.lastIndexOf('*') > 0) return 'has a * that is not its first label, so it is not a wildcard'
  const hosts = labels[0] === '*' ? labels.slice(1) : labels
  if (
    found.some(type => hostTypes.has(type)) &&
    !hosts.includes('_msdcs') &&
    !hosts.every(label => hostLabel.test(label))
  ) {
    return 'has an address, but is not a valid host name (RFC 1123 §2.1)'
  }
  if (found.includes(types.DS) && !found.includes(types.NS)) return 'has a DS, but is not a delegation'
  if (found.includes(types.SPF) && !found.includes(types.TXT)) {
    return 'has an SPF record, which mail servers ignore: use TXT (RFC 7208 §3.1)'
  }
  return undefined
}
