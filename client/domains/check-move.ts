// Compares the answers of a domain's present name servers with those of the edges, and checks that validating
// resolvers accept both while they use either (RFC 8901 §3).

import { equalBytes } from '../../base/bytes.ts'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import type { ListenAddress } from '../../base/io/listen.ts'
import { isWithinDomain } from '../../base/text/within-domain.ts'
import { dnskeyText } from '../../resolver/changes/change-key.ts'
import { impliedNames } from '../../resolver/changes/implied-records.ts'
import {
  isChosenPerQuery,
  isMadeByEdges,
  isSameData,
  type RecordSet,
  setKey,
  setsOfRecords,
} from '../../resolver/changes/record-sets.ts'
import { securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { digestTypes, dsBytes, type PublicKey, readDnskey } from '../../resolver/dnssec/dnskey.ts'
import { parseType, types } from '../../resolver/wire/codes.ts'
import { type Name, parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { absoluteName } from '../../resolver/wire/zone-file-words.ts'
import { keysAt, probeZone, queryAt, rdataIn } from '../delegation/probe-zone.ts'
import type { Parent } from './ask-parent.ts'
import { isChallengeAlias } from './early-certificates.ts'
import { hostOf } from './guard-domain.ts'
import { isCutOff } from './listed-servers.ts'
import { isProxyAddress } from './provider-records.ts'
import { answeringFirst, askServers, queriesAtOnce, scanZone } from './scan-zone.ts'
import { sitesByName } from './site-hosts.ts'

/** Stands for the records of a server that did not respond. */
const noAnswer = 'no answer'

export interface Move {
  readonly domain: string
  readonly parent: Parent
  /** Record sets at the edges. */
  readonly sets: readonly RecordSet[]
  /** Names that show the site of the claim without a record. */
  readonly implied: readonly string[]
  /** Subdomains that are zones of their own at the edges, and are compared by themselves. */
  readonly subzones: readonly string[]
  /** Owner's DNSKEY records; empty for an unsigned zone. */
  readonly ownKeys: readonly Uint8Array[]
  readonly oldServers: readonly ListenAddress[]
  /** Edges that are, or will be, the name servers. */
  readonly newServers: readonly ListenAddress[]
  readonly isEdge: (address: string) => boolean
}

export interface MoveReport {
  /** Number of record sets compared. */
  readonly compared: number
  /** Problems that would give resolvers a wrong answer, or none. */
  readonly problems: readonly string[]
  /** Expected differences, caused by the owner's configuration. */
  readonly notes: readonly string[]
}

type Question = Pick<RecordSet, 'name' | 'type'>

/** Fault net/unreachable if none of the old servers answers. */
export async function checkMove(move: Move): Promise<MoveReport> {
  const apex = parseName(move.domain)
  const keys = await Promise.all(
    move.newServers.map(async server => {
      const probe = await probeZone(queryAt(server), move.domain, true).catch(withoutFault)
      if (probe?.keys === undefined || probe.state === 'lame' || probe.state === 'partial') return undefined
      return rdataIn(probe.keys, types.DNSKEY)
    }),
  )
  const serving = move.newServers.filter((_, i) => keys[i] !== undefined)
  const problems = move.newServers.flatMap(({ address }, i) => {
    if (keys[i] === undefined) {
      const server = move.isEdge(address)
        ? `the edge ${address}`
        : `the name server ${address}, which is no edge,`
      return `${server} does not answer for ${move.domain}`
    }
    const hasAll = move.ownKeys.every(key => includes(keys[i]!, key))
    return hasAll ? [] : `the edge ${address} does not sign the zone: it is not admitted, or lacks the key`
  })
  if (move.newServers.length === 0) problems.push('no name server of the edges has an address at the parent')
  if (move.oldServers.length === 0) {
    const report = withoutComparison(move)
    return { ...report, problems: [...problems, ...report.problems, ...dsProblems(move, apex)] }
  }
  const old = await answeringFirst(move.oldServers, apex)
  const oldKeys = (await keysAt(queryAt(old[0]!), move.domain)) ?? []
  const report =
    serving.length === 0 ? { compared: 0, problems: [], notes: [] } : await compare(move, old, serving)
  const newKeys = keys.find(served => served !== undefined)
  const signing = [...dsProblems(move, apex), ...signerProblems(move, apex, oldKeys, newKeys)]
  return { ...report, problems: [...problems, ...report.problems, ...signing] }
}

/** A domain that has moved has no other provider, and `dsProblems` reports a parent without a clear answer. */
function withoutComparison({ parent }: Move): MoveReport {
  const nothing = { compared: 0, problems: [], notes: [] }
  if (parent.isDelegated || !parent.isClear) return nothing
  const hosts = parent.hosts.map(({ host }) => host).join(', ')
  if (isCutOff(parent)) {
    const problem =
      `resolvers cannot reach the domain, because no address of ${hosts} is found: correct the name servers at ` +
      'the registrar. If they are right, --from ADDRESS names a server of the present provider'
    return { ...nothing, problems: [problem] }
  }
  const why = hosts === '' ? 'the domain has no name servers' : `no address of ${hosts} is found`
  const text = `nothing was compared, because ${why}: --from ADDRESS names a server of the present provider`
  return hosts === '' ? { ...nothing, notes: [text] } : { ...nothing, problems: [text] }
}

const includes = (keys: readonly Uint8Array[], key: Uint8Array): boolean =>
  keys.some(other => equalBytes(other, key))

const parsedKeys = (apex: Name, keys: readonly Uint8Array[]): PublicKey[] =>
  keys.flatMap(octets => readDnskey(apex, octets) ?? [])

/** Returns the keys that sign records: those that no DS can name, or else all. */
function zoneKeysOf(keys: readonly Uint8Array[]): Uint8Array[] {
  const zoneKeys = keys.filter(key => (key[1]! & 1) === 0)
  return zoneKeys.length > 0 ? zoneKeys : [...keys]
}

/** Returns the DS records of the entry points among `keys`, as a zone file writes their data. */
export function dsTextsOf(apex: Name, keys: readonly Uint8Array[]): string[] {
  return entryKeysOf(apex, keys).map(key =>
    dataText({ kind: 'raw', bytes: dsBytes(key, digestTypes.SHA256) }, types.DS),
  )
}

/** Returns the DNSKEY records to which `dsTextsOf` refers. Some registrars take these instead. */
export function entryKeyTextsOf(apex: Name, keys: readonly Uint8Array[]): string[] {
  return entryKeysOf(apex, keys).map(dnskeyText)
}

const entryKeysOf = (apex: Name, keys: readonly Uint8Array[]): PublicKey[] =>
  parsedKeys(apex, keys).filter(({ flags }) => (flags & 1) === 1)

function dsProblems({ domain, parent, ownKeys }: Move, apex: Name): string[] {
  if (!parent.isClear)
    return [`the parent zone of ${domain} gives no clear answer, so its DS records are unknown`]
  if (securityOf(apex, parent.ds, ownKeys) !== 'bogus') return []
  const rejected = parent.otherServers.length > 0 ? 'the answers of the edges' : domain
  const effect = parent.isDelegated ? `validating resolvers now reject ${rejected}, because ` : ''
  if (ownKeys.length === 0)
    return [
      `${effect}the parent has a DS record, but the zone at the edges is unsigned: ` +
        `run \`inxt domain dns sign ${domain}\``,
    ]
  const records = `DS ${dsTextsOf(apex, ownKeys)[0]} or DNSKEY ${entryKeyTextsOf(apex, ownKeys)[0]}`
  return [`${effect}the parent has no DS record for the key of the edges' zone: add ${records}`]
}

function signerProblems(
  { domain, parent, ownKeys }: Move,
  apex: Name,
  oldKeys: readonly Uint8Array[],
  newKeys: readonly Uint8Array[] | undefined,
): string[] {
  if (parent.ds.length === 0 || ownKeys.length === 0) return []
  const unknown = zoneKeysOf(ownKeys).filter(key => !includes(oldKeys, key))
  const problems = parsedKeys(apex, unknown).map(
    key =>
      `the other provider does not publish the key of the edges: add there ${domain} DNSKEY ${dnskeyText(key)}`,
  )
  const theirs = oldKeys.filter(key => !includes(ownKeys, key))
  if (newKeys !== undefined && zoneKeysOf(theirs).some(key => !includes(newKeys, key)))
    problems.push(
      `the edges lack a key of the other provider: run \`inxt domain dns sign ${domain} --with SERVER\``,
    )
  if (theirs.length > 0 && securityOf(apex, parent.ds, theirs) !== 'secure')
    problems.push(
      'the parent has no DS record for the key of the other provider, so its answers are rejected',
    )
  const algorithms = (keys: readonly Uint8Array[]): string =>
    [...new Set(keys.map(key => key[3]))].sort().join()
  if (theirs.length > 0 && algorithms(theirs) !== algorithms(ownKeys))
    problems.push(
      `the providers sign with different algorithms, ${algorithms(theirs)} and ${algorithms(ownKeys)}`,
    )
  return problems
}

async function compare(
  move: Move,
  old: readonly ListenAddress[],
  edges: readonly ListenAddress[],
): Promise<MoveReport> {
  const { domain, sets } = move
  const apex = parseName(domain)
  const scan = await scanZone(old, apex, {})
  // The edges make the link to the content, and the confirmation belongs to the other provider only.
  const asked = [...sets, ...setsOfRecords(scan.records, apex)]
    .filter(set => set.type !== 'SOA' && !isMadeByEdges(set) && !/^_(dnslink|inxt$)/.test(set.name))
    .filter(set => !proxyBypass.test(` ${set.name}.`))
    .filter(set => !isChallengeAlias(set))
    .flatMap(({ name, type }) => (parseType(type) ? [type] : ['A', 'AAAA']).map(type => ({ name, type })))
  const isLeaving = move.parent.isDelegated && move.parent.otherServers.length === 0
  // Edges may answer for these hosts without a record.
  const addedTypes = isLeaving ? ['A'] : ['A', 'AAAA', 'HTTPS']
  for (const name of impliedNames) asked.push(...addedTypes.map(type => ({ name, type })))
  const isOwn = ({ name }: Question): boolean =>
    !move.subzones.some(zone => isWithinDomain(hostOf(name, domain), zone))
  const questions = [...new Map(asked.filter(isOwn).map(question => [setKey(question), question])).values()]
  const there = isLeaving ? 'at the other provider' : 'now'
  const sites = new Set([...sitesByName(domain, sets)].flatMap(([name, site]) => (site ? name : [])))
  const chosen = new Set(
    sets.flatMap(({ name, type, entries }) =>
      type === 'ALIAS' || entries.some(isChosenPerQuery) ? name : [],
    ),
  )
  /** A site replaces all addresses of a host. An alias or a weight changes them, but adds or drops no family. */
  const isAskedFor = async ({ name }: Question, before: readonly string[], after: readonly string[]) => {
    if (sites.has(name)) return true
    if (!chosen.has(name)) return false
    if (before.length > 0 === after.length > 0) return true
    return (await answerOf(old, apex, { name, type: 'CNAME' })).length > 0
  }
  const problems = new Set<string>()
  const notes = new Set<string>()
  await mapConcurrently(questions, queriesAtOnce, async question => {
    const before = await answerOf(old, apex, question)
    for (const edge of edges) {
      const after = await answerOf([edge], apex, question)
      const isSame = isSameData(question.type, before.join(), after.join())
      if (isSame && after[0] !== noAnswer) continue
      const isAddress = ['A', 'AAAA', 'CNAME', 'HTTPS'].includes(question.type)
      const isSite = after.length > 0 && after.every(move.isEdge)
      const what = `${hostOf(question.name, domain)} ${question.type}`
      const [next, nextServers] = isLeaving ? [before, old] : [after, [edge]]
      const isLost =
        question.type === 'A' &&
        next.length === 0 &&
        (await answerOf(nextServers, apex, { name: question.name, type: 'AAAA' })).length === 0
      const difference = `${what} is ${shown(before)} ${there}, and ${shown(after)} at the edges`
      const mayDiffer = isLeaving
        ? isSite || sites.has(question.name) || chosen.has(question.name)
        : await isAskedFor(question, before, after)
      if (isAddress && mayDiffer && after[0] !== noAnswer && !isLost)
        notes.add(isLeaving ? difference : `${what} changes as set up, from ${shown(before)}`)
      else if (isAddress && !isLeaving && (await leavesProxy(old, edge, apex, question.name)))
        notes.add(
          `${hostOf(question.name, domain)} is behind Cloudflare's proxy now, and the edges name its server`,
        )
      else if (['MX', 'SRV'].includes(question.type) && isSameButBypass(before, after))
        notes.add(`${difference}, because Cloudflare leads past its proxy`)
      else if (isAddress && !isLeaving && move.implied.includes(question.name))
        problems.add(`${difference}: ${impliedAdvice(domain, question.name)}`)
      else problems.add(difference)
    }
  })
  const cuts = asked.filter(one => one.type === 'NS' && isOwn(one)).map(({ name }) => name)
  const children = move.subzones
    .filter(zone => !move.subzones.some(above => zone.endsWith(`.${above}`)))
    .map(zone => zone.slice(0, -domain.length - 1))
  const dsQuestions = [...new Set([...cuts, ...children])]
    .map(name => ({ name, type: 'DS' }))
    .filter(question => !questions.some(other => setKey(other) === setKey(question)))
  await mapConcurrently(dsQuestions, queriesAtOnce, async question => {
    const theirs = await answerOf(old, apex, question)
    for (const edge of edges) {
      const ours = await answerOf([edge], apex, question)
      for (const text of lostDs(domain, question.name, isLeaving, theirs, ours)) problems.add(text)
    }
  })
  if (isLeaving) {
    // Resolvers prefer the NS set of the zone to that of the parent, so they would return to the edges.
    const question = { name: '@', type: 'NS' }
    const [theirs, ours] = await Promise.all([answerOf(old, apex, question), answerOf(edges, apex, question)])
    for (const host of theirs.filter(host => ours.includes(host) && host !== noAnswer))
      problems.add(`the other provider names the edge ${host} as a name server: remove that NS record there`)
  }
  if (!scan.isComplete)
    notes.add('the other provider does not list the zone, so only known and common names were compared')
  return { compared: questions.length, problems: [...problems].sort(), notes: [...notes].sort() }
}

/** The edges may add DS records for a subdomain, but one that is lost turns its DNSSEC off or breaks it. */
function lostDs(
  domain: string,
  name: string,
  isLeaving: boolean,
  theirs: readonly string[],
  ours: readonly string[],
): string[] {
  const host = hostOf(name, domain)
  if ([...theirs, ...ours].includes(noAnswer)) return [`the DS records of ${host} could not be compared`]
  const [present, next] = isLeaving ? [ours, theirs] : [theirs, ours]
  // Without a delegation, the answer may be a CNAME record.
  const lost = present.filter(text => /^\d+ \d+ \d+ /.test(text) && !next.includes(text))
  return lost.map(text =>
    isLeaving
      ? `the other provider lacks a DS record of ${host}: add there ${host} DS ${text}`
      : `the edges lack a DS record of ${host}: run \`inxt domain dns add ${domain} ${name} DS "${text}"\``,
  )
}

const impliedAdvice = (domain: string, name: string): string =>
  `the claim implies a site there. Remove it with \`inxt domain dns remove ${domain} ${name} SITE\`, ` +
  'or keep it with a SITE record'

/** Cloudflare puts such a host into MX and SRV records whose own host it proxies. */
const proxyBypass = / (_dc-mx\.|_dc-srv\.|dc-)[0-9a-f]{12}\./

/** Whether the old servers answer for a name with Cloudflare's proxy, and the edge with something else. */
async function leavesProxy(
  old: readonly ListenAddress[],
  edge: ListenAddress,
  apex: Name,
  name: string,
): Promise<boolean> {
  const before = await answerOf(old, apex, { name, type: 'A' })
  if (before.length === 0 || !before.every(isProxyAddress)) return false
  const after = await Promise.all(['A', 'AAAA'].map(type => answerOf([edge], apex, { name, type })))
  return after.flat().length > 0 && !after.flat().includes(noAnswer)
}

/** Whether two sets of MX or SRV records differ only by the hosts that Cloudflare generates. */
function isSameButBypass(before: readonly string[], after: readonly string[]): boolean {
  const numbers = (texts: readonly string[]): string =>
    texts
      .map(text => text.replace(/\S+$/, ''))
      .sort()
      .join()
  return (
    numbers(before) === numbers(after) && before.every(text => proxyBypass.test(text) || after.includes(text))
  )
}

const shown = (texts: readonly string[]): string =>
  texts.length === 0 ? 'missing' : texts.join(', ').slice(0, 200)

async function answerOf(
  servers: readonly ListenAddress[],
  apex: Name,
  { name, type }: Question,
): Promise<string[]> {
  try {
    const { records } = await askServers(servers, absoluteName(name, apex), parseType(type)!)
    // Providers split long texts at different places, and clients join them.
    const textOf = ({ data, type }: (typeof records)[number]): string =>
      data.kind === 'text'
        ? JSON.stringify(Buffer.concat(data.strings).toString('latin1'))
        : dataText(data, type)
    return records.map(textOf).sort()
  } catch (error) {
    if (isFault(error, 'net/unreachable')) return [noAnswer]
    throw error
  }
}
