// Sends a request to one edge after the other, until one answers.

import { isEdgeFailure } from '../base/api/response.ts'
import { Fault, faultCodes, isFault } from '../base/fault.ts'

/**
 * By default a refusal is an answer, too. If all edges are passed over, the error of the last one that answered is
 * thrown, because it says more than the silence of another.
 */
export async function askInTurn<Edge, Answer>(
  edges: Iterable<Edge>,
  ask: (edge: Edge) => Promise<Answer>,
  isPassedOver: (error: unknown) => boolean = isEdgeFailure,
): Promise<Answer> {
  let last: unknown = new Fault('net/unreachable', 'no edge of this network is known')
  for (const edge of edges) {
    try {
      return await ask(edge)
    } catch (error) {
      if (!isPassedOver(error)) throw error
      if (isSilence(last) || !isSilence(error)) last = error
    }
  }
  throw last
}

/** An edge that cannot reach other edges answers with the same code, but with a meaning of its own. */
const isSilence = (error: unknown): boolean =>
  isFault(error, 'net/unreachable') && error.meaning === faultCodes['net/unreachable'][0]
