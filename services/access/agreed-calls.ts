// Calls views of contracts at the majority of an edge's endpoints.

import { realClock } from '../../base/io/clock.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { createChain } from '../../registry-contract/io/chain-endpoint.ts'
import type { ChangeBlocks } from '../../registry-contract/io/change-blocks.ts'
import { viewsAt } from '../../registry-contract/io/contract-signatures.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import { contenthashHistory, contentSenders } from '../../registry-contract/io/name-history.ts'
import { type TextRecords, textRecordsAt } from '../../registry-contract/io/text-records.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import type { CallView } from '../../registry-contract/signed/contract-signature.ts'
import { createEndpointQuorum } from '../../registry-contract/sync/endpoint-quorum.ts'
import type { Header } from '../../registry-contract/sync/parse-answers.ts'
import { Voting } from '../../registry-contract/sync/vote-on-answer.ts'
import type { ContentChange } from '../host.ts'
import { decodeRoot } from '../live-network.ts'

/** Votes without logging warnings, because the chain follower already warns about the same endpoints. */
const votingOf = (endpoints: readonly Rpc[]) =>
  new Voting({ endpoints, now: realClock.now, pauseMsMax: 5000 })

/** A revert counts as an answer, because anybody can cause one. */
export function agreedViews(endpoints: readonly Rpc[]): CallView {
  const voting = votingOf(endpoints)
  return call => voting.vote('a signature', endpoint => viewsAt(endpoint)(call))
}

export function agreedBlocks(endpoints: readonly Rpc[]): (number: number) => Promise<Header | undefined> {
  const chain = createEndpointQuorum({ endpoints: endpoints.map(createChain), now: realClock.now })
  return number => chain.block(number)
}

/** Changes of a name to request from an endpoint that limits the block range of event queries. */
const changesMax = 40

/** Returns a function that finds the accounts which gave a name a wanted content. Faults of the chain. */
export function agreedSenders(endpoints: readonly Rpc[], addresses: Addresses, changeBlocks: ChangeBlocks) {
  const voting = votingOf(endpoints)
  return (label: string, isWanted: (contenthash: string) => boolean): Promise<string[]> =>
    voting.vote('the history of a name', endpoint =>
      contentSenders(endpoint, addresses, childNode(addresses.suffixNode, label), isWanted, {
        blocks: () => changeBlocks.find(label, changesMax),
      }),
    )
}

/** Returns a function that describes the newest change of a name's content. Faults of the chain. */
export function agreedLastChange(
  endpoints: readonly Rpc[],
  addresses: Addresses,
  changeBlocks: ChangeBlocks,
) {
  const voting = votingOf(endpoints)
  async function readAt(endpoint: Rpc, label: string): Promise<ContentChange> {
    const node = childNode(addresses.suffixNode, label)
    const help = { blocks: () => changeBlocks.find(label, changesMax) }
    const { contenthashes, changedAt } = await contenthashHistory(endpoint, addresses, node, help)
    const current = contenthashes.at(-1) ?? '0x'
    const earlier = contenthashes.slice(0, -1)
    return {
      root: decodeRoot(current),
      at: changedAt,
      isReturn: earlier.includes(current),
      previousRoot: decodeRoot(earlier.findLast(contenthash => contenthash !== '0x') ?? '0x'),
    }
  }
  return (label: string): Promise<ContentChange> =>
    voting.vote('the history of a name', endpoint => readAt(endpoint, label), JSON.stringify)
}

/** Requires a quorum for calls that return a string. `what` completes "must agree on …". */
export function agreedRpc(endpoints: readonly Rpc[], what: string): Pick<Rpc, 'call'> {
  const voting = votingOf(endpoints)
  return { call: (method, params) => voting.vote(what, one => one.call(method, params)) }
}

/** The version is requested once for each block that the edge has read, whose hash `head` returns. */
export function recordsByBlock(
  endpoints: readonly Rpc[],
  addresses: Addresses,
  head: () => string | undefined,
): TextRecords {
  const records = textRecordsAt(agreedRpc(endpoints, 'a text record'), addresses)
  let known: { hash: string | undefined; version: string } | undefined
  return {
    read: records.read,
    async version() {
      const hash = head()
      if (known === undefined || known.hash !== hash) known = { hash, version: await records.version() }
      return known.version
    },
  }
}
