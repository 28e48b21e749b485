// Finds the likely mistakes in a zone that break mail, certificates or a host.

import { Resolver } from 'node:dns/promises'
import { unlessFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import type { Entry } from '../../resolver/changes/change.ts'
import { garbledRecords } from '../../resolver/changes/garbled-records.ts'
import { impliedNames } from '../../resolver/changes/implied-records.ts'
import { repeatedPolicies } from '../../resolver/changes/mail-policies.ts'
import { type RecordSet, relativeName } from '../../resolver/changes/record-sets.ts'
import { foldCase, isWithin, nameText, parseName } from '../../resolver/wire/name.ts'
import { absoluteName } from '../../resolver/wire/zone-file-words.ts'
import { caaObstacle, usualAuthority } from '../../resolver/zone/caa.ts'
import { spfHosts } from '../../resolver/zone/spf.ts'
import { hostOf } from './guard-domain.ts'
import { hasServer, hostText, targetOf, ZoneHosts } from './zone-hosts.ts'

/** The names in `implied` show a site without a record. */
export function zoneWarnings(domain: string, sets: readonly RecordSet[], implied = impliedNames): string[] {
  return [
    ...new Set(targetWarnings(domain, sets, implied)),
    ...sets.flatMap(set => recordWarnings(domain, set)),
    ...sets.flatMap(set => (set.type === 'CAA' ? caaWarnings(domain, set) : [])),
  ]
}

/** Asks the resolver of this machine for the targets of ALIAS records in other zones. Its failure proves nothing. */
export async function aliasWarnings(
  domain: string,
  sets: readonly RecordSet[],
  resolver: Pick<Resolver, 'resolve'> = new Resolver({ timeout: 2000, tries: 1 }),
): Promise<string[]> {
  const lacks = (host: string, type: string): Promise<boolean> =>
    resolver.resolve(host, type).then(
      () => false,
      ({ code }) => code === 'ENOTFOUND' || code === 'ENODATA',
    )
  const check = async ({ name }: RecordSet, entry: Entry): Promise<string[]> => {
    if (isWithin(targetOf('ALIAS', entry), parseName(domain))) return []
    const isMissing = (await lacks(entry.data, 'A')) && (await lacks(entry.data, 'AAAA'))
    return isMissing
      ? [`${hostOf(name, domain)} is an ALIAS to ${entry.data}, for which no address is found`]
      : []
  }
  const aliases = sets.filter(({ type }) => type === 'ALIAS')
  return (await Promise.all(aliases.flatMap(set => set.entries.map(entry => check(set, entry))))).flat()
}

/** Edges choose the site by the requested host, so an alias to a site of the network only supplies addresses. */
export function siteAliasWarnings(domain: string, sets: readonly RecordSet[], suffix: string): string[] {
  return sets.flatMap(({ name, type, entries }) =>
    (type === 'CNAME' || type === 'ALIAS' ? entries : []).flatMap(entry => {
      const [site, ...parent] = nameText(targetOf(type, entry)).split('.')
      if (parent.join('.') !== `${suffix}.`) return []
      return `the ${type} of ${hostOf(name, domain)} does not select the site ${site}: replace it with SITE ${site}`
    }),
  )
}

/** An alias such as `imap` follows its target to the edges, although no change names it. */
export function movedAliasWarnings(
  domain: string,
  before: readonly RecordSet[],
  after: readonly RecordSet[],
): string[] {
  const [old, zone] = [new ZoneHosts(domain, before), new ZoneHosts(domain, after)]
  const moved = after.filter(({ name, type }) => {
    if ((type !== 'CNAME' && type !== 'ALIAS') || impliedNames.includes(name)) return false
    const host = absoluteName(name, zone.apex)
    const [former, now] = [old.follow(host), zone.follow(host)]
    return hasServer(former) && now.kind === 'site' && former.path[1] === now.path[1]
  })
  if (moved.length === 0) return []
  const hosts = listed(moved.map(({ name }) => hostOf(name, domain)))
  return [
    `these aliases move to the edges too, which serve only HTTP: ${hosts}. ` +
      'If one is for mail or another service, give it the address of its server',
  ]
}

function* targetWarnings(
  domain: string,
  sets: readonly RecordSet[],
  implied: readonly string[],
): Generator<string> {
  const hosts = new ZoneHosts(domain, sets)
  const { apex } = hosts
  const showsSite = (host: string): boolean => {
    const name = unlessFault(() => foldCase(parseName(host)))
    return name !== undefined && hosts.follow(name).kind === 'site'
  }
  for (const { name, type, entries } of sets) {
    for (const { data } of type === 'TXT' ? entries : [])
      for (const host of spfHosts(hostOf(name, domain), data).filter(showsSite))
        yield `the SPF record of ${hostOf(name, domain)} allows mail from the addresses of ${host}, which are ` +
          'those of the edges: replace "a" with "ip4:" and "ip6:" for the servers that send your mail'
    for (const { data } of type === 'SRV' ? entries : []) {
      const [, , port, host] = data.split(' ')
      if (port === '80' || port === '443') continue
      const what = `${hostOf(name, domain)} SRV names ${host!.slice(0, -1)}`
      if (showsSite(host!)) yield `${what}, which shows a site, and edges do not serve port ${port}`
    }
    if (type !== 'MX' && type !== 'CNAME' && type !== 'ALIAS') continue
    for (const target of entries.map(entry => targetOf(type, entry))) {
      const { kind, path, sets: ends } = hosts.follow(target)
      if (kind === 'addresses' || kind === 'foreign') continue
      const end = path.at(-1)!
      const host = hostText(target)
      const isSite = kind === 'site'
      if (type === 'MX') {
        yield `the mail server ${host} ${isSite ? 'shows a site, and edges accept no mail' : 'has no address record'}`
        continue
      }
      if (isSite || implied.includes(relativeName(end, apex))) continue
      const what = `the ${type} of ${hostOf(name, domain)} points to ${host}`
      const hint = 'a host of another zone needs a trailing dot'
      if (end === apex) yield `${what}, which has no address`
      else if (type === 'ALIAS') yield `${what}, which has no address; ${hint}`
      else if (ends.length === 0) yield `${what}, which does not exist; ${hint}`
    }
  }
}

/** Returns what keeps mail from arriving, or makes receivers ignore a policy. */
export function mailProblems(domain: string, sets: readonly RecordSet[], suffix: string): string[] {
  const hosts = new ZoneHosts(domain, sets, suffix)
  return sets.flatMap(set => {
    const servers = set.type === 'MX' ? hosts.mailServers(set.name) : []
    const [first] = servers
    if (first === undefined || servers.find(hasServer)?.preference === first.preference)
      return set.type === 'TXT' ? recordWarnings(domain, set) : []
    const why = first.kind === 'site' ? 'shows a site' : 'has no address'
    return (
      `mail for ${hostOf(set.name, domain)} does not reach its server, because ${hostText(first.path[0]!)} ${why}: ` +
      'give the mail server a name with its own A or AAAA record, and use that name in the MX record'
    )
  })
}

function recordWarnings(domain: string, set: RecordSet): string[] {
  const host = hostOf(set.name, domain)
  return [
    ...repeatedPolicies(set).map(
      kind => `${host} has several ${kind} records, so mail servers accept none: keep one`,
    ),
    ...garbledRecords(host, set),
  ]
}

function caaWarnings(domain: string, { name, entries }: RecordSet): string[] {
  const records = entries.map(({ data }) => data)
  const hasWildcardRule = records.some(record => /^\d+ issuewild /i.test(record))
  return (['issue', 'issuewild'] as const).flatMap(tag => {
    const obstacle = caaObstacle(records, tag, usualAuthority)
    // Fixing `issue` also fixes wildcards, unless they have their own rule.
    if (obstacle === undefined || (tag === 'issuewild' && !hasWildcardRule)) return []
    const fix = `inxt domain dns add ${domain} ${name} CAA 0 ${tag} ${usualAuthority}`
    return `the CAA records of ${hostOf(name, domain)} ${obstacle}. If the edges use it, run: ${fix}`
  })
}
