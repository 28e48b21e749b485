// A row of `npm run load -- edge`: one kind of traffic, sent to an edge and to a peer.

import { cpuTimeUs, mainThreadTimeUs } from '../server-process.ts'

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

/** Medians of the rounds. Times are the CPU time for one answer. */
export interface Figures {
  readonly edgeUs: number
  readonly peerUs: number
  readonly ratio: number
  /** The part of the edge's CPU time that its main thread has used, from 0 to 1. */
  readonly mainThreadShare: number
}

/** Caches fill and V8 compiles in a first round, which is not counted. */
const warmUpS = 4

export async function measureRow(row: Row, rounds: number, seconds: number): Promise<Figures> {
  const { edge, peer } = await row.prepare()
  await edge.drive(warmUpS)
  await peer.drive(warmUpS)
  const found: Figures[] = []
  while (found.length < rounds) {
    const { us: edgeUs, mainThreadShare } = await measure(edge, seconds)
    const { us: peerUs } = await measure(peer, seconds)
    found.push({ edgeUs, peerUs, ratio: edgeUs / peerUs, mainThreadShare })
  }
  const median = (key: keyof Figures): number =>
    Math.round(100 * found.map(round => round[key]).sort((a, b) => a - b)[rounds >> 1]!) / 100
  return {
    edgeUs: median('edgeUs'),
    peerUs: median('peerUs'),
    ratio: median('ratio'),
    mainThreadShare: median('mainThreadShare'),
  }
}

async function measure(
  contender: Contender,
  seconds: number,
): Promise<{ us: number; mainThreadShare: number }> {
  const [allBefore, mainBefore] = [cpuTimeUs(contender), mainThreadTimeUs(contender)]
  const answers = await contender.drive(seconds)
  const mainUs = mainThreadTimeUs(contender) - mainBefore
  const allUs = cpuTimeUs(contender) - allBefore
  return { us: allUs / answers, mainThreadShare: mainUs / allUs }
}
