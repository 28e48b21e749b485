// An iterative resolver that begins at the root. It finds a domain's delegation at its parent zone, or the answer of a
// name's own zone.
//
// It is a generator (RFC 1034 §5.3.3): it yields a question for one server and receives that server's message, or
// undefined for no answer. The caller owns sockets and clocks. Servers above the parent learn only as much of the name
// as they need (RFC 9156). Two servers of the parent are queried if there are two, and must agree; a wrong or outdated
// server makes the result unclear, not false. A limit on questions bounds loops, long chains and circular referrals.
// Rejected: the machine's forwarder, which would have to be trusted.

import { addressText } from '../../base/ip-address.ts'
import { type Random, shuffle } from '../../base/random.ts'
import { types } from '../wire/codes.ts'
import type { Message } from '../wire/message.ts'
import { foldCase, labelsOf, type Name, parentOf, rootName } from '../wire/name.ts'
import type { DelegationCache } from './delegation-cache.ts'
import { type Cut, type Host, type Reply, replyOf } from './read-reply.ts'

export interface Question {
  /** The server is an IP address. */
  readonly server: string
  readonly name: Name
  readonly type: number
}

export type QuerySteps<T> = Generator<Question, T, Message | undefined>

export type LookupResult =
  | {
      readonly kind: 'delegated'
      /** The hosts are the parent's NS set with its glue, sorted by name. */
      readonly hosts: readonly Host[]
      readonly ttlS: number
      /** The parent's DS set is given as RDATA. It is undefined if the parent's servers disagree. */
      readonly ds: readonly Uint8Array[] | undefined
    }
  | { readonly kind: 'undelegated' }
  | { readonly kind: 'unclear'; readonly why: string }

export interface IteratorOptions {
  readonly cache: DelegationCache
  readonly random: Random
  /** Servers of a zone are queried in ascending order of this value, and in random order if it is equal. */
  readonly rank?: (server: string) => number
  /** Receives every zone cut that is found, and the message of a server of `parent` that contains it. */
  readonly onReferral?: (cut: Cut, message: Message, parent: Name) => void
}

/** A server of `zone` sent this usable message. */
export interface ZoneReply {
  readonly zone: Name
  readonly server: string
  readonly message: Message
}

/** A normal domain takes 4 to 8 questions with an empty cache, and about 4 more for a host name without glue. */
const questionsMax = 48
/** MAX_MINIMISE_COUNT of RFC 9156 §2.3: number of labels that are revealed one at a time. */
const minimisedMax = 10
/** Resolving a host name may need other host names up to this depth. */
const depthMax = 2
/** One address of each family is tried for a host. */
const addressesTried = 2

interface ServerReply {
  readonly zone: Cut
  readonly host: Name
  readonly server: string
  readonly reply: Reply
  readonly message?: Message | undefined
}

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
  const first = yield* iteration.followReferrals(name, types.NS, 0, true)
  const firstText = delegationText(first.reply, name)
  if (firstText === undefined) return unclear(first)
  let second: ServerReply | undefined
  if (first.zone.hosts.length > 1) {
    second = yield* iteration.queryZone(first.zone, name, types.NS, 0, first.host)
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
): QuerySteps<ZoneReply | { readonly kind: 'unclear'; readonly why: string }> {
  const iteration = new Iteration(options)
  const found = yield* iteration.followReferrals(foldCase(name), type, 0, type === types.DS)
  const { zone, server, message, reply } = found
  if (reply.kind === 'lame' || reply.kind === 'referral' || message === undefined) return unclear(found)
  return { zone: zone.name, server, message }
}

function unclear({ zone, reply }: ServerReply): { readonly kind: 'unclear'; readonly why: string } {
  const why = reply.kind === 'lame' ? reply.why : 'the answer refers to another zone'
  const text = labelsOf(zone.name).join('.')
  return {
    kind: 'unclear',
    why: `no server of ${text === '' ? 'the root' : text} gave a usable answer: ${why}`,
  }
}

/** The delegation of `name` in a form that can be compared; undefined for a reply that decides nothing. */
function delegationText(reply: Reply, name: Name): string | undefined {
  if (reply.kind === 'lame') return undefined
  if (!('cut' in reply)) return ''
  return reply.cut.name === name ? reply.cut.hosts.map(host => host.name).join('\0') : undefined
}

/** One look-up shares its budget of questions with those for the addresses of its name servers. */
class Iteration {
  readonly #options: IteratorOptions
  #left = questionsMax

  constructor(options: IteratorOptions) {
    this.#options = options
  }

  /** Returns the DS set at the parent (RFC 4035 §3.1.4.1), if all servers that replied agree on it. */
  *dsOf(name: Name, replies: readonly ServerReply[]): QuerySteps<readonly Uint8Array[] | undefined> {
    let agreed: readonly Uint8Array[] | undefined
    for (const { zone, server } of replies) {
      const { reply } = yield* this.#queryServer(zone, server, name, types.DS)
      if (reply.kind !== 'answer' && reply.kind !== 'nodata') return undefined
      const set = reply.kind === 'answer' ? [...reply.rdata].sort(Buffer.compare) : []
      if (agreed !== undefined && Buffer.compare(Buffer.concat(agreed), Buffer.concat(set)) !== 0)
        return undefined
      agreed = set
    }
    return agreed
  }

  /** Follows referrals to the zone of `name`, or to its parent zone if `endsAtParent`. */
  *followReferrals(name: Name, type: number, depth: number, endsAtParent = false): QuerySteps<ServerReply> {
    const labelCount = labelsOf(name).length
    const start = (): Cut =>
      endsAtParent ? this.#options.cache.closestAbove(name) : this.#options.cache.closest(name)
    const revealedAfter = (known: number): number => {
      let count = known + 1
      while (count < labelCount && this.#options.cache.isPlain(ending(name, count))) count++
      return count
    }
    let zone = start()
    let isRemembered = zone.name !== rootName
    let revealed = revealedAfter(labelsOf(zone.name).length)
    for (let steps = 0; ; steps++) {
      const isLast = revealed >= labelCount || steps >= minimisedMax
      const queried = isLast ? name : ending(name, revealed)
      const found = yield* this.queryZone(zone, queried, isLast ? type : types.NS, depth)
      const { reply } = found
      if (reply.kind === 'lame' && isRemembered && this.#left > 0) {
        this.#options.cache.remove(zone)
        zone = start()
        isRemembered = zone.name !== rootName
        revealed = revealedAfter(labelsOf(zone.name).length)
        continue
      }
      const next = reply.kind === 'answer' && !isLast ? servedCut(found, reply.cut) : referredCut(reply)
      if (next !== undefined && found.message !== undefined)
        this.#options.onReferral?.(next, found.message, zone.name)
      if (next === undefined || (endsAtParent && next.name === name)) {
        if (isLast || reply.kind === 'lame') return found
        if (reply.kind === 'nodata') this.#options.cache.addPlain(queried)
        // Some servers deny a name that has names below it (RFC 9156 §2.3 step 6), so a denial is checked with the full
        // name.
        revealed = reply.kind === 'absent' ? labelCount : revealedAfter(revealed)
        continue
      }
      this.#options.cache.add(next)
      zone = next
      isRemembered = false
      revealed = revealedAfter(labelsOf(zone.name).length)
    }
  }

  /**
   * Queries servers of `zone`, except `except`, until one gives a usable reply. Servers with known addresses come
   * first.
   */
  *queryZone(zone: Cut, name: Name, type: number, depth: number, except?: Name): QuerySteps<ServerReply> {
    const others = shuffle(
      this.#options.random,
      zone.hosts.filter(host => host.name !== except),
    )
    const rankOf = ({ addresses }: Host): number =>
      addresses.length === 0 ? Number.MAX_VALUE : Math.min(...addresses.map(this.#options.rank ?? (() => 0)))
    let last: ServerReply = {
      zone,
      host: rootName,
      server: '',
      reply: { kind: 'lame', why: 'no server has an address' },
    }
    for (const host of others.sort((a, b) => rankOf(a) - rankOf(b))) {
      for (const server of yield* this.#addressesOf(host, depth)) {
        const { reply, message } = yield* this.#queryServer(zone, server, name, type)
        last = { zone, host: host.name, server, reply, message }
        if (reply.kind !== 'lame' || this.#left <= 0) return last
      }
    }
    return last
  }

  *#addressesOf(host: Host, depth: number): QuerySteps<readonly string[]> {
    const { rank = () => 0 } = this.#options
    if (host.addresses.length > 0) {
      const shuffled = shuffle(this.#options.random, [...host.addresses])
      return shuffled.sort((a, b) => rank(a) - rank(b)).slice(0, addressesTried)
    }
    if (depth >= depthMax) return []
    for (const type of [types.A, types.AAAA]) {
      const { reply } = yield* this.followReferrals(host.name, type, depth + 1)
      if (reply.kind === 'answer') return reply.rdata.slice(0, addressesTried).map(addressText)
      if (reply.kind !== 'nodata') break
    }
    return []
  }

  *#queryServer(
    zone: Cut,
    server: string,
    name: Name,
    type: number,
  ): QuerySteps<Pick<ServerReply, 'reply' | 'message'>> {
    const lame = (why: string) => ({ reply: { kind: 'lame', why } as const })
    if (this.#left <= 0) return lame(`more than ${questionsMax} questions are needed`)
    this.#left--
    const message = yield { server, name, type }
    return message === undefined
      ? lame('no answer')
      : { reply: replyOf(message, zone.name, name, type), message }
  }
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
