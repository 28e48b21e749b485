// Reads a log of a site from all its edges, again and again.

import { type Fault, isFault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { type GrantHolder, logsRoot } from '../../registry-contract/signed/upload-grant.ts'
import { type Signer, signedGrant } from '../access/signed-grant.ts'

export interface LogRequest {
  readonly wallet: Signer
  readonly edges: readonly EdgeEndpoint[]
  /** Holder to name in grants. */
  readonly holder?: GrantHolder | undefined
  /** Called once for each edge whose lines are missing. */
  readonly onMissing: (fault: Fault, edge: EdgeEndpoint) => void
  readonly name: string
  /** Returns the system time in ms. */
  readonly now: () => number
}

const grantMs = 10 * 60_000
const timeoutMs = 5000

/** Returns a function that gives a valid grant for the logs. Concurrent calls share one signature. */
export function renewedGrant({ wallet, holder, name, now }: LogRequest): () => Promise<string> {
  let grant: Promise<string> | undefined
  let untilAt = 0
  return () => {
    if (grant !== undefined && untilAt >= now() + grantMs / 2) return grant
    untilAt = now() + grantMs
    return (grant = signedGrant(wallet, { name, root: logsRoot, untilAt, holder }))
  }
}

/** Fetches one edge's lines after `after`. `last` becomes `after` of the next call. */
type ReadLog<Line> = (
  edge: EdgeEndpoint,
  after: number | undefined,
  call: { readonly authorization: string; readonly timeoutMs: number },
) => Promise<{ readonly last: number | undefined; readonly lines: readonly Line[] }>

/** Returns a function that fetches the lines since its last call, oldest first. Fault if no edge answers. */
export function openEdgeLogs<Line extends { readonly at: number }>(
  request: LogRequest,
  read: ReadLog<Line>,
): () => Promise<(Line & { edge: string })[]> {
  const { edges, onMissing } = request
  const missing = new Set<EdgeEndpoint>()
  const lastIds = new Map<string, number | undefined>()
  const grant = renewedGrant(request)
  const ask = async (
    edge: EdgeEndpoint,
    authorization: string,
  ): Promise<(Line & { edge: string })[] | Fault> => {
    const { address } = edge
    try {
      const { last, lines } = await read(edge, lastIds.get(address), { authorization, timeoutMs })
      lastIds.set(address, last)
      return lines.map(line => ({ edge: address, ...line }))
    } catch (error) {
      if (isFault(error)) return error
      throw error
    }
  }
  return async () => {
    const authorization = await grant()
    const answers = await Promise.all(edges.map(edge => ask(edge, authorization)))
    const received = answers.filter(answer => Array.isArray(answer))
    if (received.length === 0 && answers.length > 0) throw answers[0]
    for (const [i, answer] of answers.entries()) {
      if (!isFault(answer) || missing.has(edges[i]!)) continue
      missing.add(edges[i]!)
      onMissing(answer, edges[i]!)
    }
    return received.flat().sort((a, b) => a.at - b.at)
  }
}
