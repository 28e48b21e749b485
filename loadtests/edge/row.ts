// A row of `npm run load -- edge`: one kind of traffic, sent to an edge and to its peers.

import { type PairedRatio, pairedRatio } from '../paired-ratio.ts'
import { cpuTimeUs, engineTimeUs, mainThreadTimeUs, ownTimeUs } from '../server-process.ts'

export interface Contender {
  /** The CPU time of this process and its descendants is measured. */
  readonly pid: number
  /** A second server that each request passes, whose time is added. */
  readonly shield?: { readonly pid: number }
  /** Sends the traffic from core 1 for about `seconds`. Returns the number of answers, and throws for a wrong one. */
  drive(seconds: number): Promise<number>
  /** Set if each round begins with a new process, without a warm-up. */
  restart?(): Promise<void>
}

export interface Row {
  readonly name: string
  readonly traffic: string
  readonly peer: string
  /** Whether the time of child processes is left out. */
  readonly omitsChildren?: boolean
  /** Publishes what the row needs, and starts the peers on core 0. */
  prepare(): Promise<{ readonly edge: Contender; readonly peer: Contender; readonly caddy?: Contender }>
}

/** Medians of the rounds. Times are the CPU time for one answer. */
export interface Figures {
  readonly edgeUs: number
  readonly peerUs: number
  readonly ratio: number
  /** The edge's CPU time relative to Caddy's. */
  readonly caddyRatio?: number
  /** The part of the edge's CPU time that its main thread has used, from 0 to 1. */
  readonly mainThreadShare: number
}

const warmUpS = { min: 4, max: 16, step: 2 }
/** Share of V8's background threads in the CPU time, below which it has finished compiling. */
const warmEngineShare = 0.06
/** Duration of a round that follows a restart. */
const coldS = 5

/**
 * Keeps JIT compilation out of the measurement. It runs per thread, so a fixed time would penalise more threads. The
 * contenders take turns, because an edge that waits idle collects its garbage, and then compiles its code again.
 */
async function warmUp(contenders: readonly (Contender | undefined)[]): Promise<void> {
  for (let s = warmUpS.step; s <= warmUpS.max; s += warmUpS.step) {
    let areWarm = s >= warmUpS.min
    for (const contender of contenders) {
      if (contender === undefined || contender.restart) continue
      const engineBefore = engineTimeUs(contender)
      const allBefore = ownTimeUs(contender)
      await contender.drive(warmUpS.step)
      const engineUs = engineTimeUs(contender) - engineBefore
      areWarm &&= engineUs <= warmEngineShare * (ownTimeUs(contender) - allBefore)
    }
    if (areWarm) return
  }
}

interface Rounds {
  readonly rounds: number
  readonly seconds: number
}

async function measureRound(row: Row, contender: Contender, seconds: number) {
  const timeOf = ({ pid, shield }: Contender): number =>
    (row.omitsChildren ? ownTimeUs : cpuTimeUs)({ pid }) + (shield ? cpuTimeUs(shield) : 0)
  await contender.restart?.()
  const allBefore = timeOf(contender)
  const mainBefore = mainThreadTimeUs(contender)
  const answers = await contender.drive(contender.restart ? coldS : seconds)
  const mainUs = mainThreadTimeUs(contender) - mainBefore
  const allUs = timeOf(contender) - allBefore
  return { us: allUs / answers, mainThreadShare: mainUs / allUs }
}

/** Returns the edge's CPU time relative to another build's. `other` is the same row in that build's network. */
export async function compareRow(row: Row, other: Row, { rounds, seconds }: Rounds): Promise<PairedRatio> {
  const [{ edge: ours }, { edge: theirs }] = await Promise.all([row.prepare(), other.prepare()])
  await warmUp([ours, theirs])
  const costOf = (edge: Contender) => async () => (await measureRound(row, edge, seconds)).us
  // The machine's speed changes from one second to the next. Only a start needs the core to itself.
  return pairedRatio(costOf(ours), costOf(theirs), rounds, ours.restart ? 'in-turn' : 'at-once')
}

export async function measureRow(row: Row, { rounds, seconds }: Rounds): Promise<Figures> {
  const { edge, peer, caddy } = await row.prepare()
  // The edge comes last, so that it has no pause before the rounds.
  await warmUp([peer, caddy])
  await warmUp([edge])
  const measure = (contender: Contender) => measureRound(row, contender, seconds)
  const found: Figures[] = []
  while (found.length < rounds) {
    const { us: edgeUs, mainThreadShare } = await measure(edge)
    const { us: peerUs } = await measure(peer)
    found.push({
      edgeUs,
      peerUs,
      ratio: edgeUs / peerUs,
      mainThreadShare,
      ...(caddy && { caddyRatio: edgeUs / (await measure(caddy)).us }),
    })
  }
  const median = (key: keyof Figures): number =>
    Math.round(100 * found.map(round => round[key]!).sort((a, b) => a - b)[rounds >> 1]!) / 100
  return {
    edgeUs: median('edgeUs'),
    peerUs: median('peerUs'),
    ratio: median('ratio'),
    mainThreadShare: median('mainThreadShare'),
    ...(caddy && { caddyRatio: median('caddyRatio') }),
  }
}
