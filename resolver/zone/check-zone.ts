// Checks whether records form a valid zone. An error is something that no name server could serve; a warning is a
// likely mistake, as other checkers report it.
//
//   errors     SOA missing, repeated or not at the apex, no NS there, CNAME beside other data (RFC 1034 §3.6.2, RFC
//              2181 §10.1), DNAME repeated, beside CNAME or NS, or with names below it (RFC 6672 §2.3, §2.4), RRsets
//              and names beyond zone-limits.ts
//   warnings   owners outside the zone, different TTLs in an RRset (RFC 2181 §5.2), repeated records, data below a
//              delegation that is not glue, and the mistakes about hosts in check-hosts.ts

import { equalBytes } from '../../base/bytes.ts'
import { types, typeText } from '../wire/codes.ts'
import { foldCase, isWithin, type Name, nameText, parentOf, rootName } from '../wire/name.ts'
import { canonicalData, dataOctets } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { checkHosts, type Located, type Owners } from './check-hosts.ts'
import { type Diagnostic, diagnostic, type Position } from './zone-file-entries.ts'
import { zoneLimits } from './zone-limits.ts'

interface Input {
  readonly records: readonly ResourceRecord[]
  /** Start position of each record. */
  readonly positions: readonly Position[]
  /** If a part of the file was not read, a missing record is not an error. */
  readonly isWhole: boolean
}

export interface ZoneProblems {
  readonly errors: Diagnostic[]
  readonly warnings: Diagnostic[]
  /** Records left out of the zone: out-of-zone ones, a repeated alias, and the final SOA of a transfer. */
  readonly ignored: Set<ResourceRecord>
}

/** The types of DNSSEC (RFC 4034 §2.5) and KEY (RFC 3007) may stand beside a CNAME. */
const besideAlias = new Set<number>([types.CNAME, types.RRSIG, types.NSEC, types.KEY])

/** Returns all errors and warnings of the zone `apex`, in the order of the checks. */
export function checkZone({ records, positions, isWhole }: Input, apex: Name): ZoneProblems {
  const problems: ZoneProblems = { errors: [], warnings: [], ignored: new Set() }
  const root = foldCase(apex)
  const owners = new Map<Name, Located[]>()
  let otherApex: Name | undefined
  for (const [i, record] of records.entries()) {
    const owner = foldCase(record.name)
    const position = positions[i]!
    if (!isWithin(owner, root)) {
      problems.ignored.add(record)
      if (record.type === types.SOA) otherApex = record.name
      const message = `${nameText(record.name)} is not in ${nameText(apex)}; the record is ignored`
      problems.warnings.push(diagnostic(position, message))
      continue
    }
    const located = owners.get(owner)
    if (located === undefined) owners.set(owner, [{ record, position }])
    else located.push({ record, position })
  }
  checkApex(owners, root, { isWhole, otherApex }, problems)
  const cuts = new Set<Name>()
  const dnames = new Set<Name>() // owners of DNAME
  for (const [owner, located] of owners) {
    if (owner !== root && located.some(({ record }) => record.type === types.NS)) cuts.add(owner)
    if (located.some(({ record }) => record.type === types.DNAME)) dnames.add(owner)
    if (located.length > 1) checkOwner(owner === root, located, problems)
  }
  if (cuts.size > 0 || dnames.size > 0) checkBelow(owners, root, cuts, dnames, problems)
  for (const warning of checkHosts(owners, root, cuts)) problems.warnings.push(warning)
  return problems
}

function checkApex(
  owners: Owners,
  apex: Name,
  { isWhole, otherApex }: { isWhole: boolean; otherApex: Name | undefined },
  { errors, ignored }: ZoneProblems,
): void {
  const here = owners.get(apex) ?? []
  const [first, ...others] = here.filter(({ record }) => record.type === types.SOA)
  const text = nameText(apex)
  if (isWhole && first === undefined) {
    const found = otherApex === undefined ? '' : `: the file is the zone ${nameText(otherApex)}`
    const isEmpty = owners.size === 0 && otherApex === undefined
    errors.push(diagnostic(undefined, isEmpty ? 'the file is empty' : `there is no SOA at ${text}${found}`))
  }
  for (const { record, position } of others) {
    // The output of `dig AXFR` ends with the SOA that it begins with (RFC 5936 §2.2).
    if (equalBytes(dataOctets(record.data), dataOctets(first!.record.data))) ignored.add(record)
    else errors.push(diagnostic(position, 'a second SOA'))
  }
  if (isWhole && first !== undefined && !here.some(({ record }) => record.type === types.NS)) {
    errors.push(diagnostic(first.position, `there is no NS at ${text}: add the name servers of the zone`))
  }
  for (const [owner, located] of owners) {
    if (owner === apex) continue
    const soa = located.find(({ record }) => record.type === types.SOA)
    if (soa !== undefined) errors.push(diagnostic(soa.position, `an SOA that is not at ${text}`))
  }
}

/** Checks the records of one owner. */
function checkOwner(isApex: boolean, located: readonly Located[], problems: ZoneProblems): void {
  const { errors } = problems
  const sets = Map.groupBy(located, ({ record }) => record.type)
  const ofType = (type: number): Located[] => sets.get(type) ?? []
  /** Counts duplicates as one record (RFC 2181 §5). */
  const checkSingle = (type: number): void => {
    const [first, ...others] = ofType(type)
    for (const { record, position } of others) {
      if (keyOf(record) === keyOf(first!.record)) problems.ignored.add(record)
      else errors.push(diagnostic(position, `${name} has a second ${typeText(type)}`))
    }
  }
  const alias = ofType(types.CNAME)[0]
  const name = nameText(located[0]!.record.name)
  if (alias !== undefined) {
    const beside = located.find(({ record }) => !besideAlias.has(record.type))
    if (beside !== undefined) {
      const other = typeText(beside.record.type)
      // Providers that resolve such a CNAME themselves export it, as Cloudflare does.
      const instead = isApex ? '; write the A and AAAA records of its target instead' : ''
      const message = `${name} has a CNAME and ${other}: a CNAME must be the only record${instead}`
      errors.push(diagnostic(alias.position, message))
    }
    checkSingle(types.CNAME)
  }
  const dname = ofType(types.DNAME)[0]
  if (dname !== undefined) {
    checkSingle(types.DNAME)
    if (!isApex && ofType(types.NS).length > 0) {
      errors.push(diagnostic(dname.position, `${name} has a DNAME and NS, but is not the apex`))
    }
  }
  if (sets.size > zoneLimits.typesPerNameMax) {
    const message = `${name} has ${sets.size} types; the limit is ${zoneLimits.typesPerNameMax}`
    errors.push(diagnostic(located[0]!.position, message))
  }
  // The final SOA of a transfer repeats the first.
  for (const [type, set] of sets) if (set.length > 1 && type !== types.SOA) checkSet(set, name, problems)
}

/** In a message, a record has a pointer to its owner, type, class, TTL and length before its data. */
const recordHeadBytes = 12

function checkSet(set: readonly Located[], name: string, { errors, warnings }: ZoneProblems): void {
  const { type, ttlS } = set[0]!.record
  const what = `${name} ${typeText(type)}`
  const seen = new Set<string>()
  let bytes = 0
  for (const { record, position } of set) {
    // An RRSIG has the TTL of the RRset that it covers.
    if (type !== types.RRSIG && record.ttlS !== ttlS)
      warnings.push({
        ...diagnostic(position, `the TTLs of ${what} differ; the lowest is used`),
        code: 'mixed-ttls',
      })
    const key = keyOf(record)
    if (!seen.has(key)) bytes += recordHeadBytes + key.length
    else if (type !== types.RRSIG)
      warnings.push({ ...diagnostic(position, `a repeated record: ${what}`), code: 'duplicate' })
    seen.add(key)
    if (bytes <= zoneLimits.setBytesMax) continue
    const message = `the records of ${what} have more than ${zoneLimits.setBytesMax} octets, which no answer can hold`
    errors.push(diagnostic(position, message))
    return
  }
}

function keyOf({ type, data }: ResourceRecord): string {
  return Buffer.from(canonicalData(data, type)).toString('latin1')
}

const glueTypes = new Set<number>([types.A, types.AAAA, types.NS])

/** Checks the names below delegations and DNAMEs. */
function checkBelow(
  owners: Owners,
  apex: Name,
  cuts: ReadonlySet<Name>,
  dnames: ReadonlySet<Name>,
  { errors, warnings }: ZoneProblems,
): void {
  for (const [owner, located] of owners) {
    const { position, record } = located[0]!
    // Owners of NSEC3 are hashes, so RFC 5155 §7.1 allows them in a zone with a DNAME at its apex.
    const isHashed = located.every(({ record: { type } }) => type === types.NSEC3 || type === types.RRSIG)
    const isGlue = located.every(({ record: { type } }) => glueTypes.has(type))
    for (let above = owner; above !== apex && above !== rootName;) {
      above = parentOf(above)
      if (dnames.has(above) && !isHashed) {
        errors.push(diagnostic(position, `${nameText(record.name)} is below the DNAME of ${nameText(above)}`))
        break
      }
      if (cuts.has(above) && !isGlue) {
        warnings.push(
          diagnostic(position, `${nameText(record.name)} is below the delegation of ${nameText(above)}`),
        )
        break
      }
    }
  }
}
