// Sends a request to several endpoints and returns the answer that enough of them agree on.
//
// An endpoint with another answer is marked as lying or lagging. One that does not answer is left out for a growing
// time, unless the others are too few. A mark stays for a minute after the last wrong answer, so that an endpoint
// that lies now and then does not seem healthy in between. The caller defines the requests and the comparison of
// answers (endpoint-quorum.ts).
//
// Two endpoints are a special case: a second one must not make an edge depend on both. While one of the two is silent
// or far behind, the other decides alone, as it would without the second.

import { backoffDelayMs } from '../../base/backoff.ts'
import { Fault, isFault } from '../../base/fault.ts'

export type EndpointState = 'good' | 'lagging' | 'lying' | 'silent' | 'unknown'

export interface EndpointStatus {
  readonly host: string
  readonly state: EndpointState
  /** Newest block returned by the endpoint; -1 before the first. */
  readonly height: number
  /** Why the endpoint is unhealthy. */
  readonly what: string | undefined
  /** -Infinity before the first answer. */
  readonly answeredAt: number
}

export interface VotingOptions<Endpoint> {
  readonly endpoints: readonly Endpoint[]
  /** Number of endpoints that must agree. A majority by default, with a special case for two endpoints. */
  readonly need?: number | undefined
  readonly now: () => number
  /** Called when an endpoint starts to lie, lag or stay silent, and once a minute while that lasts. */
  readonly onWarning?: ((host: string, what: string) => void) | undefined
  /** Maximum back-off for an unresponsive endpoint. */
  readonly pauseMsMax?: number | undefined
}

const pauseMsMaxDefault = 30_000
const pauseMsMin = 500
const badNameMs = 60_000
/** Pending requests of an endpoint; with more, it counts as silent. */
const pendingMax = 32

class Member<Endpoint> {
  readonly endpoint: Endpoint
  state: EndpointState = 'unknown'
  what: string | undefined
  height = -1
  answeredAt = Number.NEGATIVE_INFINITY
  pending = 0
  failures = 0
  pausedUntil = Number.NEGATIVE_INFINITY
  /** The endpoint answers with an old state of the chain. */
  isStale = false
  markedAt = Number.NEGATIVE_INFINITY
  /** State reported by the last warning. */
  warned: EndpointState | undefined
  warnedAt = Number.NEGATIVE_INFINITY

  constructor(endpoint: Endpoint) {
    this.endpoint = endpoint
  }

  answered(now: number): void {
    this.answeredAt = now
    this.failures = 0
    this.pausedUntil = Number.NEGATIVE_INFINITY
  }
}

/** One vote: an answer or a Fault. */
export type Vote<Endpoint, Answer> =
  | { readonly member: Member<Endpoint>; readonly key: string; readonly answer: Answer }
  | { readonly member: Member<Endpoint>; readonly fault: Fault }

/** Counts the votes. */
export interface Count<Endpoint, Answer, Result> {
  /** Returns undefined while the votes do not suffice. `open` votes are still to come, and `need` must agree. */
  enough(votes: readonly Vote<Endpoint, Answer>[], open: number, need: number): Result | undefined
  /** Called for a vote that arrives after the result. */
  late(vote: Vote<Endpoint, Answer>, result: Result): void
  readonly what: string
}

function disagreement<E, A>(what: string, need: number, votes: readonly Vote<E, A>[]): Fault {
  const faults = votes.flatMap(vote => ('fault' in vote ? [vote.fault] : []))
  const tooLarge = faults.find(fault => fault.code === 'bytes/too-large')
  if (tooLarge) return tooLarge
  if (votes.length === 1 && faults[0]) return faults[0]
  const words = new Set(votes.flatMap(vote => ('key' in vote ? [vote.key] : []))).size
  const summary = `${votes.length - faults.length} of ${votes.length} answered, with ${words} different answers`
  return new Fault('chain/unreachable', `${need} endpoints must agree on ${what}: ${summary}.`, {
    hint: '`inxt status` shows which endpoint lies or does not answer. Set others in chain.rpc.',
    cause: faults[0],
  })
}

export class Voting<Endpoint extends { readonly host: string }> {
  readonly members: readonly Member<Endpoint>[]
  readonly need: number
  /** One of two endpoints decides alone while the other is silent or far behind. */
  readonly isOneEnough: boolean
  readonly #options: VotingOptions<Endpoint>

  constructor(options: VotingOptions<Endpoint>) {
    const { endpoints, need } = options
    this.members = endpoints.map(endpoint => new Member(endpoint))
    this.need = need ?? Math.floor(endpoints.length / 2) + 1
    this.isOneEnough = endpoints.length === 2 && need === undefined
    this.#options = options
  }

  /**
   * Returns the answer that `need` endpoints agree on. `what` completes "must agree on …". An endpoint whose other
   * answer `isExcused` accepts is outvoted, but not marked as lying.
   */
  async vote<A>(
    what: string,
    request: (endpoint: Endpoint) => Promise<A>,
    keyOf: (answer: A) => string = String,
    isExcused: (answer: A) => boolean = () => false,
  ): Promise<A> {
    type Answered = { readonly key: string; readonly answer: A }
    const compare = (vote: Vote<Endpoint, A>, { key }: Answered): void => {
      if ('fault' in vote) return
      if (vote.key === key) this.mark(vote.member, 'good')
      else if (!isExcused(vote.answer))
        this.mark(vote.member, 'lying', `it disagrees with the others about ${what}`)
    }
    const enough = (votes: readonly Vote<Endpoint, A>[], _: number, needed: number): Answered | undefined => {
      const answered = votes.filter(vote => 'key' in vote)
      const found = answered.find(one => answered.filter(other => other.key === one.key).length >= needed)
      if (found) for (const vote of votes) compare(vote, found)
      return found
    }
    return (await this.poll(request, keyOf, { enough, late: compare, what })).answer
  }

  /** Sends a request to all active endpoints. It rejects with a Fault if their votes are not sufficient. */
  poll<A, R>(
    request: (endpoint: Endpoint) => Promise<A>,
    keyOf: (answer: A) => string,
    count: Count<Endpoint, A, R>,
  ): Promise<R> {
    const { promise, resolve, reject } = Promise.withResolvers<R>()
    const votes: Vote<Endpoint, A>[] = []
    const queried = this.#awake()
    const trusted = queried.filter(({ failures, isStale }) => failures === 0 && !isStale)
    const decide = (): R | undefined => {
      const open = queried.length - votes.length
      if (!this.isOneEnough) return count.enough(votes, open, this.need)
      const answers = votes.filter(vote => 'key' in vote)
      const alone = answers.find(({ member }) => trusted.length === 1 && member === trusted[0])
      if (alone !== undefined) return count.enough([alone], 0, 1)
      const isOtherSilent = !votes.some(vote => 'fault' in vote && vote.fault.code === 'bytes/too-large')
      return count.enough(votes, open, open === 0 && answers.length === 1 && isOtherSilent ? 1 : this.need)
    }
    let result: R | undefined
    const take = (vote: Vote<Endpoint, A>): void => {
      if (result !== undefined) {
        count.late(vote, result)
        return
      }
      votes.push(vote)
      result = decide()
      if (result !== undefined) resolve(result)
      else if (votes.length === queried.length) reject(disagreement(count.what, this.need, votes))
    }
    for (const member of queried) this.#cast(member, request, keyOf).then(take).catch(reject)
    return promise
  }

  mark(member: Member<Endpoint>, state: EndpointState, what?: string): void {
    const now = this.#options.now()
    const hasBadName = member.state === 'lying' && now - member.markedAt < badNameMs
    if (state === 'good' && (hasBadName || member.isStale)) return
    member.state = state
    member.what = what
    member.markedAt = now
    if (what === undefined || (member.warned === state && now - member.warnedAt < badNameMs)) return
    member.warned = state
    member.warnedAt = now
    this.#options.onWarning?.(member.endpoint.host, what)
  }

  /** Returns the endpoints that are not paused, or all if those are too few. */
  #awake(): readonly Member<Endpoint>[] {
    const awake = this.members.filter(
      one => one.pausedUntil <= this.#options.now() && one.pending < pendingMax,
    )
    return awake.length >= (this.isOneEnough ? 1 : this.need) ? awake : this.members
  }

  async #cast<A>(
    member: Member<Endpoint>,
    request: (endpoint: Endpoint) => Promise<A>,
    keyOf: (answer: A) => string,
  ): Promise<Vote<Endpoint, A>> {
    const { now, pauseMsMax = pauseMsMaxDefault } = this.#options
    member.pending++
    try {
      const answer = await request(member.endpoint)
      member.answered(now())
      // A single endpoint needs no comparison.
      return { member, key: this.members.length === 1 ? '' : keyOf(answer), answer }
    } catch (fault) {
      if (!isFault(fault)) throw fault
      // An endpoint that finds an answer too large is healthy; the caller will request less.
      if (fault.code === 'bytes/too-large') member.answered(now())
      else {
        this.mark(member, fault.code === 'bytes/malformed' ? 'lying' : 'silent', fault.message)
        member.pausedUntil = now() + backoffDelayMs(pauseMsMin, member.failures++, pauseMsMax)
      }
      return { member, fault }
    } finally {
      member.pending--
    }
  }
}
