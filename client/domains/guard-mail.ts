// Refuses changes after which the mail of a domain would no longer arrive, or no longer be accepted.
//
// Only MX records say that a name gets mail. Most hosts without one have no mail server, so their addresses may change.

import { Fault, unlessFault } from '../../base/fault.ts'
import { typedLine } from '../../base/io/shell.ts'
import { impliedNames } from '../../resolver/changes/implied-records.ts'
import { policyText, requireLegiblePolicies } from '../../resolver/changes/mail-policies.ts'
import { addressKinds, type RecordSet, setKey } from '../../resolver/changes/record-sets.ts'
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
    throw new Fault('dns/drops-mail', `${hosts} would have no mail server: ${broken[0]!.why}`, {
      hint: keepMailHint(change, old, zone, broken),
      terminalHint: override,
    })
  }
  for (const set of after) requireOtherUsesKept(domain, old, zone, set)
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
  { network }: MailChange,
  apex: Name,
  former: Destination | undefined,
  now: Destination,
): boolean {
  if (former?.kind !== 'addresses' || !now.path.some(host => isWebsite(host, apex))) return false
  const isEdge = (server: string): boolean =>
    network?.edges.some(({ address }) => address === server) === true
  return now.kind === 'foreign' || (now.servers.some(isEdge) && !former.servers.some(isEdge))
}

const isWebsite = (host: Name, apex: Name): boolean =>
  impliedNames.some(name => host === unlessFault(() => absoluteName(name, apex)))

function keepMailHint(
  change: MailChange,
  old: ZoneHosts,
  zone: ZoneHosts,
  broken: readonly BrokenMail[],
): string {
  const { domain, isEdit } = change
  const { former } = broken[0]!
  const name = former && freeMailHost(old, zone, former)
  if (former === undefined || name === undefined) return ownNameHint
  const isForeign = former.kind === 'foreign'
  const target = isForeign ? former.servers[0]! : hostOf(name, domain)
  const addresses = former.sets.filter(({ type }) => type === 'A' || type === 'AAAA')
  const moved = broken.flatMap(({ name, former: one }) =>
    one !== undefined && `${one.servers}` === `${former.servers}` ? { ...one, name } : [],
  )
  const lines = [
    ...addresses.flatMap(({ type, entries }) =>
      isEdit
        ? typedLine(['inxt', 'domain', 'dns', 'set', domain, name, type, ...entries.map(({ data }) => data)])
        : entries.map(({ data }) => `${name} ${type} ${data}`),
    ),
    ...moved.map(({ name, preference, entry }) =>
      isEdit
        ? typedLine([
            'inxt',
            'domain',
            'dns',
            'add',
            domain,
            name,
            'MX',
            `${preference}`,
            target,
            '--instead-of',
            entry.data,
          ])
        : `${name} MX ${preference} ${target}.`,
    ),
  ]
  const last = isEdit ? 'Then repeat this change.' : 'Put these records in place of the present ones.'
  return [
    'To keep the mail, give its server a name of its own:',
    ...lines.map(line => `  ${line}`),
    last,
  ].join('\n')
}

/** Returns a name that the change leaves alone, and that is unused or already leads to the same server. */
function freeMailHost(old: ZoneHosts, zone: ZoneHosts, server: MailServer): string | undefined {
  return mailHostNames.find(name => {
    const host = unlessFault(() => absoluteName(name, zone.apex))
    if (host === undefined || JSON.stringify(old.setsAt(host)) !== JSON.stringify(zone.setsAt(host)))
      return false
    const isUsed = old.setsAt(host).some(({ type }) => type === 'NS' || addressKinds.includes(type))
    return !isUsed || `${old.follow(host).servers}` === `${server.servers}`
  })
}

/** SRV and SPF records also mean the server behind a host, and not the site that replaces it. */
function requireOtherUsesKept(domain: string, old: ZoneHosts, zone: ZoneHosts, set: RecordSet): void {
  const owner = hostOf(set.name, domain)
  const replaced = (text: string): readonly string[] => {
    const host = unlessFault(() => foldCase(parseName(text)))
    return host !== undefined && zone.follow(host).kind === 'site' ? old.follow(host).servers : []
  }
  const refuse = (what: string, hint: string): never => {
    const meaning = 'The host would have the addresses of the edges, so nothing was changed.'
    throw new Fault('dns/drops-mail', what, { meaning, hint, terminalHint: override })
  }
  for (const { data } of set.type === 'SRV' ? set.entries : []) {
    const [, , port, host] = data.split(' ')
    const servers = port === '80' || port === '443' ? [] : replaced(host!)
    if (servers.length > 0)
      refuse(
        `${owner} SRV would lose its server: edges do not serve port ${port} of ${host!.slice(0, -1)}`,
        `Give ${servers.join(', ')} a name of its own first, and use that name in the SRV record.`,
      )
  }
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

/** Checks only the records that `before` lacks, so that a stored zone can still be changed. Fault input/invalid. */
export function requireNewPoliciesLegible({ domain, before, after }: MailChange): void {
  const known = new Map(before.map(set => [setKey(set), set.entries]))
  for (const set of after) {
    const entries = set.entries.filter(({ data }) => !known.get(setKey(set))?.some(one => one.data === data))
    requireLegiblePolicies(hostOf(set.name, domain), { ...set, entries })
  }
}
