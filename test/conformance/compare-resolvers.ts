// Compares the verdicts of `inxt resolver` with those of unbound, Knot Resolver and PowerDNS Recursor: secure (AD),
// insecure, or bogus (SERVFAIL), and the data of the answer. Every difference needs a reason in the list below.

import { join } from 'node:path'
import { fromHex, toHex } from '../../base/bytes.ts'
import { classes, parseType, rcodeText, types } from '../../resolver/wire/codes.ts'
import { optRecord } from '../../resolver/wire/edns.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { decodeMessage, encodeMessage, rcodeOf } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { brokenZones } from './broken-zones.ts'
import type { Namespace } from './namespace.ts'

const names = [
  '',
  'www',
  'WwW',
  'alias',
  'chain1',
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
  'ent',
  'x.ent',
  'branch.ent',
  'tree',
  'www.tree',
  'x.y.tree',
  'long',
  '_443._tcp.www',
  'svc',
  'unknown',
  'plain',
  'www.www',
  'zzz',
]
const common = [
  'www A',
  'www MX',
  'nothing A',
  'x.wild A',
  'x.wild MX',
  'branch.ent A',
  'plain DS',
  ' SOA',
  ' DS',
]

/** `NAME TYPE` */
export const resolverQuestions: readonly string[] = [
  ...['example.lab', 'third.lab'].flatMap(zone =>
    names.flatMap(name => ['A', 'TXT'].map(type => `${name === '' ? '' : `${name}.`}${zone} ${type}`)),
  ),
  ...['ed.lab', 'live.lab', 'expired.lab', 'wrong.lab', ...Object.keys(brokenZones)].flatMap(zone =>
    common.map(question => question.replace(/^(\S*) /, (_, name) => `${name && `${name}.`}${zone} `)),
  ),
  'www.secure.example.lab A',
  'nothing.secure.example.lab A',
  'www.plain.example.lab A',
  'lab DS',
  'lab NS',
  'nothing A',
  '. SOA',
  '. DNSKEY',
  'nothing.plain.example.lab A',
  'plain.example.lab DS',
]

/** `secure NOERROR | www.example.lab A 192.0.2.80` */
export async function verdictsOf(namespace: Namespace, server: string): Promise<readonly string[]> {
  const queries = resolverQuestions.map((question, id) => {
    const [name, type] = question.split(' ') as [string, string]
    const edns = { udpBytesMax: 1232, version: 0, dnssecOk: true, rcodeHigh: 0, options: [] }
    return encodeMessage({
      id,
      flags: flagBits.RD | flagBits.AD,
      answers: [],
      authorities: [],
      questions: [{ name: parseName(name), type: parseType(type)!, class: classes.IN }],
      additionals: [optRecord(edns)],
    })
  })
  const file = await namespace.file('verdicts', queries.map(query => `${toHex(query)}\n`).join(''))
  const asker = join(import.meta.dirname, 'send-queries.ts')
  const { code, stdout, stderr } = await namespace.run(process.execPath, [asker, server, file])
  const answers = stdout.split('\n').filter(Boolean)
  if (code !== 0 || answers.length !== queries.length)
    throw new Error(`${server} answered ${answers.length} of ${queries.length} questions: ${stderr}`)
  return answers.map(line => verdictOf(fromHex(line)!))
}

function verdictOf(packet: Uint8Array): string {
  const message = decodeMessage(packet)
  const rcode = rcodeText(rcodeOf(message))
  if (rcode === 'SERVFAIL') return 'bogus'
  const data = message.answers
    .filter(({ type }) => type !== types.RRSIG)
    .map(record => dataText(record.data, record.type).toLowerCase())
    .sort()
  return [(message.flags & flagBits.AD) === 0 ? 'insecure' : 'secure', rcode, ...data].join(' ')
}

interface Difference {
  readonly why: string
  readonly holds: (question: string, ours: string, theirs: string, peer: string) => boolean
}

const differences: readonly Difference[] = [
  {
    why:
      'A zone with 150 iterations of NSEC3: unbound 1.17 and PowerDNS 4.8 validate it; ours treats more than 50 as ' +
      'insecure, as later versions and Knot Resolver do (RFC 9276 §3.2).',
    holds: (question, ours, theirs, peer) =>
      peer !== 'kresd' &&
      question.includes('iterations.lab') &&
      theirs === ours.replace(/^insecure/, 'secure') &&
      theirs !== ours,
  },
  {
    why:
      'A delegation to a server that does not serve the zone and refers to itself: unbound and Knot Resolver return ' +
      'an empty answer; ours returns SERVFAIL, as PowerDNS does, because nothing is known about the name.',
    holds: (question, ours, theirs, peer) =>
      peer !== 'recursor' &&
      question.startsWith('plain.third.lab ') &&
      ours === 'bogus' &&
      theirs === 'insecure NOERROR',
  },
  {
    why:
      'A name below a DNAME in a zone with NSEC3: PowerDNS denies it from earlier proofs without looking for the ' +
      'DNAME; ours follows it, as the others do.',
    holds: (question, ours, theirs, peer) =>
      peer === 'recursor' &&
      question.includes('.tree.third.lab ') &&
      ours.includes('target.third.lab.') &&
      theirs === 'secure NXDOMAIN',
  },
]

/** The differences that no reason explains, one line each. */
export function unexplained(peer: string, ours: readonly string[], theirs: readonly string[]): string[] {
  return resolverQuestions.flatMap((question, i) => {
    const [own, other] = [ours[i]!, theirs[i]!]
    if (own === other || differences.some(({ holds }) => holds(question, own, other, peer))) return []
    return [`${question}\n  ours:  ${own.slice(0, 200)}\n  ${peer}: ${other.slice(0, 200)}`]
  })
}
