// Compares the clock of this machine with those of other edges, for a running edge and for `inxt doctor`.

import { withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { sample } from '../../../base/random.ts'
import { clockErrorMs, clockToleranceMs, type TieEvidence } from '../../../overlay/health/clock-vote.ts'
import type { Rpc } from '../../../registry-contract/io/json-rpc.ts'
import { firstAnswer } from '../../../registry-contract/sync/first-answer.ts'
import { monitoringApi } from '../api.ts'

const votersMax = 6
const timeoutMs = 1500

/**
 * Returns by how much this clock is ahead (negative if behind), or 0 if it is right. Returns undefined if no edge
 * answers, or if a tie needs the chain and it does not answer.
 */
export async function compareClocks(
  others: readonly EdgeEndpoint[],
  endpoints: readonly Rpc[],
  own: Pick<TieEvidence, 'hasJumped' | 'wasWrong'> = {},
): Promise<number | undefined> {
  let areOthersWrong = true
  const offsetTo = async (edge: EdgeEndpoint): Promise<number[]> => {
    const answer = await callEdge(edge, monitoringApi.condition, { timeoutMs }).catch(withoutFault)
    if (answer === undefined) return []
    const offsetMs = Date.now() - answer.now
    if (Math.abs(offsetMs) > clockToleranceMs && !answer.withdrawal.hasWrongClock) areOthersWrong = false
    return [offsetMs]
  }
  const offsetsMs = (await Promise.all(sample(realRandom, others, votersMax).map(offsetTo))).flat()
  if (offsetsMs.length === 0) return undefined
  const errorMs = clockErrorMs(offsetsMs, { ...own, areOthersWrong })
  if (errorMs !== 'tie') return errorMs
  const block = await firstAnswer(endpoints, rpc =>
    rpc.call('eth_getBlockByNumber', ['latest', false]),
  ).catch(withoutFault)
  const blockAt = 1000 * Number((block as { timestamp?: string } | null | undefined)?.timestamp)
  return Number.isFinite(blockAt)
    ? Number(clockErrorMs(offsetsMs, { chainOffsetMs: Date.now() - blockAt }))
    : undefined
}
