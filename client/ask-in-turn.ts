// Sends a request to one edge after the other, until one answers.

import { isEdgeFailure } from '../base/api/response.ts'
import { inTurn } from '../base/concurrency/in-turn.ts'
import { Fault, faultCodes, isFault } from '../base/fault.ts'

/**
 * By default a refusal is an answer, too. If all edges are passed over, the error of the last one that answered is
 * thrown, because it says more than the silence of another.
 */
export function askInTurn<Edge, Answer>(
  edges: Iterable<Edge>,
  ask: (edge: Edge) => Promise<Answer>,
  isPassedOver: (error: unknown) => boolean = isEdgeFailure,
): Promise<Answer> {
  const nobody = new Fault('net/unreachable', 'no edge of this network is known')
  return inTurn(edges, ask, { isPassedOver, nobody, saysLittle: isSilence })
}

/** An edge that cannot reach other edges answers with the same code, but with a meaning of its own. */
const isSilence = (error: unknown): boolean =>
  isFault(error, 'net/unreachable') && error.meaning === faultCodes['net/unreachable'][0]
