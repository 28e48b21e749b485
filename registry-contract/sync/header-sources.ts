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

import { Fault, isFault } from '../../base/fault.ts'
import { type BlockHeader, encodeHeader, readHeader } from '../proofs/block-header.ts'

export interface TrustedHeader extends BlockHeader {
  /** A proof contains the header in this encoding. */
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
export type HeaderWarning = (host: string, what: string) => void

type BlockTag = 'latest' | 'finalized'

export interface QuorumOptions {
  readonly endpoints: readonly HeaderEndpoint[]
  /** This many endpoints must agree. The default is a majority. */
  readonly quorum?: number
  /** A block counts as final after this many later blocks. */
  readonly depth?: number
  /** The depth counts from the block with this tag. The default is `latest`. */
  readonly tag?: BlockTag
  readonly onWarning?: HeaderWarning
}

/**
 * A block is final after two epochs of 32 slots, counted from the end of its own (Gasper, section 4): up to 95 blocks.
 */
const depthDefault = 96
/** Clocks may differ by a slot; a block further ahead is of the future. */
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

/** Stores an entry and drops the oldest ones above the limit. */
export function keepLast<Value>(
  kept: Map<number, Value>,
  number: number,
  value: Value,
  countMax: number,
): void {
  kept.set(number, value)
  if (kept.size > countMax) kept.delete(kept.keys().next().value!)
}

interface Answer {
  readonly host: string
  readonly header: TrustedHeader | undefined
}

/** Answers of all endpoints that answer; warns of the others. */
async function requestAll(options: QuorumOptions, by: number | BlockTag): Promise<Answer[]> {
  const send = async (endpoint: HeaderEndpoint): Promise<Answer | undefined> => {
    try {
      return { host: endpoint.host, header: await requestHeader(endpoint, by) }
    } catch (error) {
      if (!isFault(error)) throw error
      options.onWarning?.(endpoint.host, error.message)
      return undefined
    }
  }
  const answers = await Promise.all(options.endpoints.map(send))
  return answers.filter(answer => answer !== undefined)
}

function createPoll(options: QuorumOptions, quorum: number, depth: number) {
  const { onWarning: warn = () => {}, tag = 'latest' } = options

  /**
   * Returns the highest block that a quorum has reached, which a minority cannot raise, and its header if they agree.
   */
  const reached = async (now: number): Promise<{ height: number; header: TrustedHeader | undefined }> => {
    const answers = await requestAll(options, tag)
    const heads = answers.filter(({ host, header }) => {
      if (header && header.minedAt <= now + aheadMsMax) return true
      warn(
        host,
        header ? `The ${tag} block ${header.number} is from the future.` : `There is no ${tag} block.`,
      )
      return false
    })
    const heights = heads.map(({ header }) => header!.number).sort((a, b) => b - a)
    const height = heights[quorum - 1]
    if (height !== undefined) {
      for (const { host, header } of heads)
        if (header!.number < height - depth)
          warn(host, `It lags: its ${tag} block is ${header!.number}, not ${height}.`)
      const byHash = Map.groupBy(heads, ({ header }) => header!.hash)
      const agreed = [...byHash.values()].find(group => group.length >= quorum)
      return { height, header: agreed?.[0]?.header }
    }
    const count = options.endpoints.length
    const what = `Only ${heights.length} of ${count} endpoints have a ${tag} block; ${quorum} are needed.`
    throw new Fault('chain/unreachable', what)
  }

  /** Returns the header on which a quorum agrees. */
  const agreed = async (number: number): Promise<TrustedHeader> => {
    const answers = await requestAll(options, number)
    const byHash = Map.groupBy(answers, answer => answer.header?.hash)
    const winners = [...byHash.values()].find(group => group[0]!.header && group.length >= quorum)
    for (const answer of answers) {
      const outvoted = winners && !winners.includes(answer)
      if (outvoted) warn(answer.host, `It returns another block ${number} than ${winners.length} others.`)
    }
    if (winners) return winners[0]!.header!
    const most = Math.max(0, ...[...byHash.values()].map(group => group.length))
    const what = `${quorum} endpoints must agree on block ${number}, but only ${most} do`
    throw new Fault('chain/unreachable', `${what}.`)
  }
  return { reached, agreed }
}

/** Concurrent calls are handled one after the other; each sends a request to every endpoint at once. */
export function createQuorumHeaders(options: QuorumOptions): HeaderSource {
  const quorum = options.quorum ?? Math.floor(options.endpoints.length / 2) + 1
  const depth = options.depth ?? depthDefault
  const { reached, agreed } = createPoll(options, quorum, depth)
  const kept = new Map<number, TrustedHeader>()
  let finalNumber = -1

  const at = async (number: number): Promise<TrustedHeader> => {
    const known = kept.get(number)
    if (known) return known
    const header = await agreed(number)
    keepLast(kept, number, header, keptMax)
    return header
  }

  const refresh = async (now: number): Promise<void> => {
    const { height, header } = await reached(now)
    const number = height - depth
    if (header?.number === number) keepLast(kept, number, header, keptMax)
    if (number < 0)
      throw new Fault(
        'chain/unreachable',
        `The chain is younger than the ${depth} blocks that make one final.`,
      )
    finalNumber = Math.max(finalNumber, number)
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
