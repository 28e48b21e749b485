// Sends a request to one endpoint after the other, for answers that need no quorum.

import { inTurn } from '../../base/concurrency/in-turn.ts'
import { Fault, isFault } from '../../base/fault.ts'

/** Returns the result of the first endpoint at which `request` throws no Fault. Otherwise it throws the last Fault. */
export function firstAnswer<Endpoint, Answer>(
  endpoints: readonly Endpoint[],
  request: (endpoint: Endpoint) => Promise<Answer>,
): Promise<Answer> {
  const nobody = new Fault('chain/unreachable', 'No Ethereum endpoint is configured.')
  return inTurn(endpoints, request, { isPassedOver: isFault, nobody })
}
