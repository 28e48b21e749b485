// Answers that the resolver gives by itself, and checks of those that come from elsewhere.
//
// Special names never leave this machine: `localhost` is this machine (RFC 6761 §6.3), and no server of the Internet
// knows `.local`, `.onion`, `.invalid` or the reverse names of private networks (RFC 6303).
//
// An answer from elsewhere is blocked if one of its aliases is, and if a public name has a private address: a page
// could reach devices in the local network through it (DNS rebinding).

import { addressText, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import {
  childOf,
  foldCase,
  isWithin,
  labelCount,
  type Name,
  nameText,
  parentOf,
  parseName,
  rootName,
} from '../../resolver/wire/name.ts'
import type { RecordData } from '../../resolver/wire/rdata.ts'
import { hintedAddresses, serviceTarget } from '../../resolver/wire/svcparams.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import { type BlockedNames, blocksAnything, type Decision } from '../filter/blocked-names.ts'
import { blockAllRule, type ClientFilter, isUnblocked, ruleFor } from '../filter/client-filter.ts'
import type { Rewrite } from '../filter/rewrite-rules.ts'
import { safeSearchHost, safeSearchSource } from '../filter/safe-search.ts'
import { privateReverseZones } from './local-domains.ts'
import { isDnsblAnswer, mayBePrivate } from './private-address-users.ts'
import type { Resolution } from './recursor.ts'
import { localResolution } from './responder.ts'
import { isTimeServer } from './time-servers.ts'

type BlockedAnswer = keyof typeof blockedAnswers

/** Functions called for each query, so that changes take effect. */
export interface LocalAnswersOptions {
  /** Returns the rules for the client with this address. */
  readonly filterOf: (client: string) => ClientFilter
  /** Defaults to `zero`. */
  readonly blockedAnswer?: () => BlockedAnswer
  /** Returns the system clock in ms. Without it, TTLs ignore the end of a filter. */
  readonly now?: () => number
  readonly hosts: () => BlockedNames['hosts']
  /** Returns whether this name of `hosts` keeps its public records of other types. */
  readonly hasPublicRecords?: (owner: Name) => boolean
  /** Returns the user's own records, by name in lower case. */
  readonly records: () => ReadonlyMap<Name, readonly Rrset[]>
  /** Returns whether the user or the local network answers for the name, which may then be a special name. */
  readonly isPrivate: (name: Name, client: string) => boolean
  /** Like `isPrivate`, which is the default, but false for a domain that is forwarded to a server on the Internet. */
  readonly isAtHome?: (name: Name, client: string) => boolean
}

const localTtlS = 60
/** Short, because people change their lists when a page does not work. */
const blockedTtlS = 10
const wildcardLabel = '\x01*'
const localhost = parseName('localhost')
/** A forwarder would name its own encrypted server there, and devices would change to that (RFC 9462 §6.4). */
const resolverArpa = parseName('resolver.arpa')
const reverseZones = { 4: parseName('in-addr.arpa'), 16: parseName('ip6.arpa') }
const missingNames = [
  ...['local', 'onion', 'invalid'].map(parseName),
  ...['254.169', '0', '127'].map(network => parseName(`${network}.in-addr.arpa`)),
  ...['8', '9', 'a', 'b'].map(digit => parseName(`${digit}.e.f.ip6.arpa`)),
  ...privateReverseZones,
]
/** One test spares most names the comparison with each special name. */
const specialEnding = /(?:localhost|local|onion|invalid|arpa)$/
/** Firefox and Apple's devices bypass a resolver unless it gives these names a negative answer. */
const canaries = new Set(
  ['use-application-dns.net', 'mask.icloud.com', 'mask-h2.icloud.com'].map(text => parseName(text)),
)
const blockedAnswers = {
  zero: { rcode: rcodes.NOERROR, addresses: [parseIpv4('0.0.0.0')!, parseIpv6('::')!] },
  nxdomain: { rcode: rcodes.NXDOMAIN, addresses: [] },
  nodata: { rcode: rcodes.NOERROR, addresses: [] },
  refused: { rcode: rcodes.REFUSED, addresses: [] },
} satisfies Record<string, Rewrite>
const serviceTypes: readonly number[] = [types.HTTPS, types.SVCB]
const hostTypes: readonly number[] = [types.A, types.AAAA, ...serviceTypes]
/** Types that could lead a client to the public server of a name with a local address. */
const replacedTypes: readonly number[] = [types.A, types.AAAA, types.CNAME, types.ANY, ...serviceTypes]
/** Types that an alias does not take over from its target. */
const structuralTypes: readonly number[] = [types.CNAME, types.DNAME, types.SOA, types.NS]
const loopback = [parseIpv4('127.0.0.1')!, parseIpv6('::1')!]
const loopbackNames = new Set(loopback.map(reverseName))

/** Returns a set of those `addresses` that are of the type, or nothing. */
function addressSets(name: Name, type: number, addresses: readonly Uint8Array[], ttlS: number): Rrset[] {
  const length = type === types.A ? 4 : type === types.AAAA ? 16 : 0
  const data = addresses
    .filter(bytes => bytes.length === length)
    .map((bytes): RecordData => ({ kind: 'address', bytes }))
  return data.length === 0 ? [] : [{ name, type, ttlS, data, signatures: [] }]
}

/** Clients keep a negative answer only if it has an SOA record (RFC 2308 §5). */
function ownAnswer(
  name: Name,
  rcode: number,
  answers: readonly Rrset[],
  facts: Parameters<typeof localResolution>[2],
): Resolution {
  const isNegative = answers.length === 0 && (rcode === rcodes.NOERROR || rcode === rcodes.NXDOMAIN)
  if (!isNegative) return localResolution(rcode, answers, facts)
  const { ttlS } = facts
  const times = { refreshS: ttlS, retryS: ttlS, expireS: ttlS, negativeS: ttlS }
  const data = { kind: 'authority', primary: localhost, mailbox: localhost, serial: 1, ...times } as const
  const soa = { name: parentOf(name), type: types.SOA, ttlS, data: [data], signatures: [] }
  return localResolution(rcode, [], { ...facts, authorities: [soa] })
}

export function createLocalAnswers(options: LocalAnswersOptions) {
  const { filterOf, hosts, records, isPrivate, isAtHome = isPrivate, blockedAnswer, now } = options

  const blocked = (name: Name, type: number, rule: Decision, detail = ''): Resolution => {
    const { rcode, addresses } = rule.rewrite ?? blockedAnswers[blockedAnswer?.() ?? 'zero']
    const source = `blocked by ${listOf(rule)}${detail}`
    const facts = { ttlS: blockedTtlS, source, reason: { code: reasons.blocked, text: source }, rule }
    return ownAnswer(name, rcode, addressSets(name, type, addresses, blockedTtlS), facts)
  }

  /** Exempts time servers, because a machine with a wrong clock needs one to leave the time of the schedule. */
  const blockAllFor = (filter: ClientFilter, name: Name, client: string): Decision | undefined => {
    const rule = blockAllRule(filter, name)
    return rule === undefined || isAtHome(name, client) || isTimeServer(name) ? undefined : rule
  }

  /** Returns whether the name may have a private address. */
  const mayLeadHome = (filter: ClientFilter, name: Name, client: string): boolean =>
    isPrivate(name, client) || mayBePrivate(name) || isUnblocked(filter, name)

  /** Returns a blocked answer if the client may not have `resolution`. */
  const objectionTo = (name: Name, resolution: Resolution, filter: ClientFilter, client: string) => {
    const { answers, reason: given } = resolution
    let inner: Uint8Array | undefined
    for (const set of answers) {
      for (const data of set.data) {
        if (data.kind === 'address' && isPrivateAddress(data.bytes) && !isDnsblAnswer(name, set.data))
          inner = data.bytes
        else if (data.kind === 'raw' && serviceTypes.includes(set.type))
          inner ??= hintedAddresses(data.bytes).find(isPrivateAddress)
      }
      for (const target of targetsOf(set)) {
        const decision = ruleFor(filter, foldCase(target))
        // An exception for the name covers its aliases. The answer has no address, because anybody can make such an
        // alias, and would get 0.0.0.0 for a name of their own.
        if (decision?.isBlocked && ruleFor(filter, name) === undefined)
          return blocked(name, types.CNAME, decision, `, for its alias ${nameText(target)}`)
      }
    }
    const schedule = blockAllFor(filter, name, client)
    if (schedule && mayLeadHome(filter, name, client) && !answers.every(staysAtHome))
      return blocked(name, answers.at(-1)!.type, schedule)
    if (inner === undefined || mayLeadHome(filter, name, client)) return undefined
    const text = `${nameText(name)} has the private address ${addressText(inner)}`
    const reason = given?.code === reasons.filtered ? given : { code: reasons.blocked, text }
    const source = 'protection of private addresses'
    return ownAnswer(name, rcodes.NOERROR, [], { ttlS: blockedTtlS, source, reason })
  }

  /** Devices must not keep an address when a schedule begins, or a pause ends. */
  const endingWith = ({ endsAt }: ClientFilter, resolution: Resolution): Resolution =>
    endsAt === undefined || now === undefined
      ? resolution
      : withTtlMax(resolution, Math.max(0, Math.floor((endsAt - now()) / 1000)))

  const answerByRules = (name: Name, type: number, client: string): Resolution | undefined => {
    const filter = filterOf(client)
    const decision = ruleFor(filter, name)
    if (canaries.has(name) && (decision?.isBlocked ?? restrictsAnything(filter)))
      return canary(name, decision)
    if (decision?.rewrite && !decision.isBlocked)
      return rewritten(name, type, decision.rewrite, `rewritten by ${listOf(decision)}`)
    if (decision?.isBlocked) return blocked(name, type, decision)
    const special = specialName(name, type)
    if (special) return special.rcode === rcodes.NXDOMAIN && isPrivate(name, client) ? undefined : special
    const schedule = blockAllFor(filter, name, client)
    const alias = filter.hasSafeSearch ? safeSearchHost(name, type) : undefined
    // Only its addresses show whether a public name belongs to the home.
    if (schedule && (alias || !mayLeadHome(filter, name, client))) return blocked(name, type, schedule)
    return alias && rewritten(name, type, { alias, addresses: [] }, safeSearchSource)
  }

  const staysPublic = (name: Name, type: number, client: string): boolean =>
    !replacedTypes.includes(type) &&
    options.hasPublicRecords?.(ownerOf(name, hosts(), records())) === true &&
    answerByRules(name, type, client) === undefined

  /** Removes NXDOMAIN and aliases from a name with a local address, because caches apply both to all its types. */
  const besideLocalAddress = (name: Name, resolution: Resolution): Resolution => {
    const { rcode, answers } = resolution
    if (rcode !== rcodes.NXDOMAIN && !answers.some(set => set.type === types.CNAME)) return resolution
    if (hosts().size === 0 || !hosts().has(ownerOf(name, hosts(), records()))) return resolution
    return {
      ...resolution,
      rcode: rcodes.NOERROR,
      answers: answers
        .filter(set => !structuralTypes.includes(set.type))
        .map(set => ({ ...set, name, signatures: [] })),
      authorities: [],
      security: resolution.security === 'bogus' ? 'bogus' : 'insecure',
    }
  }

  return {
    /** `name` is in lower case. Returns undefined if others must be queried. */
    answer(name: Name, type: number, client: string): Resolution | undefined {
      const own = ownRecords(name, type, hosts(), records())
      if (own === undefined) return answerByRules(name, type, client)
      return own.answers.length === 0 && staysPublic(name, type, client) ? undefined : own
    },
    /** Returns the answer that a client may have in place of `resolution`. */
    inspect(name: Name, resolution: Resolution, client: string): Resolution {
      const filter = filterOf(client)
      return besideLocalAddress(
        name,
        objectionTo(name, resolution, filter, client) ?? endingWith(filter, resolution),
      )
    },
    /** Like `inspect`, for a name of a network or of ENS. Its private address does not make it one of the home. */
    inspectProved(name: Name, type: number, resolution: Resolution, client: string): Resolution {
      const filter = filterOf(client)
      const schedule = blockAllFor(filter, name, client)
      return besideLocalAddress(
        name,
        schedule ? blocked(name, type, schedule) : endingWith(filter, resolution),
      )
    },
  }
}

const noTargets: readonly Name[] = []

/** Returns the other hosts to which a set leads. The address hints of an HTTPS record would bypass their blocks. */
function targetsOf({ type, data }: Rrset): readonly Name[] {
  if (type !== types.CNAME && !serviceTypes.includes(type)) return noTargets
  return data
    .map(one => (one.kind === 'raw' ? serviceTarget(one.bytes) : one.kind === 'host' ? one.host : rootName))
    .filter(target => target !== rootName)
}

function restrictsAnything(filter: ClientFilter): boolean {
  return filter.hasSafeSearch || filter.hasSchedules || blocksAnything(filter.unpaused ?? filter)
}

function staysAtHome({ type, data }: Rrset): boolean {
  return type === types.CNAME || data.every(one => one.kind === 'address' && isPrivateAddress(one.bytes))
}

function withTtlMax(resolution: Resolution, ttlMaxS: number): Resolution {
  const { answers, ttlS } = resolution
  if (answers.every(set => set.ttlS <= ttlMaxS)) return resolution
  return {
    ...resolution,
    answers: answers.map(set => ({ ...set, ttlS: Math.min(set.ttlS, ttlMaxS) })),
    ttlS: Math.min(ttlS, ttlMaxS),
  }
}

/** Names the list for clients, without disclosing the rest of its path or URL. */
export const shortListName = (file: string): string => file.replace(/\?.*/, '').replace(/^.*[/\\](?=.)/, '')
/** The rules of a client are named after it, and its name may look like a path. */
const listOf = ({ source }: Decision): string =>
  /^(rules|schedule \d+) of /.test(source) ? source : shortListName(source)

function canary(name: Name, rule: Decision | undefined): Resolution {
  const source = 'blocked, so that devices do not bypass this resolver'
  const reason = { code: reasons.blocked, text: source }
  return ownAnswer(name, rcodes.NXDOMAIN, [], { ttlS: blockedTtlS, source, reason, ...(rule && { rule }) })
}

function rewritten(
  name: Name,
  type: number,
  { alias, addresses }: Omit<Rewrite, 'rcode'>,
  source: string,
): Resolution {
  const answers =
    alias === undefined
      ? addressSets(name, type, addresses, localTtlS)
      : [{ ...hostSet(name, alias), type: types.CNAME }]
  return localResolution(rcodes.NOERROR, answers, { ttlS: localTtlS, source })
}

/** Returns undefined if the user has no record for the name. */
export function ownRecords(
  name: Name,
  type: number,
  hosts: BlockedNames['hosts'],
  records: ReadonlyMap<Name, readonly Rrset[]>,
): Resolution | undefined {
  if (hosts.size + records.size === 0) return undefined
  const owner = ownerOf(name, hosts, records)
  const sets = records.get(owner)?.map(set => (owner === name ? set : { ...set, name }))
  const addresses = hosts.get(owner)
  const host = type === types.PTR && sets === undefined ? hostAt(name, hosts) : undefined
  if (sets === undefined && addresses === undefined && host === undefined) return undefined
  const answers = (sets ?? []).filter(set => set.type === type || set.type === types.CNAME)
  answers.push(...addressSets(name, type, addresses ?? [], localTtlS))
  if (host !== undefined) answers.push(hostSet(name, host))
  return localResolution(rcodes.NOERROR, answers, { ttlS: localTtlS, source: 'local records' })
}

/**
 * Returns the wildcard that answers for `name`, or else `name`. A closer name with records hides the wildcard of a zone
 * file (RFC 4592), but not that of a hosts file.
 */
function ownerOf(
  name: Name,
  hosts: BlockedNames['hosts'],
  records: ReadonlyMap<Name, readonly Rrset[]>,
): Name {
  if (hosts.has(name) || records.has(name)) return name
  let isHidden = false
  for (let at = parentOf(name); at !== ''; at = parentOf(at)) {
    const wildcard = `${wildcardLabel}${at}` as Name
    if (hosts.has(wildcard) || (!isHidden && records.has(wildcard))) return wildcard
    isHidden ||= records.has(at)
  }
  return name
}

/** Returns the first name of a hosts file with the address that a reverse name stands for. */
function hostAt(name: Name, hosts: BlockedNames['hosts']): Name | undefined {
  for (const [host, addresses] of hosts)
    if (!host.startsWith(wildcardLabel) && addresses.some(bytes => reverseName(bytes) === name)) return host
  return undefined
}

/** Follows RFC 1035 §3.5 and RFC 3596 §2.5. */
export function reverseName(bytes: Uint8Array): Name {
  const labels = bytes.length === 4 ? Array.from(bytes, String) : [...Buffer.from(bytes).toString('hex')]
  return labels.reduce<Name>((name, label) => childOf(label, name), reverseZones[bytes.length as 4 | 16])
}

function hostSet(name: Name, host: Name): Rrset {
  return { name, type: types.PTR, ttlS: localTtlS, data: [{ kind: 'host', host }], signatures: [] }
}

export function specialName(name: Name, type: number): Resolution | undefined {
  if (!specialEnding.test(name)) return undefined
  const facts = { ttlS: localTtlS, source: 'special names' }
  if (isWithin(name, localhost))
    return localResolution(rcodes.NOERROR, addressSets(name, type, loopback, localTtlS), facts)
  if (loopbackNames.has(name))
    return localResolution(rcodes.NOERROR, type === types.PTR ? [hostSet(name, localhost)] : [], facts)
  if (isWithin(name, resolverArpa)) return ownAnswer(name, rcodes.NOERROR, [], facts)
  const isMissing = missingNames.some(missing => isWithin(name, missing))
  return isMissing ? localResolution(rcodes.NXDOMAIN, [], facts) : undefined
}

/** Denies the address of a name such as `wpad`. Other types pass, because validators ask them of top-level domains. */
export function bareName(name: Name, type: number): Resolution | undefined {
  if (labelCount(name) !== 1 || !hostTypes.includes(type)) return undefined
  const source = 'special names: no public forwarder gets a name without a dot'
  return ownAnswer(name, rcodes.NXDOMAIN, [], { ttlS: localTtlS, source })
}

/** Private, link-local and loopback addresses count (RFC 1918, 3927, 4193, 4291). 0.0.0.0 and :: reach loopback too. */
function isPrivateAddress(bytes: Uint8Array): boolean {
  const isMapped =
    bytes.length === 16 && bytes.subarray(0, 10).every(byte => byte === 0) && bytes[10] === 0xff
  const [a, b] = (isMapped ? bytes.subarray(12) : bytes) as unknown as [number, number]
  if (bytes.length === 4 || isMapped) {
    if (a === 172) return b >= 16 && b < 32
    return a === 0 || a === 10 || a === 127 || (a === 192 && b === 168) || (a === 169 && b === 254)
  }
  return (
    (a & 0xfe) === 0xfc ||
    (a === 0xfe && (b & 0xc0) === 0x80) ||
    bytes.subarray(0, 12).every(byte => byte === 0)
  )
}
