// What to do when too few edges store a version.

import type { EdgeStatus } from '../../base/api/edge.ts'
import type { FaultOptions } from '../../base/fault.ts'

type Report = Pick<EdgeStatus, 'address'> & { chain: Pick<EdgeStatus['chain'], 'sequencer' | 'obstacle'> }

/**
 * Offers fewer copies only if the name could change then: a private network needs its sequencer and a second edge for
 * that. `reports` are those of the edges that answer.
 */
export function copiesHint(reports: readonly Report[], copiesStored: number): FaultOptions {
  const hint = 'Try again when more edges are available.'
  const sequencer = reports.find(({ chain }) => chain.sequencer !== undefined)?.chain.sequencer
  const ofSequencer = reports.find(({ address }) => address === sequencer)
  const obstacle = (ofSequencer ?? reports[0])?.chain.obstacle
  if (obstacle !== undefined) return { hint: `No site can change now: ${obstacle.what}. ${obstacle.hint}` }
  const canChange =
    sequencer === undefined ? reports.length > 0 : ofSequencer !== undefined && reports.length > 1
  if (!canChange || copiesStored === 0) return { hint, terminalHint: '`inxt status` shows which are down.' }
  const accepted = copiesStored === 1 ? 'a single copy' : 'fewer copies'
  return { hint, terminalHint: `--copies ${copiesStored} accepts ${accepted}.` }
}
