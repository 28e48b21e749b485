// Options of the network coordinates, with the reason for each value.

import type { ClusterTuning } from './clusters.ts'

export type CoordinatesTuning = ClusterTuning & {
  /** Maximum number of stored coordinates, of about 400 bytes each. */
  peersMax: number
  /** References to which a position is fitted. 48 were no better. */
  referencesMax: number
  /** With 490 peers, fitting twice as often was no better. */
  samplesPerFit: number
  clusterProbeIntervalMs: number
  /** Measurements of a link over which the minimum is taken. A median of 3 removes a third as much jitter. */
  latencyWindow: number
  /**
   * Share of the way to each fit that the published coordinate moves. 1 disables the filter; 0.25 delays convergence.
   */
  updateShare: number
  /** Older coordinates and measurements are ignored. */
  staleMs: number
}

/** 30 times the longest route on Earth; a longer round trip means that a process was stopped. */
export const rttMaxMs = 10_000

export const wideTuning: CoordinatesTuning = {
  peersMax: 4096,
  referencesMax: 32,
  samplesPerFit: 16,
  clusterProbeIntervalMs: 1000,
  latencyWindow: 4,
  updateShare: 0.5,
  staleMs: 600_000,
  clustersMax: 4,
  clusterMin: 32,
}
