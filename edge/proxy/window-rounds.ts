// Estimates how many requests an origin takes at once, from the latency of its responses (docs/design/origins.md).
//
// As in TCP Vegas, latency above that of the unloaded origin means a queue. Unlike a network path, an origin has quick
// and slow pages, so higher latency may only mean other pages. Each cut of the window is therefore an experiment: if
// latency does not fall, the cut is undone, and that latency is the new base.

/** The base is measured again, and a size that caused a queue is tried again, after this many rounds. */
const memoryRounds = 16

/** A round has the responses to the requests that were sent since the window last changed. */
const emptyRound = { count: 0, skipped: 0, sumMs: 0, sumOfSquares: 0, minMs: Infinity, sumOfLoads: 0 }

export const initialWindow = {
  /** Number of unanswered requests from which busy clients wait. */
  size: 1,
  /** Latency without a queue; 0 while unknown. */
  baseMs: 0,
  /** Mean latency of the last round. */
  latestMs: 0,
  /** Size and latency before the cut that this round tests; 0 in other rounds. */
  sizeBeforeCut: 0,
  msBeforeCut: 0,
  /** Size at which the origin last had a queue; 0 if it has had none lately. */
  queuedAtSize: 0,
  /** The first base may include a queue, so it is tested at the first opportunity. */
  roundsSinceCut: memoryRounds,
  roundBeganAt: 0,
  ...emptyRound,
}

export type WindowState = typeof initialWindow

export interface Sample {
  readonly sentAt: number
  readonly latencyMs: number
  /** Unanswered requests when this one was sent, including it. */
  readonly load: number
  /** Whether it had one of the few slots that a client gets regardless of the window. */
  readonly wasAssured: boolean
}

/** Latency as a multiple of the base. The window grows below the first value, and is cut above the second. */
const [growsBelow, cutAbove] = [1.25, 1.75]
/** Visitors do not notice a queue this short, and the edge's own load causes as much. */
const baseMsMin = 10
const samplesMin = { even: 4, uneven: 8, mixed: 16 }
const skippedMax = 32
/** Standard deviations of latency, relative to its mean. With equal pages, a queue causes up to 0.35. */
const [evenBelow, mixedAbove] = [0.15, 0.4]

interface Round {
  readonly meanMs: number
  /** Standard error of the mean. */
  readonly errorMs: number
  /** Whether the pages differ much in their latency. */
  readonly isMixed: boolean
  /** Latency as a multiple of that without a queue. */
  readonly ratio: number
  /** Number of requests that the origin works on, without those in its queue (Little's law). */
  readonly workers: number
}

export const isUnqueued = (latencyMs: number, baseMs: number): boolean =>
  latencyMs < growsBelow * Math.max(baseMs, baseMsMin)

/** `isLimiting`: whether requests are waiting for the window. */
export function addSample(state: WindowState, sample: Sample, isLimiting: boolean, now: number): void {
  const { sentAt, latencyMs, load } = sample
  if (sentAt < state.roundBeganAt) return
  // Only requests within the cut window test it, unless other clients keep the load above it.
  if (state.sizeBeforeCut > 0 && load > state.size && state.skipped++ < skippedMax) return
  state.count++
  state.sumMs += latencyMs
  state.sumOfSquares += latencyMs ** 2
  state.minMs = Math.min(state.minMs, latencyMs)
  state.sumOfLoads += load
  const round = finishedRound(state)
  if (round === undefined) return
  state.baseMs ||= round.isMixed ? round.meanMs : state.minMs
  if (state.roundBeganAt === 0 && sample.wasAssured) state.size = state.count
  state.latestMs = round.meanMs
  if (state.sizeBeforeCut > 0) judgeCut(state, round)
  else adjust(state, round, isLimiting)
  Object.assign(state, emptyRound, { roundBeganAt: now })
}

function finishedRound(state: WindowState): Round | undefined {
  const { count, size, minMs } = state
  if (count < samplesMin.even) return undefined
  const meanMs = state.sumMs / count
  const deviationMs = Math.sqrt(Math.max(0, state.sumOfSquares / count - meanMs ** 2))
  const isMixed = deviationMs > mixedAbove * meanMs && (state.baseMs > 0 || minMs < meanMs / 3)
  const needed = isMixed ? samplesMin.mixed : deviationMs > evenBelow * meanMs ? samplesMin.uneven : 0
  if (count < needed && state.baseMs > 0) return undefined
  const errorMs = deviationMs / Math.sqrt(count - 1)
  const byMean = (meanMs - errorMs) / Math.max(state.baseMs || minMs, baseMsMin)
  // The mean of mixed pages says little. A queue also delays the quickest of them.
  const ratio = Math.max(1, isMixed ? Math.min(byMean, meanMs / (meanMs - minMs)) : byMean)
  // The first requests of a round find the shortest queue, so only a queue can be proved early.
  if (count < size && (ratio <= cutAbove || count < Math.min(size / 4, 32))) return undefined
  return { meanMs, errorMs, isMixed, ratio, workers: state.sumOfLoads / count / ratio }
}

function adjust(state: WindowState, { meanMs, errorMs, ratio, workers }: Round, isLimiting: boolean): void {
  const { size } = state
  const isForgotten = ++state.roundsSinceCut > memoryRounds
  if (isForgotten) state.queuedAtSize = 0
  state.baseMs = Math.min(state.baseMs, meanMs + 2 * errorMs)
  if (ratio < growsBelow) {
    if (isLimiting) grow(state, (2 * size) / ratio)
  } else if (ratio > cutAbove || isForgotten) {
    state.sizeBeforeCut = size
    state.msBeforeCut = meanMs
    state.size = Math.max(1, Math.floor(Math.min(size, workers * Math.max(0.75, ratio / 4))))
  } else state.size = Math.min(size, Math.ceil(cutAbove * workers))
}

function judgeCut(state: WindowState, { meanMs, errorMs, isMixed, ratio }: Round): void {
  const hasHelped = meanMs + errorMs < 0.85 * state.msBeforeCut
  // Latency below the base shows that the base was measured with a queue.
  const mayFallFurther = ratio > growsBelow || meanMs + errorMs < 0.85 * state.baseMs
  if (hasHelped && mayFallFurther && state.size > 1 && meanMs > baseMsMin) {
    state.baseMs = Math.min(state.baseMs, meanMs + 2 * errorMs)
    state.sizeBeforeCut = state.size
    state.msBeforeCut = meanMs
    state.size = Math.floor(state.size / 2)
    return
  }
  // Other clients may have queued during the test, but not before its quickest response.
  const isBaseConfirmed = hasHelped && !isMixed && state.minMs < growsBelow * state.baseMs
  state.baseMs = Math.min(meanMs + errorMs, isBaseConfirmed ? state.baseMs : Infinity)
  state.roundsSinceCut = 0
  if (hasHelped) {
    // With mixed pages, the difference may be chance.
    state.queuedAtSize = isMixed ? 0 : state.sizeBeforeCut
    grow(state, 2 * state.size)
  } else state.size = state.sizeBeforeCut
  state.sizeBeforeCut = 0
}

function grow(state: WindowState, wanted: number): void {
  const sizeMax = state.queuedAtSize > 0 ? 0.8 * state.queuedAtSize : Infinity
  state.size = Math.max(state.size, Math.floor(Math.min(wanted, sizeMax)))
}
