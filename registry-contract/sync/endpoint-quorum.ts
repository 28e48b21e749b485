// Combines several endpoints into one: accepts what enough of them agree on, and warns of the others.
//
// Every request goes to all active endpoints, and the first answer that `need` of them agree on is used; a warning
// names endpoints with another answer, also if it comes later. The newest block is the highest one that `need`
// endpoints have reached with the same hash, so one endpoint that lags or claims a block of the far future has no
// effect. An endpoint that does not answer is paused for a growing time, unless there is no quorum without it. Fewer
// than `need` endpoints that lie together have no effect; `need` of them can forge the chain as far as this file can
// detect (beacon/follow-finality.ts verifies the validators' signatures instead). Rejected: the first endpoint that
// answers, with the others in reserve, because it would decide what this edge serves.

import { Fault, isFault } from '../../base/fault.ts'
import type { BlockRef } from '../names/undo-log.ts'
import { blockAgeLimits } from './chain-pace.ts'
import type { Header, MinedLog } from './parse-answers.ts'
import { type EndpointStatus, type Vote, Voting, type VotingOptions } from './vote-on-answer.ts'

/** The requests for following a chain; every method may throw a Fault. */
export interface Chain {
  readonly host: string
  chainId(): Promise<number>
  /** Returns the keccak256 of the code at an address, or undefined if there is none. */
  codeHash(address: string): Promise<string | undefined>
  /** Returns undefined if the block does not exist. */
  block(number: number | 'latest'): Promise<Header | undefined>
  /** Returns the logs of exactly this block (EIP-234), even if it is no longer part of the chain. */
  logsOf(blockHash: string, addresses: readonly string[]): Promise<MinedLog[]>
  /** Fails if the endpoint needs more than `requestsMax` requests for these blocks. */
  logsBetween(
    from: number,
    to: number,
    addresses: readonly string[],
    requestsMax?: number,
  ): Promise<MinedLog[]>
  /** Returns whether the contract has a log of any kind in this block. */
  hasLogs(block: number, address: string): Promise<boolean>
}

export interface FollowedChain extends Chain {
  /** Returns the logs from block `from` to `last`, or undefined if `last` is not part of the chain. */
  logsUpTo(from: number, last: BlockRef, addresses: readonly string[]): Promise<MinedLog[] | undefined>
}

export interface QuorumOptions extends VotingOptions<Chain> {
  /** Block interval; Ethereum's by default. */
  readonly blockMs?: number
  /** Returns the lag behind another endpoint at which one counts as stalled, if that is less than `blockMs` implies. */
  readonly stalledMs?: (() => number) | undefined
  /** Wall clock for checking block timestamps. Defaults to `now`, which times pauses. */
  readonly date?: (() => number) | undefined
  /** How far in the future a block's timestamp may be. */
  readonly futureMsMax?: number | undefined
}

export interface EndpointQuorum extends FollowedChain {
  endpoints(): readonly EndpointStatus[]
}

/** 15 minutes: more than clocks usually differ. */
const futureMsMaxDefault = 15 * 60_000
/** How far an honest endpoint may lag or lead the others. */
const apartMsMax = 36_000
/** Steps in the search for a common ancestor of forks. */
const forkSteps = 3
/** How long a block that an endpoint reported as its head needs no second check there. */
const shownMs = 1000

const apartMaxOf = ({ blockMs = 12_000 }: QuorumOptions): number => Math.ceil(apartMsMax / blockMs)

const keyOfHeader = (header: Header | undefined): string =>
  header ? `${header.number} ${header.hash} ${header.parentHash} ${header.minedAt}` : ''

/** Returns an endpoint's newest block, unless its timestamp is in the future. */
async function latestOf(chain: Chain, now: number, futureMsMax: number): Promise<Header> {
  const header = await chain.block('latest')
  if (!header) throw new Fault('chain/unreachable', `${chain.host} has no latest block.`)
  const aheadMs = header.minedAt - now
  if (aheadMs <= futureMsMax) return header
  const what = `${chain.host} returns a block ${Math.round(aheadMs / 1000)} s in the future.`
  const hint = 'Set the clock of this machine, or set another endpoint in chain.rpc.'
  throw new Fault('chain/unreachable', what, { hint })
}

async function blockOf(chain: Chain, number: number): Promise<Header | undefined> {
  const header = await chain.block(number)
  if (header === undefined || header.number === number) return header
  throw new Fault('bytes/malformed', `${chain.host} answered block ${header.number} for ${number}.`)
}

/** An endpoint that lacks the end of a range may answer with fewer logs, so it must show that block first. */
export async function logsUpTo(
  chain: Chain,
  from: number,
  last: BlockRef,
  addresses: readonly string[],
  isShown = false,
): Promise<MinedLog[] | undefined> {
  if (!isShown && (await chain.block(last.number))?.hash !== last.hash) return undefined
  const logs = await chain.logsBetween(from, last.number, addresses)
  if (logs.every(({ blockNumber }) => blockNumber >= from && blockNumber <= last.number)) return logs
  throw new Fault('bytes/malformed', `${chain.host} answered with logs of other blocks.`)
}

/** The highest block that enough endpoints have reached, and the blocks that each of them returned. */
interface Reached {
  readonly height: number
  readonly heads: readonly Header[]
  /** Number of endpoints that had to agree. */
  readonly agreeing: number
}

interface Shown {
  readonly hash: string
  readonly at: number
}

function createHead(options: QuorumOptions, voting: Voting<Chain>, shown: Map<Chain, Shown>) {
  const { now, date = now, futureMsMax = futureMsMaxDefault } = options
  const apartMax = apartMaxOf(options)
  const usualMs = blockAgeLimits(options.blockMs ?? 12_000).stalledMs
  const staleMs = (): number => Math.min(usualMs, options.stalledMs?.() ?? usualMs)
  let reachedHeight = -1

  /** If one of two endpoints has stopped, it does not delay the other. */
  const withoutStale = (heads: readonly Header[]): readonly Header[] => {
    if (!voting.isOneEnough) return heads
    const newestAt = Math.max(...heads.map(({ minedAt }) => minedAt))
    const isFresh = date() - newestAt <= staleMs()
    return heads.filter(({ minedAt }) => !isFresh || newestAt - minedAt <= staleMs())
  }

  /** Marks endpoints that are far from the others. */
  const compare = (vote: Vote<Chain, Header>, { height }: Pick<Reached, 'height'>): void => {
    if ('fault' in vote) return
    const { member, answer } = vote
    const ahead = answer.number - height
    shown.set(member.endpoint, { hash: answer.hash, at: now() })
    member.height = answer.number
    member.isStale = ahead < -apartMax && date() - answer.minedAt > staleMs()
    if (ahead < -apartMax) voting.mark(member, 'lagging', `it is ${-ahead} blocks behind the others`)
    else if (ahead > apartMax) voting.mark(member, 'lying', `it is ${ahead} blocks ahead of the others`)
    else voting.mark(member, 'good')
  }
  return () =>
    voting.poll<Header, Reached>(chain => latestOf(chain, date(), futureMsMax), keyOfHeader, {
      what: 'the newest block',
      enough(votes, open, needed) {
        const answers = votes.flatMap(vote => ('key' in vote ? [vote.answer] : []))
        const heads = withoutStale(answers)
        const agreeing = heads.length < answers.length ? 1 : needed
        const height = heads.map(head => head.number).sort((a, b) => b - a)[agreeing - 1]
        // A part of the endpoints is enough, unless the result would be a step back or is the first one.
        const isProgress = reachedHeight >= 0 && reachedHeight <= (height ?? -1)
        if (height === undefined || (open > 0 && !isProgress)) return undefined
        for (const vote of votes) compare(vote, { height })
        reachedHeight = height
        return { height, heads, agreeing }
      },
      late: compare,
    })
}

export function createEndpointQuorum(options: QuorumOptions): EndpointQuorum {
  const { endpoints } = options
  const voting = new Voting(options)
  const { need } = voting
  if (endpoints.length === 0) throw new Fault('config/invalid', 'No Ethereum endpoint is configured.')
  if (!Number.isInteger(need) || need < 1 || need > endpoints.length)
    throw new Fault('config/invalid', `${need} of ${endpoints.length} Ethereum endpoints cannot agree.`)
  const shown = new Map<Chain, Shown>()
  const hasShown = (chain: Chain, { hash }: BlockRef): boolean =>
    shown.get(chain)?.hash === hash && options.now() - shown.get(chain)!.at < shownMs
  const reached = createHead(options, voting, shown)
  // An endpoint that does not have a block yet may just be behind; `latest` shows how far.
  const block = (number: number): Promise<Header | undefined> =>
    voting.vote(
      `block ${number}`,
      chain => blockOf(chain, number),
      keyOfHeader,
      header => header === undefined,
    )

  const latest = async (): Promise<Header | undefined> => {
    const { height, heads, agreeing } = await reached()
    const named = heads.filter(head => head.number === height)
    const agreed = named.find(head => named.filter(other => other.hash === head.hash).length >= agreeing)
    if (agreed) return agreed
    // Honest endpoints may be on two forks, which have a common ancestor a few blocks back.
    const apartMax = apartMaxOf(options)
    for (let back = 0; ; back = Math.min(back + Math.ceil(apartMax / forkSteps), height)) {
      try {
        return await block(height - back)
      } catch (error) {
        if (!isFault(error, 'chain/unreachable') || back >= apartMax || back >= height) throw error
      }
    }
  }

  return {
    host: endpoints.map(({ host }) => host).join(', '),
    chainId: () => voting.vote('the chain id', chain => chain.chainId()),
    codeHash: address => voting.vote(`the code at ${address}`, chain => chain.codeHash(address)),
    block: number => (number === 'latest' ? latest() : block(number)),
    logsOf: (hash, addresses) =>
      voting.vote(`the logs of block ${hash}`, chain => chain.logsOf(hash, addresses), JSON.stringify),
    logsBetween(from, to, addresses, requestsMax) {
      const send = (chain: Chain): Promise<MinedLog[]> => chain.logsBetween(from, to, addresses, requestsMax)
      return voting.vote(`the logs of blocks ${from} to ${to}`, send, JSON.stringify)
    },
    logsUpTo: (from, last, addresses) =>
      voting.vote(
        `the logs of blocks ${from} to ${last.number}`,
        chain => logsUpTo(chain, from, last, addresses, hasShown(chain, last)),
        logs => JSON.stringify(logs ?? null),
        logs => logs === undefined,
      ),
    hasLogs: (number, address) =>
      voting.vote(`the logs of block ${number}`, chain => chain.hasLogs(number, address)),
    endpoints: () =>
      voting.members.map(({ endpoint, state, what, height, answeredAt }) => ({
        host: endpoint.host,
        state,
        what,
        height,
        answeredAt,
      })),
  }
}
