// What the functions of a site print, from all its edges.

import { publisherApi } from '../base/api/publisher.ts'
import { type Fault, isFault } from '../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../base/io/edge-client.ts'
import type { Wallet } from '../registry-contract/io/wallet/wallet.ts'
import {
  encodeGrant,
  type GrantHolder,
  grantText,
  logsRoot,
} from '../registry-contract/signed/upload-grant.ts'

export interface FunctionLogLine {
  /** The edge is named by its IP address. */
  readonly edge: string
  /** The time is in ms since the epoch. */
  readonly at: number
  readonly level: string
  readonly text: string
}

export interface LogRequest {
  readonly wallet: Pick<Wallet, 'sign'>
  readonly edges: readonly EdgeEndpoint[]
  /** Grants name this holder. */
  readonly holder?: GrantHolder | undefined
  /** Is called once for each edge whose lines are missing. */
  readonly onMissing: (fault: Fault) => void
  readonly name: string
  /** Returns the system time in ms. */
  readonly now: () => number
}

const grantMs = 10 * 60_000
const timeoutMs = 5000

/** Each call of the result returns the lines since the last one, in the order of time. Fault if no edge answers. */
export function openFunctionLog(request: LogRequest): () => Promise<FunctionLogLine[]> {
  const { wallet, edges, holder, name, now, onMissing } = request
  const missing = new Set<EdgeEndpoint>()
  const lastIds = new Map<string, number>()
  let grant = { authorization: '', untilAt: 0 }
  const renew = async (): Promise<void> => {
    const terms = { name, root: logsRoot, untilAt: now() + grantMs, holder }
    const authorization = encodeGrant({ ...terms, signature: await wallet.sign(grantText(terms)) })
    grant = { authorization, untilAt: terms.untilAt }
  }
  const ask = async (edge: EdgeEndpoint): Promise<FunctionLogLine[] | Fault> => {
    const { address } = edge
    try {
      const query = { after: lastIds.get(address) }
      const call = { params: { name }, query, authorization: grant.authorization, timeoutMs }
      const { lines } = await callEdge(edge, publisherApi.logs, call)
      if (lines.length > 0) lastIds.set(address, lines.at(-1)!.id)
      return lines.map(({ at, level, text }) => ({ edge: address, at, level, text }))
    } catch (error) {
      if (isFault(error)) return error
      throw error
    }
  }
  return async () => {
    if (grant.untilAt < now() + grantMs / 2) await renew()
    const answers = await Promise.all(edges.map(ask))
    const received = answers.filter(answer => Array.isArray(answer))
    if (received.length === 0 && answers.length > 0) throw answers[0]
    for (const [i, answer] of answers.entries()) {
      if (!isFault(answer) || missing.has(edges[i]!)) continue
      missing.add(edges[i]!)
      onMissing(answer)
    }
    return received.flat().sort((a, b) => a.at - b.at)
  }
}
