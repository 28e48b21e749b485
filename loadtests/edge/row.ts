// A row of `npm run load -- edge`: one kind of traffic, sent to an edge and to a peer.

import { cpuTimeUs } from '../server-process.ts'

export interface Contender {
  /** The CPU time of this process and its descendants is measured. */
  readonly pid: number
  /** Sends the traffic from core 1 for about `seconds`. Returns the number of answers, and throws for a wrong one. */
  drive(seconds: number): Promise<number>
}

export interface Row {
  readonly name: string
  readonly traffic: string
  readonly peer: string
  /** Publishes what the row needs, and starts the peer on core 0. */
  prepare(): Promise<{ readonly edge: Contender; readonly peer: Contender }>
}

/** Times are the CPU time for one answer. The ratio is the median of the rounds' ratios. */
export async function measureRow(
  row: Row,
  rounds: number,
  seconds: number,
): Promise<{ edgeUs: number; peerUs: number; ratio: number }> {
  const { edge, peer } = await row.prepare()
  const measure = async (contender: Contender): Promise<number> => {
    const before = cpuTimeUs(contender)
    const answers = await contender.drive(seconds)
    return (cpuTimeUs(contender) - before) / answers
  }
  const times: [edge: number, peer: number][] = []
  for (let round = 0; round <= rounds; round++) times.push([await measure(edge), await measure(peer)])
  const median = (of: (round: [number, number]) => number): number =>
    Math.round(
      100 *
        times
          .slice(1)
          .map(of)
          .sort((a, b) => a - b)[rounds >> 1]!,
    ) / 100
  return { edgeUs: median(([us]) => us), peerUs: median(([, us]) => us), ratio: median(([a, b]) => a / b) }
}
