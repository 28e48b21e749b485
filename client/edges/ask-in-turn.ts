// Sends a request to one edge after the other, until one answers.

import { isEdgeFailure, SentFault } from '../../base/api/response.ts'
import { inTurn } from '../../base/concurrency/in-turn.ts'
import { Fault, isFault } from '../../base/fault.ts'

/**
 * Tries the edges in order. By default a refusal counts as an answer. If all fail, throws the error of the last edge
 * that responded, which is more informative than a timeout.
 */
export function askInTurn<Edge, Answer>(
  edges: Iterable<Edge>,
  ask: (edge: Edge) => Promise<Answer>,
  isPassedOver: (error: unknown) => boolean = isEdgeFailure,
): Promise<Answer> {
  const nobody = new Fault('net/unreachable', 'no edge of this network is known')
  return inTurn(edges, ask, { isPassedOver, nobody, saysLittle: isSilence })
}

/** An edge that cannot reach other edges answers with this code too. */
const isSilence = (error: unknown): boolean =>
  isFault(error, 'net/unreachable') && !(error instanceof SentFault)
