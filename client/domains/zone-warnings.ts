// Finds the likely mistakes in a zone that break mail, certificates or a host.

import { Resolver } from 'node:dns/promises'
import { unlessFault } from '../../base/fault.ts'
import type { Entry } from '../../resolver/changes/change.ts'
import { impliedNames } from '../../resolver/changes/implied-records.ts'
import { dataOfEntry, type RecordSet, relativeName } from '../../resolver/changes/record-sets.ts'
import { foldCase, isWithin, type Name, nameText, parentOf, parseName } from '../../resolver/wire/name.ts'
import { absoluteName } from '../../resolver/wire/zone-file-words.ts'
import { caaObstacle, usualAuthority } from '../../resolver/zone/caa.ts'
import { wildcardOf } from '../../resolver/zone/denial-proofs.ts'
import { spfHosts } from '../../resolver/zone/spf.ts'
import { hostOf } from './guard-domain.ts'

const aliasesMax = 8

/** The names in `implied` show a site without a record. */
export function zoneWarnings(domain: string, sets: readonly RecordSet[], implied = impliedNames): string[] {
  return [
    ...new Set(targetWarnings(domain, sets, implied)),
    ...sets.flatMap(set => (set.type === 'TXT' ? policyWarnings(domain, set) : [])),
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

/** Returns the host that an entry of the type MX, CNAME or ALIAS names. */
function targetOf(type: string, entry: Entry): Name {
  return foldCase((dataOfEntry(type, entry) as { host: Name }).host)
}

function* targetWarnings(
  domain: string,
  sets: readonly RecordSet[],
  implied: readonly string[],
): Generator<string> {
  const apex = parseName(domain)
  const byName = Map.groupBy(sets, ({ name }) => absoluteName(name, apex))
  const showsSite = (host: string): boolean => {
    const name = unlessFault(() => foldCase(parseName(host)))
    return name !== undefined && followAliases(byName, apex, name)?.types.includes('SITE') === true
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
      const end = followAliases(byName, apex, target)
      if (end === undefined || end.types.includes('A') || end.types.includes('AAAA')) continue
      const host = nameText(target).slice(0, -1)
      const isSite = end.types.includes('SITE')
      if (type === 'MX') {
        yield `the mail server ${host} ${isSite ? 'shows a site, and edges accept no mail' : 'has no address record'}`
        continue
      }
      if (isSite || implied.includes(relativeName(end.host, apex))) continue
      const what = `the ${type} of ${hostOf(name, domain)} points to ${host}`
      const hint = 'a host of another zone needs a trailing dot'
      if (end.host === apex) yield `${what}, which has no address`
      else if (type === 'ALIAS') yield `${what}, which has no address; ${hint}`
      else if (end.types.length === 0) yield `${what}, which does not exist; ${hint}`
    }
  }
}

/** Returns the host at which the aliases of `first` end, with its types. It is undefined if another zone decides. */
function followAliases(byName: ReadonlyMap<Name, readonly RecordSet[]>, apex: Name, first: Name) {
  for (let host = first, left = aliasesMax; left > 0 && isWithin(host, apex); left--) {
    let sets = byName.get(host)
    for (let name = host; name !== apex; name = parentOf(name)) {
      if (byName.get(name)?.some(({ type }) => type === 'NS' || type === 'DNAME')) return undefined
      sets ??= byName.get(wildcardOf(parentOf(name)))
    }
    const alias = sets?.find(({ type }) => type === 'CNAME' || type === 'ALIAS')
    if (alias === undefined) return { host, types: sets?.map(({ type }) => type) ?? [] }
    host = targetOf(alias.type, alias.entries[0]!)
  }
  return undefined
}

/** Receivers join the strings of a record, and accept one policy of each kind (RFC 7208 §4.5, RFC 7489 §6.6.3). */
function policyWarnings(domain: string, { name, entries }: RecordSet): string[] {
  const texts = entries.map(entry =>
    Buffer.concat((dataOfEntry('TXT', entry) as { strings: readonly Uint8Array[] }).strings).toString(),
  )
  const host = hostOf(name, domain)
  return Object.entries({ SPF: /^v=spf1/i, DMARC: /^v=DMARC1/, DKIM: /^v=DKIM1/ }).flatMap(
    ([kind, start]) => {
      const policies = texts.filter(text => start.test(text))
      if (policies.length > 1)
        return `${host} has several ${kind} records, so mail servers accept none: keep one`
      const isGarbled = policies.some(text => /[^\t -~]|^v=spf1[^ ]/i.test(text))
      return isGarbled
        ? `the ${kind} record of ${host} lacks its spaces or is not ASCII: type it again, in quotes`
        : []
    },
  )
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
