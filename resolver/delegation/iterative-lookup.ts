// An iterative resolver that begins at the root. It finds a domain's delegation at its parent zone, or the answer of a
// name's own zone.
//
// It is a generator (RFC 1034 §5.3.3): it yields a question for one server and receives what has happened since. The
// caller owns sockets and clocks (`run-lookup.ts`). Servers above the parent learn only as much of the name as they
// need (RFC 9156), unless they fail on that. Two servers of the parent are queried if there are two, and must agree; a
// wrong or outdated server makes the result unclear, not false. A limit on questions bounds loops, long chains and
// circular referrals. Rejected: the machine's forwarder, which would have to be trusted.

import { addressText } from '../../base/ip-address.ts'
import { type Random, shuffle } from '../../base/random.ts'
import { types } from '../wire/codes.ts'
import type { Message } from '../wire/message.ts'
import { foldCase, isWithin, labelsOf, type Name, parentOf, rootName } from '../wire/name.ts'
import type { DelegationCache } from './delegation-cache.ts'
import { addressesMax, type Cut, type Host, type Reply } from './read-reply.ts'
import type { ServerTimes } from './server-response-times.ts'
import { type Candidate, type ServerReply, ZonePoll } from './zone-poll.ts'

export interface Question {
  /** IP address. */
  readonly server: string
  readonly name: Name
  readonly type: number
  /** Whether the name is only a suffix of the wanted one (QNAME minimisation). */
  readonly isMinimised?: boolean
  /** Whether the server already failed on this question, so that other query forms should be tried. */
  readonly isRetry?: boolean
}

/** A step without a question waits for the servers that were asked in its poll. */
export interface QueryStep {
  readonly poll: number
  readonly question?: Question
}

/** A message may come from any server of the poll. Undefined means that the awaited servers will not answer. */
export type Received = { readonly server: string; readonly message: Message } | 'overdue' | undefined

export type QuerySteps<T> = Generator<QueryStep, T, Received>

export type LookupResult =
  | {
      readonly kind: 'delegated'
      /** The parent's NS set with its glue, sorted by name. */
      readonly hosts: readonly Host[]
      readonly ttlS: number
      /** RDATA of the parent's DS set; undefined if the parent's servers disagree. */
      readonly ds: readonly Uint8Array[] | undefined
    }
  | { readonly kind: 'undelegated' }
  /** `hosts` are the servers of the zone that gave no usable answer. */
  | { readonly kind: 'unclear'; readonly why: string; readonly hosts?: readonly Host[] }

export interface IteratorOptions {
  readonly cache: DelegationCache
  readonly random: Random
  /** Servers of equal rank are queried in random order. */
  readonly times: Pick<ServerTimes, 'rank' | 'prefersIpv6'>
  /** Servers that are queried only if no other one answers. */
  readonly avoided?: readonly string[] | undefined
  /** Receives every zone cut that is found, and the message of a server of `parent` that contains it. */
  readonly onReferral?: (cut: Cut, message: Message, parent: Name) => void
}

/** A usable response from a server of `zone`. */
export interface ZoneReply {
  readonly zone: Name
  readonly server: string
  readonly message: Message
}

export type RecordsResult = ZoneReply | { readonly kind: 'unclear'; readonly why: string }

/** A normal domain takes 4 to 8 questions with an empty cache, and about 4 more for a host name without glue. */
const questionsMax = 48
/** MAX_MINIMISE_COUNT of RFC 9156 §2.3: number of labels that are revealed one at a time. */
const minimisedMax = 10
/** Maximum nesting of host name lookups. */
const depthMax = 5
/** A referral with many host names must not cause as many look-ups (NXNSAttack, CVE-2020-12662). */
const hostLookupsMax = 5
const aliasesMax = 4
/** Number of silent servers at which the query form becomes the likelier cause. */
const overdueMax = 3
const retriesMax = 2
/** Failures after which QNAME minimisation is turned off for a domain's servers. */
const minimisedFailuresMax = 2
const missingAddressS = 300

/** Makes the root zone from addresses of its servers. Their names are not needed. */
export function rootOf(addresses: readonly string[]): Cut {
  const hosts = addresses.map((address, i) => ({
    name: `\x01${String.fromCharCode(i + 1)}` as Name,
    addresses: [address],
  }))
  return { name: rootName, hosts, ttlS: 0 }
}

/** Finds what the parent of `domain` (not the root) delegates. */
export function* lookUpDelegation(domain: Name, options: IteratorOptions): QuerySteps<LookupResult> {
  const iteration = new Iteration(options)
  const name = foldCase(domain)
  // Questions for NS also reveal a parent that has the same server as the zone above it.
  const first = yield* iteration.followReferrals(name, types.NS, true, types.NS)
  const firstText = delegationText(first.reply, name)
  if (firstText === undefined) return { ...unclear(first), hosts: first.zone.hosts }
  let second: ServerReply | undefined
  if (first.zone.hosts.length > 1) {
    const hosts = first.zone.hosts.filter(host => host.name !== first.host)
    second = (yield* iteration.queryZone({ ...first.zone, hosts }, name, types.NS)).best
    const other = delegationText(second.reply, name)
    if (other === undefined) return unclear(second)
    if (other !== firstText) return { kind: 'unclear', why: 'two servers of the parent disagree' }
  }
  if (!('cut' in first.reply)) return { kind: 'undelegated' }
  const { hosts, ttlS } = first.reply.cut
  const ds = yield* iteration.dsOf(name, second === undefined ? [first] : [first, second])
  return { kind: 'delegated', hosts, ttlS, ds }
}

/** Finds what the zone of `name` answers for `type`; for DS, which belongs to the parent, what the parent answers. */
export function* lookUpRecords(
  name: Name,
  type: number,
  options: IteratorOptions,
): QuerySteps<RecordsResult> {
  const iteration = new Iteration(options)
  const found = yield* iteration.followReferrals(foldCase(name), type, type === types.DS)
  const { zone, server, message, reply } = found
  // A parent that does not know the type DS refers to the child, which is as good as an empty answer.
  if (reply.kind === 'lame' || message === undefined) return unclear(found)
  return { zone: zone.name, server, message }
}

function unclear({ zone, reply }: ServerReply): { readonly kind: 'unclear'; readonly why: string } {
  const other = reply.kind === 'referral' ? 'the answer refers to another zone' : 'it has no authority'
  const why = reply.kind === 'lame' ? reply.why : other
  const text = labelsOf(zone.name).join('.')
  return {
    kind: 'unclear',
    why: `no server of ${text === '' ? 'the root' : text} gave a usable answer: ${why}`,
  }
}

/** The delegation of `name` in a form that can be compared; undefined for a reply that decides nothing. */
function delegationText(reply: Reply, name: Name): string | undefined {
  if (reply.kind === 'lame') return undefined
  if (!('cut' in reply)) return reply.isWeak === true ? undefined : ''
  return reply.cut.name === name ? reply.cut.hosts.map(host => host.name).join('\0') : undefined
}

/** One look-up shares its budget of questions with those for the addresses of its name servers. */
class Iteration {
  readonly #options: IteratorOptions
  /** Hosts whose addresses are being looked up. */
  readonly #wantedHosts = new Set<Name>()
  #left = questionsMax
  #polls = 0

  constructor(options: IteratorOptions) {
    this.#options = options
  }

  /** Returns the DS set at the parent (RFC 4035 §3.1.4.1), if all servers that replied agree on it. */
  *dsOf(name: Name, replies: readonly ServerReply[]): QuerySteps<readonly Uint8Array[] | undefined> {
    let agreed: readonly Uint8Array[] | undefined
    for (const { zone, host, server } of replies) {
      const poll = new ZonePoll(this.#polls++, zone, name, types.DS, false)
      if (!(yield* this.#askEach(poll, [{ host, server }]))) yield* this.#insist(poll)
      yield* this.#awaitOverdue(poll)
      const { reply } = poll.best
      if (reply.kind !== 'answer' && reply.kind !== 'nodata') return undefined
      const set = reply.kind === 'answer' ? [...reply.rdata].sort(Buffer.compare) : []
      if (agreed !== undefined && Buffer.compare(Buffer.concat(agreed), Buffer.concat(set)) !== 0)
        return undefined
      agreed = set
    }
    return agreed
  }

  /**
   * Follows referrals to the zone of `name`, or to its parent zone if `endsAtParent`. Below top-level domains,
   * minimised questions ask for an address by default, because load balancers know little else.
   */
  *followReferrals(
    name: Name,
    type: number,
    endsAtParent = false,
    minimisedType: number = types.A,
  ): QuerySteps<ServerReply> {
    const { cache, onReferral } = this.#options
    const labelCount = labelsOf(name).length
    const start = (): Cut => (endsAtParent ? cache.closestAbove(name) : cache.closest(name))
    const revealedAfter = (known: number): number => {
      let count = known + 1
      while (count < labelCount && cache.isPlain(ending(name, count))) count++
      return count
    }
    let zone = start()
    let isRemembered = zone.name !== rootName
    let revealed = revealedAfter(labelsOf(zone.name).length)
    let rejected: Name | undefined
    for (let steps = 0; ; steps++) {
      const isLast = revealed >= labelCount || steps >= minimisedMax
      const queried = isLast ? name : ending(name, revealed)
      const hiddenType = isTop(zone) ? types.NS : minimisedType
      const poll = yield* this.queryZone(zone, queried, isLast ? type : hiddenType, !isLast)
      const found = poll.best
      const { reply } = found
      if (reply.kind === 'lame') {
        if (this.#left <= 0) return found
        if (!isLast && poll.failed.length > 0) {
          rejected = queried
          revealed = labelCount
          continue
        }
        if (!isRemembered) return found
        cache.remove(zone)
        zone = start()
        isRemembered = zone.name !== rootName
        revealed = revealedAfter(labelsOf(zone.name).length)
        rejected = undefined
        continue
      }
      const isServed = reply.kind === 'answer' && !isLast && hiddenType === types.NS
      const next = isServed ? servedCut(found, reply.cut) : referredCut(reply)
      if (rejected !== undefined && next === undefined) cache.addPlain(rejected)
      rejected = undefined
      if (next !== undefined && found.message !== undefined) onReferral?.(next, found.message, zone.name)
      if (next === undefined || (endsAtParent && next.name === name)) {
        if (isLast) return found
        if (reply.kind !== 'absent') cache.addPlain(queried)
        // Some servers deny a name that has names below it (RFC 9156 §2.3 step 6), so a denial is checked with the full
        // name.
        revealed = reply.kind === 'absent' ? labelCount : revealedAfter(revealed)
        continue
      }
      cache.add(next)
      zone = next
      isRemembered = false
      revealed = revealedAfter(labelsOf(zone.name).length)
    }
  }

  /** Queries servers of `zone` until one gives a usable reply. Options that need fewer queries come first. */
  *queryZone(zone: Cut, name: Name, type: number, isMinimised = false): QuerySteps<ZonePoll> {
    const poll = new ZonePoll(this.#polls++, zone, name, type, isMinimised)
    const known = zone.hosts.flatMap(host => candidatesOf(host.name, this.#knownAddresses(host)))
    if (yield* this.#askEach(poll, known)) return poll
    if (isImpatient(poll) && poll.failed.length > 0) return poll
    // The address of a host inside the zone would have to come from the servers that have just failed.
    const outside = zone.hosts.filter(host => poll.asked.size === 0 || !isWithin(host.name, zone.name))
    const hosts = shuffle(this.#options.random, outside)
    const glueless = hosts.filter(({ addresses }) => addresses.length === 0)
    const glued = hosts.filter(({ addresses }) => addresses.length > 0)
    const isOver =
      (yield* this.#askHosts(poll, glueless)) ||
      (yield* this.#insist(poll)) ||
      // Glue may be outdated, or of the address family that this machine lacks.
      (yield* this.#askHosts(poll, glued)) ||
      (yield* this.#askEach(poll, poll.deferred, true))
    if (!isOver) yield* this.#awaitOverdue(poll)
    return poll
  }

  #knownAddresses({ name, addresses }: Host): readonly string[] {
    const { cache } = this.#options
    return addresses.concat(cache.addressesOf(name, types.A) ?? [], cache.addressesOf(name, types.AAAA) ?? [])
  }

  /** The methods that ask return whether the poll is over. */
  *#askEach(poll: ZonePoll, candidates: Candidate[], takesAvoided = false): QuerySteps<boolean> {
    const { random, times, avoided } = this.#options
    const ranked = shuffle(random, candidates).map(candidate => ({
      candidate,
      rank: times.rank(candidate.server),
    }))
    for (const { candidate } of ranked.sort((a, b) => a.rank - b.rank)) {
      if (poll.asked.has(candidate.server)) continue
      if (!takesAvoided && avoided?.includes(candidate.server)) poll.deferred.push(candidate)
      else if (yield* this.#ask(poll, candidate, false)) return true
      else if (poll.overdueCount >= overdueMax && poll.retries === 0 && (yield* this.#retry(poll)))
        return true
    }
    return false
  }

  *#askHosts(poll: ZonePoll, hosts: readonly Host[]): QuerySteps<boolean> {
    const { cache, times } = this.#options
    for (const { name } of hosts.slice(0, hostLookupsMax)) {
      for (const type of times.prefersIpv6() ? [types.AAAA, types.A] : [types.A, types.AAAA]) {
        const addresses = cache.addressesOf(name, type) ?? (yield* this.#lookUpAddresses(name, type))
        if (yield* this.#askEach(poll, candidatesOf(name, addresses ?? []))) return true
        if (addresses === undefined) break
      }
      // The parent of the host's zone may know it better than that zone does.
      if (yield* this.#askEach(poll, candidatesOf(name, cache.glueOf(name)))) return true
    }
    return false
  }

  /** Asks failed servers again. */
  *#insist(poll: ZonePoll): QuerySteps<boolean> {
    if (isImpatient(poll) && poll.failed.length > 0) return true
    const retries = Math.min(retriesMax, poll.failed.length + poll.overdueCount)
    while (poll.retries < retries && poll.best.reply.kind === 'lame')
      if (yield* this.#retry(poll)) return true
    return false
  }

  #retry(poll: ZonePoll): QuerySteps<boolean> {
    return this.#ask(poll, poll.failed[poll.retries++ % poll.failed.length]!, true)
  }

  *#ask(poll: ZonePoll, candidate: Candidate, isRetry: boolean): QuerySteps<boolean> {
    if (this.#left <= 0) {
      poll.noteSilence(`more than ${questionsMax} queries are needed`)
      return true
    }
    this.#left--
    const { name, type, isMinimised } = poll
    const { server, host } = candidate
    poll.asked.set(server, host)
    const received = yield { poll: poll.id, question: { server, name, type, isMinimised, isRetry } }
    if (typeof received === 'object') poll.receive(received.server, received.message)
    else poll.noteSilence('no answer')
    const isOpen = received === 'overdue' || (received !== undefined && received.server !== server)
    if (isOpen && !poll.isAnswered) poll.noteOverdue(candidate)
    return poll.isAnswered || (isImpatient(poll) && poll.failed.length >= minimisedFailuresMax)
  }

  *#awaitOverdue(poll: ZonePoll): QuerySteps<void> {
    while (poll.overdueCount > 0 && poll.best.reply.kind === 'lame') {
      const received = yield { poll: poll.id }
      if (typeof received !== 'object') return
      poll.receive(received.server, received.message)
    }
  }

  /** Returns undefined if the host does not exist or its zone does not answer. */
  *#lookUpAddresses(host: Name, type: number): QuerySteps<readonly string[] | undefined> {
    if (this.#wantedHosts.size >= depthMax || this.#wantedHosts.has(host) || this.#left <= 0) return undefined
    this.#wantedHosts.add(host)
    let { reply } = yield* this.followReferrals(host, type)
    let ttlS = Number.POSITIVE_INFINITY
    // RFC 2181 §10.3 forbids an alias here, but other resolvers follow it.
    for (let aliases = 0; reply.kind === 'alias' && aliases < aliasesMax; aliases++) {
      ttlS = Math.min(ttlS, reply.ttlS)
      reply = (yield* this.followReferrals(reply.target, type)).reply
    }
    this.#wantedHosts.delete(host)
    if (reply.kind !== 'answer' && reply.kind !== 'nodata') return undefined
    const addresses = reply.kind === 'answer' ? reply.rdata.slice(0, addressesMax).map(addressText) : []
    ttlS = Math.min(ttlS, reply.kind === 'answer' ? reply.cut.ttlS : missingAddressS)
    this.#options.cache.addAddresses(host, type, addresses, ttlS)
    return addresses
  }
}

/**
 * The servers of a domain soon get the whole name if they fail on a part of it. The root and the top-level domains,
 * from which minimisation hides most, are asked with patience.
 */
function isImpatient({ isMinimised, zone }: ZonePoll): boolean {
  return isMinimised && !isTop(zone)
}

function isTop(zone: Cut): boolean {
  return parentOf(zone.name) === rootName
}

function candidatesOf(host: Name, addresses: readonly string[]): Candidate[] {
  return addresses.map(server => ({ host, server }))
}

function referredCut(reply: Reply): Cut | undefined {
  return reply.kind === 'referral' ? reply.cut : undefined
}

/**
 * Returns the cut of a zone whose own server answered for it. Without glue it would be unreachable if its name servers
 * have names below it, so that server is added.
 */
function servedCut({ zone, host }: ServerReply, cut: Cut): Cut {
  const server = zone.hosts.find(({ name }) => name === host)
  const isReachable = server === undefined || cut.hosts.some(({ addresses }) => addresses.length > 0)
  return isReachable ? cut : { ...cut, hosts: [server, ...cut.hosts.filter(({ name }) => name !== host)] }
}

/** Returns the last `count` labels. */
function ending(name: Name, count: number): Name {
  let ending = name
  for (let left = labelsOf(name).length; left > count; left--) ending = parentOf(ending)
  return ending
}
