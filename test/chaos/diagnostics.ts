// The state of the edges right after one of them failed a visitor: the providers of the site, the providers that the
// failed edge knows, and its counters and last log lines. This state is gone soon afterwards.

import { readFile } from 'node:fs/promises'
import { edgeApi } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { type Published, type TestedEdge, viewOf } from './network.ts'

const lineLengthMax = 600
const reportedCounters =
  /^(content\.mismatches|fetch\.(failed|missing|mismatched|localFaults)|replication\.failed\..*|blocks\.notStored)$/

/** The state of `edge` about `site`, in one line. */
export async function describeFailure(
  edge: TestedEdge,
  site: Published,
  edges: readonly TestedEdge[],
): Promise<string> {
  const views = await Promise.all(edges.map(each => viewOf(each).catch(() => undefined)))
  const own = views[edges.indexOf(edge)]
  const heights = views.map(view => view?.chain.height ?? '?')
  const versions = site.replicas().map(async ({ root }) => {
    const complete = edges.filter((_, i) => views[i]?.content.holds.includes(root))
    const known = await holdersKnownTo(edge, root, edges)
    return `${root.slice(-6)} is complete at ${numbers(complete)}, it knows of ${known}`
  })
  const counts = Object.entries(own?.counts ?? {}).filter(([name]) => reportedCounters.test(name))
  const words = (await readFile(edge.plan.logFile, 'utf8').catch(() => '')).slice(-lineLengthMax)
  return [
    ...(await Promise.all(versions)),
    `heights of the chain: ${heights.join(' ')}`,
    counts.map(([name, count]) => `${name} ${count}`).join(', '),
    words.trim(),
  ].join('\n    ')
}

/** Edges with these reasons must not be named, even if only one other is left. */
const barringReasons = [
  'not alive',
  'suspected',
  'excluded for its reputation',
  'cannot serve all of the site',
  'behind the chain',
]

/** Returns a failure, with the reason for each edge, if the name server names one of more than two possible edges. */
export async function describeSingleAddress(server: TestedEdge, name: string): Promise<string[]> {
  // The explanation has an answer of its own, so both belong to the same moment. The edge may have been killed since.
  const why = await callEdge(server, edgeApi.why, { query: { name } }).catch(withoutFault)
  if (why?.addresses.length !== 1) return []
  if (why.candidates.filter(({ reason }) => !barringReasons.includes(reason)).length <= 2) return []
  const edges = why.candidates.map(({ address, reason, share }) => `${address} ${reason}, share ${share}`)
  return [`edge ${server.number} names one address for ${name}: ${edges.join('; ')}`]
}

async function holdersKnownTo(edge: TestedEdge, root: string, edges: readonly TestedEdge[]): Promise<string> {
  try {
    const { holders } = await callEdge(edge, edgeApi.holders, { params: { cid: root } })
    return numbers(edges.filter(({ address }) => holders.some(holder => holder.address === address)))
  } catch (error) {
    return (error as Error).message
  }
}

function numbers(edges: readonly TestedEdge[]): string {
  return edges.map(({ number }) => number).join(' ') || 'none'
}
