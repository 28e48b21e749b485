// Sends a request to several endpoints and returns the answer that enough of them agree on.
//
// An endpoint with another answer is marked as lying or lagging. One that does not answer is left out for a growing
// time, unless the others are too few. A mark stays for a minute after the last wrong answer, so that an endpoint
// that lies now and then does not seem healthy in between. The caller defines the requests and the comparison of
// answers (endpoint-quorum.ts).
//
// Two endpoints are a special case: a second one must not make an edge depend on both. While one of the two is silent
// or far behind, the other decides alone, as it would without the second.

import { Fault, isFault } from '../../base/fault.ts'

export type EndpointState = 'good' | 'lagging' | 'lying' | 'silent' | 'unknown'

export interface EndpointStatus {
  readonly host: string
  readonly state: EndpointState
  /** This is the newest block that the endpoint returned, or -1 before the first. */
  readonly height: number
  /** This says why the endpoint is not healthy. */
  readonly what: string | undefined
  /** It is -Infinity before the first answer. */
  readonly answeredAt: number
}

export interface VotingOptions<Endpoint> {
  readonly endpoints: readonly Endpoint[]
  /** This many endpoints must agree. */
  readonly need: number
  /** One of two endpoints decides alone while the other is silent or far behind. */
  readonly isOneEnough?: boolean
  readonly now: () => number
  /** It is called when an endpoint starts to lie, lag or be silent, and once a minute while that lasts. */
  readonly onWarning: (host: string, what: string) => void
  /** An endpoint that does not answer is paused for at most this long. */
  readonly pauseMsMax: number
}

const pauseMsMin = 500
const badNameMs = 60_000
/** Pending requests of an endpoint; with more, it counts as silent. */
const pendingMax = 32

export interface Member<Endpoint> {
  readonly endpoint: Endpoint
  state: EndpointState
  what: string | undefined
  height: number
  answeredAt: number
  pending: number
  failures: number
  pausedUntil: number
  /** The endpoint answers with an old state of the chain. */
  isStale: boolean
  markedAt: number
  /** The last warning was about this state. */
  warned: EndpointState | undefined
  warnedAt: number
}

/** One vote: an answer or a Fault. */
export type Vote<Endpoint, Answer> =
  | { readonly member: Member<Endpoint>; readonly key: string; readonly answer: Answer }
  | { readonly member: Member<Endpoint>; readonly fault: Fault }

/** Counts the votes. */
export interface Count<Endpoint, Answer, Result> {
  /** Returns undefined while the votes do not suffice. `open` votes are still to come, and `need` must agree. */
  enough(votes: readonly Vote<Endpoint, Answer>[], open: number, need: number): Result | undefined
  /** It is called for a vote that arrives after the result. */
  late(vote: Vote<Endpoint, Answer>, result: Result): void
  readonly what: string
}

function createMember<Endpoint>(endpoint: Endpoint): Member<Endpoint> {
  const never = Number.NEGATIVE_INFINITY
  return {
    endpoint,
    state: 'unknown',
    what: undefined,
    height: -1,
    answeredAt: never,
    pending: 0,
    failures: 0,
    pausedUntil: never,
    isStale: false,
    markedAt: never,
    warned: undefined,
    warnedAt: never,
  }
}

/** The Fault for a request without a quorum. */
function disagreement<E, A>(what: string, need: number, votes: readonly Vote<E, A>[]): Fault {
  const faults = votes.flatMap(vote => ('fault' in vote ? [vote.fault] : []))
  const tooLarge = faults.find(fault => fault.code === 'bytes/too-large')
  if (tooLarge) return tooLarge
  if (votes.length === 1 && faults[0]) return faults[0]
  const words = new Set(votes.flatMap(vote => ('key' in vote ? [vote.key] : []))).size
  const summary = `${votes.length - faults.length} of ${votes.length} answered, with ${words} different answers`
  return new Fault('chain/unreachable', `${need} endpoints must agree on ${what}: ${summary}.`, {
    hint: '`inxt status` shows which endpoint lies or does not answer. Set others with --chain.rpc.',
    cause: faults[0],
  })
}

/** The state of each endpoint. */
function createMembers<Endpoint extends { readonly host: string }>(options: VotingOptions<Endpoint>) {
  const { now, onWarning, isOneEnough = false } = options
  const members = options.endpoints.map(endpoint => createMember(endpoint))
  const mark = (member: Member<Endpoint>, state: EndpointState, what?: string): void => {
    const hasBadName = member.state === 'lying' && now() - member.markedAt < badNameMs
    if (state === 'good' && (hasBadName || member.isStale)) return
    member.state = state
    member.what = what
    member.markedAt = now()
    if (what === undefined || (member.warned === state && now() - member.warnedAt < badNameMs)) return
    member.warned = state
    member.warnedAt = now()
    onWarning(member.endpoint.host, what)
  }
  return {
    members,
    mark,
    /** Returns the endpoints that are not paused, or all if those are too few. */
    awake(): readonly Member<Endpoint>[] {
      const awake = members.filter(one => one.pausedUntil <= now() && one.pending < pendingMax)
      return awake.length >= (isOneEnough ? 1 : options.need) ? awake : members
    },
    answered(member: Member<Endpoint>): void {
      member.answeredAt = now()
      member.failures = 0
      member.pausedUntil = Number.NEGATIVE_INFINITY
    },
    failed(member: Member<Endpoint>, fault: Fault): void {
      mark(member, fault.code === 'bytes/malformed' ? 'lying' : 'silent', fault.message)
      const pauseMs = Math.min(pauseMsMin * 2 ** Math.min(member.failures++, 10), options.pauseMsMax)
      member.pausedUntil = now() + pauseMs
    },
  }
}

/** The votes that count, how many are still to come, and how many must agree. */
function countedVotes<Endpoint, A>(
  { need, isOneEnough }: VotingOptions<Endpoint>,
  votes: readonly Vote<Endpoint, A>[],
  queried: readonly Member<Endpoint>[],
  trusted: readonly Member<Endpoint>[],
): { valid: readonly Vote<Endpoint, A>[]; open: number; needed: number } {
  const open = queried.length - votes.length
  if (!isOneEnough) return { valid: votes, open, needed: need }
  const answers = votes.filter(vote => 'key' in vote)
  const alone = answers.find(({ member }) => trusted.length === 1 && member === trusted[0])
  if (alone !== undefined) return { valid: [alone], open: 0, needed: 1 }
  const isOtherSilent = !votes.some(vote => 'fault' in vote && vote.fault.code === 'bytes/too-large')
  return { valid: votes, open, needed: open === 0 && answers.length === 1 && isOtherSilent ? 1 : need }
}

export function createVoting<Endpoint extends { readonly host: string }>(options: VotingOptions<Endpoint>) {
  const { need } = options
  const memberStates = createMembers(options)
  type Request<Answer> = (endpoint: Endpoint) => Promise<Answer>

  const cast = async <A>(
    member: Member<Endpoint>,
    send: Request<A>,
    keyOf: (answer: A) => string,
  ): Promise<Vote<Endpoint, A>> => {
    member.pending++
    try {
      const answer = await send(member.endpoint)
      memberStates.answered(member)
      // A single endpoint needs no comparison.
      return { member, key: options.endpoints.length === 1 ? '' : keyOf(answer), answer }
    } catch (error) {
      if (!isFault(error)) throw error
      // An endpoint that finds an answer too large is healthy; the caller will request less.
      if (error.code === 'bytes/too-large') memberStates.answered(member)
      else memberStates.failed(member, error)
      return { member, fault: error }
    } finally {
      member.pending--
    }
  }

  /** Sends a request to all active endpoints; rejects with a Fault if their votes are not sufficient. */
  const poll = <A, R>(
    request: Request<A>,
    keyOf: (answer: A) => string,
    count: Count<Endpoint, A, R>,
  ): Promise<R> =>
    new Promise((resolve, reject) => {
      const votes: Vote<Endpoint, A>[] = []
      const queried = memberStates.awake()
      const trusted = queried.filter(({ failures, isStale }) => failures === 0 && !isStale)
      let result: R | undefined
      const take = (vote: Vote<Endpoint, A>): void => {
        if (result !== undefined) {
          count.late(vote, result)
          return
        }
        votes.push(vote)
        const { valid, open, needed } = countedVotes(options, votes, queried, trusted)
        result = count.enough(valid, open, needed)
        if (result !== undefined) resolve(result)
        else if (votes.length === queried.length) reject(disagreement(count.what, need, votes))
      }
      for (const member of queried) cast(member, request, keyOf).then(take).catch(reject)
    })

  /**
   * Returns the answer that `need` endpoints agree on. `what` completes "must agree on …". An endpoint whose other
   * answer `isExcused` accepts is outvoted, but not marked as lying.
   */
  const vote = async <A>(
    what: string,
    request: Request<A>,
    keyOf: (answer: A) => string,
    isExcused: (answer: A) => boolean = () => false,
  ): Promise<A> => {
    type Answered = { readonly key: string; readonly answer: A }
    const compare = (vote: Vote<Endpoint, A>, { key }: Answered): void => {
      if ('fault' in vote) return
      const { member } = vote
      if (vote.key === key) memberStates.mark(member, 'good')
      else if (!isExcused(vote.answer)) {
        memberStates.mark(member, 'lying', `it disagrees with the others about ${what}`)
      }
    }
    const enough = (votes: readonly Vote<Endpoint, A>[], _: number, needed: number): Answered | undefined => {
      const answered = votes.flatMap(vote => ('key' in vote ? [vote] : []))
      const found = answered.find(one => answered.filter(other => other.key === one.key).length >= needed)
      if (found) for (const vote of votes) compare(vote, found)
      return found
    }
    return (await poll(request, keyOf, { enough, late: compare, what })).answer
  }

  return { ...memberStates, poll, vote }
}
