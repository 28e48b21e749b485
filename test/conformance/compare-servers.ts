// Compares our responses with those of NSD, Knot, BIND and PowerDNS to the same queries for the same zone files.
//
// Each response becomes lines that do not depend on order or compression. If ours differs, one of the rules in
// `differences` must explain it, or the comparison fails.

import { join } from 'node:path'
import { fromHex, toHex } from '../../base/bytes.ts'
import { classes, rcodeText, types, typeText } from '../../resolver/wire/codes.ts'
import { optRecord } from '../../resolver/wire/edns.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { decodeMessage, encodeMessage, rcodeOf } from '../../resolver/wire/message.ts'
import { foldCase, nameText, parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import type { Namespace } from './namespace.ts'

export interface Query {
  readonly name: string
  readonly type: number
  readonly dnssecOk: boolean
}

/** A response without what servers may choose freely: order, compression, case, EDNS. */
export interface NormalizedResponse {
  readonly status: string
  readonly answer: readonly string[]
  readonly authority: readonly string[]
  readonly additional: readonly string[]
}

const names = [
  '',
  'www',
  'WwW',
  'ns1',
  'alias',
  'chain1',
  'chain2',
  'loop1',
  'away',
  'dangling',
  'nothing',
  'a.nothing',
  'wild',
  'x.wild',
  'x.y.wild',
  'exact.wild',
  'x.exact.wild',
  '*.wild',
  'x.walias',
  'walias',
  'ent',
  'x.ent',
  'branch.ent',
  'leaf.branch.ent',
  'tree',
  'www.tree',
  'x.y.tree',
  'target',
  'long',
  '_443._tcp.www',
  '_tcp.www',
  '_sip._tcp',
  'host',
  'svc',
  'unknown',
  'secure',
  'www.secure',
  'ns.secure',
  'plain',
  'www.plain',
  'nothing.plain',
  'outside',
  'www.outside',
  '0',
  'zzz',
  '\\000',
  'www.www',
].map(name => (name === '' ? 'example.lab' : `${name}.example.lab`))
const requests = [types.A, types.TXT, types.NS, types.DS, types.CNAME, types.SOA]
const elsewhere = [
  'third.lab',
  'nothing.third.lab',
  'x.wild.third.lab',
  'ent.third.lab',
  'plain.third.lab',
  'www.tree.third.lab',
  'lab',
  'elsewhere.test',
  '.',
  'secure.example.lab',
  'nothing.secure.example.lab',
  'www.plain.example.lab',
]

/** All names with all types, once with DNSSEC and once without. */
export const questions: readonly Query[] = [
  ...names.flatMap(name => requests.map(type => ({ name, type, dnssecOk: true }))),
  ...elsewhere.flatMap(name => [types.A, types.DS].map(type => ({ name, type, dnssecOk: true }))),
  ...names.map(name => ({ name, type: types.A, dnssecOk: false })),
]

export function queryText({ name, type, dnssecOk }: Query): string {
  return `${name} ${typeText(type)}${dnssecOk ? ' +dnssec' : ''}`
}

export async function queryAll(namespace: Namespace, server: string): Promise<readonly NormalizedResponse[]> {
  const queries = questions.map(({ name, type, dnssecOk }, id) => {
    const edns = { udpBytesMax: 1232, version: 0, dnssecOk, rcodeHigh: 0, options: [] }
    const question = { name: parseName(name), type, class: classes.IN }
    const rest = { answers: [], authorities: [], additionals: [optRecord(edns)] }
    return encodeMessage({ id, flags: 0, questions: [question], ...rest })
  })
  const file = await namespace.file('queries', queries.map(query => `${toHex(query)}\n`).join(''))
  const { code, stdout, stderr } = await namespace.run(process.execPath, [
    join(import.meta.dirname, 'send-queries.ts'),
    server,
    file,
  ])
  const answers = stdout.split('\n').filter(Boolean)
  if (code !== 0 || answers.length !== questions.length) {
    throw new Error(`${server} answered ${answers.length} of ${questions.length} questions: ${stderr}`)
  }
  return answers.map(line => normalized(fromHex(line)!))
}

function normalized(packet: Uint8Array): NormalizedResponse {
  const message = decodeMessage(packet)
  const lines = (records: readonly ResourceRecord[]): string[] =>
    records
      .filter(({ type }) => type !== types.OPT)
      .map(({ name, type, ttlS, data }) => {
        return `${nameText(foldCase(name))} ${ttlS} ${typeText(type)} ${dataText(data)}`
      })
      .sort()
  return {
    status: `${rcodeText(rcodeOf(message))}${(message.flags & flagBits.AA) === 0 ? '' : ' aa'}`,
    answer: lines(message.answers),
    authority: lines(message.authorities),
    additional: lines(message.additionals),
  }
}

export type Part = keyof NormalizedResponse

/** The sections in which two responses differ. */
export function differing(ours: NormalizedResponse, theirs: NormalizedResponse): Part[] {
  const parts: Part[] = ['status', 'answer', 'authority', 'additional']
  return parts.filter(part => JSON.stringify(ours[part]) !== JSON.stringify(theirs[part]))
}

/** The reason why our response may differ from another one in `parts`. */
export interface Difference {
  readonly why: string
  readonly peers: readonly string[]
  readonly holds: (
    queried: Query,
    parts: readonly Part[],
    ours: NormalizedResponse,
    theirs: NormalizedResponse,
  ) => boolean
}

/** The same lines except for the TTL of the SOA and of its signature. */
function withoutSoaTtl(lines: readonly string[]): string {
  // The data of an RRSIG over an SOA starts with 0006.
  return JSON.stringify(
    lines.map(line => line.replace(/ \d+ (SOA|RRSIG \\# \d+ 0006|RRSIG SOA)/, ' $1')).sort(),
  )
}

function only(parts: readonly Part[], part: Part): boolean {
  return parts.length === 1 && parts[0] === part
}

const differences: readonly Difference[] = [
  {
    why:
      'For NS queries, the others add the addresses of the name servers, which RFC 1035 §3.3.11 allows. ' +
      'INXT adds them only to referrals, where they are needed, which leaves less to amplify.',
    peers: ['nsd', 'knot', 'bind', 'powerdns'],
    holds: ({ type }, parts, ours, theirs) =>
      type === types.NS &&
      only(parts, 'additional') &&
      ours.additional.length === 0 &&
      theirs.additional.every(line => / (A|AAAA|RRSIG) /.test(line)),
  },
  {
    why:
      'For a missing SOA, BIND sends the SOA of the zone with a TTL of 0 (zero-no-soa-ttl), so that the ' +
      'absence is not cached. INXT follows RFC 2308 §3, like NSD and Knot.',
    peers: ['bind'],
    holds: ({ type }, parts, ours, theirs) =>
      type === types.SOA &&
      only(parts, 'authority') &&
      withoutSoaTtl(ours.authority) === withoutSoaTtl(theirs.authority),
  },
  {
    why:
      'For a CNAME loop inside the zone, BIND returns SERVFAIL with the records of the loop, and PowerDNS ' +
      'returns it without them. INXT returns the records with NOERROR, like NSD and Knot, because the zone ' +
      'contains them (RFC 1034 §3.6.2).',
    peers: ['bind', 'powerdns'],
    holds: ({ name }, parts, _, theirs) =>
      /^loop/.test(name) &&
      theirs.status.startsWith('SERVFAIL') &&
      parts.every(part => part === 'status' || (part === 'answer' && theirs.answer.length === 0)),
  },
  {
    why:
      'For CNAME queries that a wildcard or a DNAME answers, PowerDNS also follows the CNAME and proves ' +
      'that its target has none. INXT stops at the CNAME (RFC 1034 §3.6.2), like NSD, Knot and BIND.',
    peers: ['powerdns'],
    holds: ({ type }, parts, ours, theirs) =>
      type === types.CNAME &&
      only(parts, 'authority') &&
      ours.authority.every(line => theirs.authority.includes(line)),
  },
  {
    why:
      'For missing names with control characters, PowerDNS returns SERVFAIL, although labels may contain ' +
      'any octets (RFC 2181 §11).',
    peers: ['powerdns'],
    holds: ({ name }, _, __, theirs) => name.startsWith('\\000') && theirs.status.startsWith('SERVFAIL'),
  },
  {
    why:
      'If the target of a DNAME is missing, NSD omits the NSEC record that covers the target. INXT sends it' +
      ' in addition to the one that covers the wildcard, like the others (RFC 4035 §3.1.3.2).',
    peers: ['nsd'],
    holds: ({ name }, parts, ours, theirs) =>
      /\.tree\./.test(name) &&
      only(parts, 'authority') &&
      theirs.authority.every(line => ours.authority.includes(line)),
  },
]

/** Describes each response of `peer` that differs from ours without a reason in `differences`. */
export function unexplainedDifferences(
  peer: string,
  ours: readonly NormalizedResponse[],
  theirs: readonly NormalizedResponse[],
): readonly string[] {
  return questions.flatMap((requested, i) => {
    const [mine, other] = [ours[i]!, theirs[i]!]
    const parts = differing(mine, other)
    if (parts.length === 0) return []
    const isExplained = differences.some(
      ({ peers, holds }) => peers.includes(peer) && holds(requested, parts, mine, other),
    )
    return isExplained ? [] : [differenceText(peer, requested, parts, mine, other)]
  })
}

function differenceText(
  peer: string,
  sentQueries: Query,
  parts: readonly Part[],
  ours: NormalizedResponse,
  theirs: NormalizedResponse,
): string {
  const lines = parts.flatMap(part => [
    `  ${part}`,
    ...[ours[part]].flat().map(line => `    ours   ${line}`),
    ...[theirs[part]].flat().map(line => `    theirs ${line}`),
  ])
  return [`${queryText(sentQueries)} (${peer})`, ...lines].join('\n')
}
