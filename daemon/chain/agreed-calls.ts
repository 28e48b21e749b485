// Calls views of contracts at the majority of an edge's endpoints.

import { realClock } from '../../base/io/clock.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { viewsAt } from '../../registry-contract/io/contract-signatures.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import { type TextRecords, textRecordsAt } from '../../registry-contract/io/text-records.ts'
import type { CallView } from '../../registry-contract/signed/contract-signature.ts'
import { createVoting } from '../../registry-contract/sync/vote-on-answer.ts'

const pauseMsMax = 5000

function votingOf(endpoints: readonly Rpc[]) {
  return createVoting({
    endpoints,
    need: Math.floor(endpoints.length / 2) + 1,
    isOneEnough: endpoints.length === 2,
    now: realClock.now,
    // The follower of the chain warns of the same endpoints.
    onWarning() {},
    pauseMsMax,
  })
}

/** A revert counts as an answer, because strangers can cause one. */
export function agreedViews(endpoints: readonly Rpc[]): CallView {
  const { vote } = votingOf(endpoints)
  return call => vote('a signature', endpoint => viewsAt(endpoint)(call), String)
}

/** The version is requested once for each block that the edge has read, whose hash `head` returns. */
export function recordsByBlock(
  endpoints: readonly Rpc[],
  addresses: Addresses,
  head: () => string | undefined,
): TextRecords {
  const { vote } = votingOf(endpoints)
  const call: Rpc['call'] = (method, params) => vote('a text record', one => one.call(method, params), String)
  const records = textRecordsAt({ call }, addresses)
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
