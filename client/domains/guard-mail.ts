// Refuses changes after which the mail of a domain would no longer arrive, or no longer be accepted.
//
// Only MX records say that a name gets mail. Most hosts without one have no mail server, so their addresses may change.

import { Fault, unlessFault } from '../../base/fault.ts'
import { typedLine } from '../../base/io/shell.ts'
import { impliedNames } from '../../resolver/changes/implied-records.ts'
import { policyText } from '../../resolver/changes/mail-policies.ts'
import { addressKinds, type RecordSet } from '../../resolver/changes/record-sets.ts'
import { foldCase, type Name, parseName } from '../../resolver/wire/name.ts'
import { absoluteName } from '../../resolver/wire/zone-file-words.ts'
import { spfHosts } from '../../resolver/zone/spf.ts'
import { type Advice, hostOf } from './guard-domain.ts'
import { type Destination, hasServer, hostText, type MailServer, ZoneHosts } from './zone-hosts.ts'

export interface MailChange {
  readonly domain: string
  readonly before: readonly RecordSet[]
  readonly after: readonly RecordSet[]
  readonly network?: { readonly suffix: string; readonly edges: readonly { readonly address: string }[] }
  /** Names that a zone file gives the addresses of edges, beside those of the website. */
  readonly siteNames?: readonly string[] | undefined
  /** Whether commands change the records. Otherwise they come from a file or a server. */
  readonly isEdit?: boolean
}

/** Names to propose for a mail server. An excerpt must have them, or one that is in use would seem free. */
export const mailHostNames = ['mail', 'mx', 'mailhost']
const ownNameHint =
  'Give the mail server a name with its own A or AAAA record first, and use that name in the MX record.'
const override = 'Or use --drop-mx if this is what you want.'

/** Fault dns/drops-mail. `advice` is for the removal of all MX records. */
export function requireMailKept(change: MailChange, advice: Advice = {}): void {
  const { domain, before, after, network } = change
  const namesOf = (sets: readonly RecordSet[]): Set<string> =>
    new Set(sets.filter(({ type, entries }) => type === 'MX' && entries.length > 0).map(({ name }) => name))
  const lost = [...namesOf(before).difference(namesOf(after))].map(name => hostOf(name, domain))
  if (lost.length > 0)
    throw new Fault('dns/drops-mail', `${lost.join(', ')} would lose all MX records`, advice)
  const old = new ZoneHosts(domain, before, network?.suffix)
  const zone = new ZoneHosts(domain, after, network?.suffix)
  const broken = [...namesOf(after)].flatMap(name => brokenMail(change, old, zone, name) ?? [])
  if (broken.length > 0) {
    const hosts = broken.map(({ name }) => hostOf(name, domain)).join(', ')
    const records = broken.flatMap(({ name, former }): ServerRecord[] =>
      former ? [{ name, type: 'MX', data: former.entry.data, former }] : [],
    )
    throw new Fault('dns/drops-mail', `${hosts} would have no mail server: ${broken[0]!.why}`, {
      hint: keepServerHint(change, old, zone, records) ?? ownNameHint,
      terminalHint: override,
    })
  }
  requireServicesKept(change, old, zone)
  for (const set of after) requireSendersKept(domain, old, zone, set)
}

/** Returns the hosts that lead to a server before the change, and to none afterwards. */
export function endedServers(change: MailChange): Set<Name> {
  const { domain, before, after, network } = change
  const old = new ZoneHosts(domain, before, network?.suffix)
  const zone = new ZoneHosts(domain, after, network?.suffix)
  const hosts = new Set(before.map(({ name }) => absoluteName(name, zone.apex)))
  return new Set(
    [...hosts].filter(host => {
      const [former, now] = [old.follow(host), zone.follow(host)]
      return hasServer(former) && (!hasServer(now) || leavesWithWebsite(change, zone.apex, former, now))
    }),
  )
}

/** `sets` are those of another domain. Fault dns/drops-mail if all its preferred servers are among `ended`. */
export function requireOtherMailKept(
  ended: ReadonlySet<Name>,
  domain: string,
  sets: readonly RecordSet[],
): void {
  const zone = new ZoneHosts(domain, sets)
  for (const { name } of sets.filter(({ type }) => type === 'MX')) {
    const servers = zone.mailServers(name)
    const hosts = servers
      .filter(one => one.preference === servers[0]!.preference)
      .map(({ path }) => path.at(-1)!)
    if (hosts.length === 0 || !hosts.every(host => ended.has(host))) continue
    const what = `${hostOf(name, domain)} would have no mail server: its MX record leads to ${hostText(hosts[0]!)}`
    throw new Fault('dns/drops-mail', what, { hint: ownNameHint, terminalHint: override })
  }
}

interface BrokenMail {
  readonly name: string
  readonly why: string
  /** The server as it was, if the same MX record still names it. */
  readonly former: MailServer | undefined
}

function brokenMail(
  change: MailChange,
  old: ZoneHosts,
  zone: ZoneHosts,
  name: string,
): BrokenMail | undefined {
  const [earlier, servers] = [old.mailServers(name), zone.mailServers(name)]
  const formerOf = ({ path }: MailServer) => earlier.find(one => one.path[0] === path[0])
  const works = (server: MailServer): boolean =>
    hasServer(server) && !leavesWithWebsite(change, zone.apex, formerOf(server), server)
  const [first] = servers
  const receiver = servers.find(works)
  if (receiver !== undefined && receiver.preference === first!.preference) return undefined
  const former = first && formerOf(first)
  const receivedBy = earlier.find(hasServer)
  // A backup only queues mail for the preferred server, unless it is the same machine.
  const isSame = receiver?.servers.some(server => receivedBy?.servers.includes(server))
  const isLost = receivedBy !== undefined && !isSame
  if (!isLost && (first?.kind !== 'site' || former !== undefined)) return undefined
  if (first === undefined) return { name, why: 'a null MX record refuses all mail', former }
  const fate = {
    site: 'would show a site, and edges accept no mail',
    nothing: 'would have no address',
    foreign: `would follow the website to ${first.servers[0]}`,
    addresses: 'would have the addresses of edges, which accept no mail',
  }[first.kind]
  return {
    name,
    why: `${hostText(first.path[0]!)} ${fate}`,
    former: former && hasServer(former) ? former : undefined,
  }
}

/** A website moves to another provider by an alias, and to the edges by their addresses. Neither moves its mail. */
function leavesWithWebsite(
  { network, siteNames = [] }: MailChange,
  apex: Name,
  former: Destination | undefined,
  now: Destination,
): boolean {
  const isSite =
    now.path.some(host => isWebsite(host, apex)) || now.sets.some(({ name }) => siteNames.includes(name))
  if (former?.kind !== 'addresses' || !isSite) return false
  const isEdge = (server: string): boolean =>
    network?.edges.some(({ address }) => address === server) === true
  return now.kind === 'foreign' || (now.servers.some(isEdge) && !former.servers.some(isEdge))
}

const isWebsite = (host: Name, apex: Name): boolean =>
  impliedNames.some(name => host === unlessFault(() => absoluteName(name, apex)))

/** An MX or SRV record, whose last word is a host, and where that host led before the change. */
interface ServerRecord {
  readonly name: string
  readonly type: 'MX' | 'SRV'
  readonly data: string
  readonly former: Destination
}

/** Returns the steps for the records that share the server of the first one, or undefined if no name is free. */
function keepServerHint(
  { domain, isEdit }: MailChange,
  old: ZoneHosts,
  zone: ZoneHosts,
  records: readonly ServerRecord[],
): string | undefined {
  const [first] = records
  const name = first && freeMailHost(old, zone, first.former)
  if (first === undefined || name === undefined) return undefined
  const { kind, servers, sets } = first.former
  const target = kind === 'foreign' ? servers[0]! : hostOf(name, domain)
  const command = (verb: string, ...words: string[]) =>
    typedLine(['inxt', 'domain', 'dns', verb, domain, ...words])
  const isAddress = ({ type }: RecordSet): boolean => type === 'A' || type === 'AAAA'
  const addresses = zone.setsAt(absoluteName(name, zone.apex)).some(isAddress) ? [] : sets.filter(isAddress)
  const moved = records.filter(
    ({ data, former }) => `${former.servers}` === `${servers}` && !data.endsWith(` ${target}.`),
  )
  const lines = [
    ...addresses.flatMap(({ type, entries }) =>
      isEdit
        ? command('set', name, type, ...entries.map(({ data }) => data))
        : entries.map(({ data }) => `${name} ${type} ${data}`),
    ),
    ...moved.map(({ name, type, data }) => {
      const words = [name, type, ...data.split(' ').slice(0, -1), target]
      return isEdit ? command('add', ...words, '--instead-of', data) : `${words.join(' ')}.`
    }),
  ]
  return [
    `To keep the ${first.type === 'MX' ? 'mail' : 'service'}, give its server a name of its own:`,
    ...lines.map(line => `  ${line}`),
    isEdit ? 'Then repeat this change.' : 'Put these records in place of the present ones.',
  ].join('\n')
}

/** Returns a name that the change leaves alone, and that is unused or already leads to the same server. */
function freeMailHost(old: ZoneHosts, zone: ZoneHosts, server: Destination): string | undefined {
  return mailHostNames.find(name => {
    const host = unlessFault(() => absoluteName(name, zone.apex))
    if (host === undefined || JSON.stringify(old.setsAt(host)) !== JSON.stringify(zone.setsAt(host)))
      return false
    const isUsed = old.setsAt(host).some(({ type }) => type === 'NS' || addressKinds.includes(type))
    return !isUsed || `${old.follow(host).servers}` === `${server.servers}`
  })
}

/** Returns where a host led, if the change makes it show a site in place of a server. */
function replacedServer(old: ZoneHosts, zone: ZoneHosts, text: string): Destination | undefined {
  const host = unlessFault(() => foldCase(parseName(text)))
  const former = host !== undefined && zone.follow(host).kind === 'site' ? old.follow(host) : undefined
  return former && hasServer(former) ? former : undefined
}

function refuse(what: string, hint: string): never {
  const meaning = 'The host would have the addresses of the edges, so nothing was changed.'
  throw new Fault('dns/drops-mail', what, { meaning, hint, terminalHint: override })
}

/** An SRV record means the server behind a host, and not the site that replaces it. Shared hosts create several. */
function requireServicesKept(change: MailChange, old: ZoneHosts, zone: ZoneHosts): void {
  const records = change.after.flatMap(({ name, type, entries }) =>
    (type === 'SRV' ? entries : []).flatMap(({ data }): ServerRecord[] => {
      const [, , port, host] = data.split(' ')
      const former = port === '80' || port === '443' ? undefined : replacedServer(old, zone, host!)
      return former ? [{ name, type: 'SRV', data, former }] : []
    }),
  )
  const [first] = records
  if (first === undefined) return
  const [, , port, host] = first.data.split(' ')
  refuse(
    `${hostOf(first.name, change.domain)} SRV would lose its server: ` +
      `edges do not serve port ${port} of ${host!.slice(0, -1)}`,
    keepServerHint(change, old, zone, records) ??
      `Give ${first.former.servers.join(', ')} a name of its own first, and use that name in the SRV record.`,
  )
}

/** So does `a` in an SPF record. */
function requireSendersKept(domain: string, old: ZoneHosts, zone: ZoneHosts, set: RecordSet): void {
  const owner = hostOf(set.name, domain)
  const replaced = (text: string) => replacedServer(old, zone, text)?.servers ?? []
  for (const entry of set.type === 'TXT' ? set.entries : []) {
    const hosts = spfHosts(owner, entry.data)
    // Any other term may allow the same server.
    const hasOtherSenders = / \+?(mx|ip4|ip6|include|exists|ptr|redirect|all)\b/i
    if (hosts.length === 0 || hasOtherSenders.test(policyText(entry))) continue
    if (hosts.every(host => replaced(host).length > 0))
      refuse(
        `the SPF record of ${owner} would allow none of its mail servers`,
        `First replace "a" in that record with "ip4:" and "ip6:" for ${hosts.flatMap(replaced).join(', ')}.`,
      )
  }
}
