// Sources of trusted block headers, against which proofs are checked.
//
// A proof contains its header, which is verified by its hash; a HeaderSource says whether that block is part of the
// chain. There are two implementations. This one requests a block from several endpoints and accepts the header that
// a quorum returns. The block has the tag `finalized`, or is so deep that no reorganisation reaches it. That is secure
// as long as fewer endpoints than the quorum lie together.
//
// The other one (beacon/follow-finality.ts with header-chain.ts) verifies the signatures
// of Ethereum's validators and trusts no endpoint. Both return final blocks only, so an answer never changes and is
// cached.

import { boundedCache } from '../../base/cache-bound.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { type BlockHeader, encodeHeader, readHeader } from '../proofs/block-header.ts'

export interface TrustedHeader extends BlockHeader {
  /** The header as encoded in a proof. */
  readonly bytes: Uint8Array
}

export interface HeaderSource {
  /** Returns the newest final block. Throws `chain/unreachable` if it is unknown. */
  newest(now: number): Promise<TrustedHeader>
  /**
   * Returns undefined if the block is not final yet, or too old. Throws `chain/unreachable` if no endpoint answers or
   * too few agree.
   */
  at(number: number, now: number): Promise<TrustedHeader | undefined>
}

/** The part of an Ethereum endpoint that headers need. Methods may throw Faults. */
export interface HeaderEndpoint {
  readonly host: string
  call(method: string, params: readonly unknown[]): Promise<unknown>
}

/** Reports an endpoint that lied, lagged or did not answer, for the log. */
export type HeaderWarning = (host: string, what: string, code?: 'lagging') => void

type BlockTag = 'latest' | 'finalized'

export interface QuorumOptions {
  readonly endpoints: readonly HeaderEndpoint[]
  /** Number of endpoints that must agree; a majority by default. */
  readonly quorum?: number
  /** Confirmations after which a block counts as final. */
  readonly depth?: number
  /** Block that the depth counts from; `latest` by default. */
  readonly tag?: BlockTag
  readonly onWarning?: HeaderWarning
}

/** Finality takes up to 95 blocks: the rest of a block's epoch, and two more of 32 slots (Gasper, section 4). */
const depthDefault = 96
/** Allowed clock skew: one slot. */
const aheadMsMax = 12_000
/** Cached headers of about 1 KB. */
const keptMax = 1024

/**
 * Requests a header and computes its hash; undefined if the block does not exist. `by` is a number, a tag or a
 * hash. Faults: those of the endpoint, and `bytes/malformed` if the header does not have the hash that it claims or
 * the requested number.
 */
export async function requestHeader(
  endpoint: HeaderEndpoint,
  by: number | BlockTag | { readonly hash: string },
): Promise<TrustedHeader | undefined> {
  const wanted = typeof by === 'number' ? `0x${by.toString(16)}` : typeof by === 'string' ? by : by.hash
  const method = typeof by === 'object' ? 'eth_getBlockByHash' : 'eth_getBlockByNumber'
  const answer = await endpoint.call(method, [wanted, false])
  if (answer === null) return undefined
  const bytes = encodeHeader(answer)
  const header = { ...readHeader(bytes), bytes }
  const claimed = (answer as { hash?: unknown }).hash
  if (typeof claimed !== 'string' || claimed.toLowerCase() !== header.hash)
    throw new Fault('bytes/malformed', 'The header does not have its claimed hash.')
  const asked =
    typeof by === 'object' ? header.hash === by.hash : typeof by === 'string' || header.number === by
  if (!asked) throw new Fault('bytes/malformed', 'The header is not the requested one.')
  return header
}

interface Answer {
  readonly host: string
  readonly header: TrustedHeader | undefined
}

const groupsOf = (answers: readonly Answer[]): Answer[][] => [
  ...Map.groupBy(answers, ({ header }) => header?.hash).values(),
]

/** Sends each request to all endpoints in parallel. */
export function createQuorumHeaders(options: QuorumOptions): HeaderSource {
  const { endpoints, depth = depthDefault, tag = 'latest', onWarning: warn = () => {} } = options
  const { quorum = Math.floor(endpoints.length / 2) + 1 } = options
  const kept = boundedCache<number, TrustedHeader>(keptMax)
  let finalNumber = -1

  /** Leaves out the endpoints that fail, and warns of them. */
  const requestAll = async (by: number | BlockTag): Promise<Answer[]> => {
    const answers = endpoints.map(async endpoint => {
      try {
        return { host: endpoint.host, header: await requestHeader(endpoint, by) }
      } catch (error) {
        if (!isFault(error)) throw error
        warn(endpoint.host, error.message)
        return undefined
      }
    })
    return (await Promise.all(answers)).filter(answer => answer !== undefined)
  }

  /** Finds the highest block that a quorum has reached, which a minority cannot raise. */
  const refresh = async (now: number): Promise<void> => {
    const heads = (await requestAll(tag)).flatMap(({ host, header }) => {
      if (header && header.minedAt <= now + aheadMsMax) return { host, header }
      warn(
        host,
        header ? `The ${tag} block ${header.number} is from the future.` : `There is no ${tag} block.`,
      )
      return []
    })
    const height = heads.map(({ header }) => header.number).sort((a, b) => b - a)[quorum - 1]
    if (height === undefined) {
      const what = `Only ${heads.length} of ${endpoints.length} endpoints have a ${tag} block; ${quorum} are needed.`
      throw new Fault('chain/unreachable', what)
    }
    const number = height - depth
    for (const { host, header } of heads)
      if (header.number < number)
        warn(host, `It lags: its ${tag} block is ${header.number}, not ${height}.`, 'lagging')
    const agreed = groupsOf(heads).find(group => group.length >= quorum)?.[0]?.header
    if (agreed?.number === number) kept.set(number, agreed)
    if (number < 0)
      throw new Fault(
        'chain/unreachable',
        `The chain is younger than the ${depth} blocks that make one final.`,
      )
    finalNumber = Math.max(finalNumber, number)
  }

  const at = async (number: number): Promise<TrustedHeader> => {
    const known = kept.peek(number)
    if (known) return known
    const answers = await requestAll(number)
    const groups = groupsOf(answers)
    const winners = groups.find(group => group[0]!.header && group.length >= quorum)
    if (winners === undefined) {
      const most = Math.max(0, ...groups.map(group => group.length))
      throw new Fault(
        'chain/unreachable',
        `${quorum} endpoints must agree on block ${number}, but only ${most} do.`,
      )
    }
    for (const { host } of answers.filter(answer => !winners.includes(answer)))
      warn(host, `It returns another block ${number} than ${winners.length} others.`)
    const header = winners[0]!.header!
    kept.set(number, header)
    return header
  }

  return {
    async newest(now) {
      await refresh(now)
      return at(finalNumber)
    },
    async at(number, now) {
      if (number > finalNumber) await refresh(now)
      return number <= finalNumber ? at(number) : undefined
    },
  }
}
