// Reads the lines of a block list that belong to a response policy zone (draft-vixie-dnsop-dns-rpz). The parser of zone
// files gets one entry at a time, so that a large zone is never in memory as a whole.
//
// The owner of a record is the listed name, followed by the name of the zone.

import { unlessFault } from '../../base/fault.ts'
import { addressText } from '../../base/ip-address.ts'
import { parseType, types } from '../../resolver/wire/codes.ts'
import { foldCase, isWithin, labelsOf, type Name, rootName } from '../../resolver/wire/name.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { absoluteName } from '../../resolver/wire/zone-file-words.ts'
import { MasterReader } from '../../resolver/zone/parse-zone-file.ts'

/** `unsupported`: a valid entry that a list cannot apply. */
export type Policy = { readonly name: string; readonly isAllowed: boolean } | 'unsupported' | 'invalid'

/** Stands for the zone's name, which a name server takes from its configuration if the file has none. */
const unnamed = '\x01\0' as Name
/** Room for a signature. An entry whose parenthesis is still open beyond it is invalid. */
const entryCharactersMax = 4096
/** Nearly all lines of a large zone have this form, for which the whole parser takes several times as long. */
const commonBlock = /^([\w*.-]+)\s+(?:\d+\s+)?(?:IN\s+)?CNAME\s+\.$/
const block = { type: types.CNAME, data: { kind: 'host', host: rootName } } as const
const withOwner = /^\S+\s+(?:(?:\d\w*|IN|ANY)\s+){0,2}(\w+)[\s(]/i
const withoutOwner = /^(?:(?:\d\w*|IN)\s+){0,2}(\w+)[\s(]/i
/** A host may be called "ns". */
const hostLine = /^(\d+(\.\d+){3}|[\da-f]*:[\da-f:.]+)\s+(?!CNAME\s)/i
/** Policies for the addresses in an answer, for name servers, and for clients. */
const otherTrigger = /\.rpz-(ip|nsip|nsdname|client-ip)$/
const signingTypes: readonly number[] = [types.RRSIG, types.NSEC, types.NSEC3]

/** Lists for blocking may name 127.0.0.1 in place of 0.0.0.0. */
export const blockingAddress = /^(0\.0\.0\.0|::0?|0:0:0:0:0:0:0:0|127\.0\.0\.1|::1)$/

const typeIn = (pattern: RegExp, line: string): number | undefined => parseType(pattern.exec(line)?.[1] ?? '')

export class PolicyZone {
  readonly #reader = new MasterReader({ origin: unnamed, defaultTtlS: 0 })
  /** The owner of the SOA record. */
  #apex: Name | undefined
  /** The origin that was in force at the first policy, which names a zone whose SOA record does not. */
  #firstOrigin: Name | undefined
  /** The lines of an entry whose parenthesis is open. */
  #begun = ''

  get isInEntry(): boolean {
    return this.#begun !== ''
  }

  /** `line` is trimmed and has no comment. Returns undefined if it has another format. */
  read(line: string, isIndented: boolean): Policy[] | undefined {
    const owner = isIndented || this.isInEntry ? undefined : commonBlock.exec(line)?.[1]
    const name = owner === undefined ? undefined : unlessFault(() => absoluteName(owner, this.#reader.origin))
    if (name !== undefined) return [this.#policyOf(name, block)!]
    const type = typeIn(withOwner, line)
    const isDirective = /^\$(TTL|ORIGIN)\b/i.test(line)
    if (this.isInEntry) {
      if (type !== types.CNAME && !isDirective) return this.#take(`${this.#begun}\n${line}`)
      // A missing parenthesis must not swallow the policies after it.
      this.#parse(this.#begun)
      this.#begun = ''
      return ['unsupported', ...this.#take(line)]
    }
    if (isDirective) return this.#take(line)
    if (isIndented && typeIn(withoutOwner, line) !== undefined) return this.#take(` ${line}`)
    return type === undefined || hostLine.test(line) ? undefined : this.#take(line)
  }

  #take(entry: string): Policy[] {
    const unquoted = entry.includes('(') ? entry.replace(/\\.|"[^"]*"/g, '') : ''
    const isOpen = unquoted.lastIndexOf('(') > unquoted.lastIndexOf(')')
    this.#begun = isOpen && entry.length <= entryCharactersMax ? entry : ''
    return this.isInEntry ? [] : this.#parse(entry)
  }

  #parse(entry: string): Policy[] {
    const { records, errors } = this.#reader.readPart(Buffer.from(entry).toString('latin1'))
    if (errors.length > 0) {
      // The owner of a damaged SOA record still names the zone.
      const repaired = entry.replace(/\sSOA\s.*/is, ' SOA . . 0 0 0 0 0')
      if (repaired !== entry) this.#parse(repaired)
      return [/^\$|\s(SOA|NS)\s/i.test(entry) ? 'unsupported' : 'invalid']
    }
    return records.flatMap(record => this.#policyOf(record.name, record) ?? [])
  }

  #policyOf(spelled: Name, { type, data }: Pick<ResourceRecord, 'type' | 'data'>): Policy | undefined {
    const owner = foldCase(spelled)
    if (type === types.SOA && owner !== unnamed) this.#apex = owner
    if (type === types.SOA || type === types.NS || signingTypes.includes(type)) return undefined
    const name = this.#listedName(owner)
    if (name === '') return type === types.CNAME ? 'invalid' : undefined
    if (name === undefined || otherTrigger.test(name)) return 'unsupported'
    if (data.kind === 'address' && blockingAddress.test(addressText(data.bytes)))
      return { name, isAllowed: false }
    if (type !== types.CNAME || data.kind !== 'host') return 'invalid'
    const action = textBelow(foldCase(data.host), isWithin(data.host, unnamed) ? unnamed : rootName)
    // Early zones allow a name by an alias to itself.
    if (action === 'rpz-passthru' || action === name) return { name, isAllowed: true }
    return ['', '*', 'rpz-drop'].includes(action) ? { name, isAllowed: false } : 'invalid'
  }

  /** Returns undefined for an owner outside the zone, or if the zone is not known for sure. */
  #listedName(owner: Name): string | undefined {
    const { origin } = this.#reader
    this.#firstOrigin ??= isWithin(origin, unnamed) ? unnamed : foldCase(origin)
    const isNamed = this.#apex !== undefined
    const zones = [this.#apex ?? this.#firstOrigin, unnamed]
    if (!isNamed && origin === unnamed) zones.push(rootName)
    const zone = zones.find(one => isWithin(owner, one))
    const name = zone === undefined ? undefined : textBelow(owner, zone)
    // The origin of a part of a zone is a listed name, and its wildcard would block everything.
    return name === '*' && !isNamed && zone !== unnamed ? undefined : name
  }
}

function textBelow(name: Name, zone: Name): string {
  const labels = labelsOf(name.slice(0, name.length - zone.length) as Name)
  return labels.map(label => label.replaceAll('.', '\\.')).join('.')
}
