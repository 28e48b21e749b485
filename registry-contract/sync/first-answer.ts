// Sends a request to one endpoint after the other, for answers that need no quorum.

import { Fault, isFault } from '../../base/fault.ts'

/** Returns the result of the first endpoint at which `request` throws no Fault. Otherwise it throws the last Fault. */
export async function firstAnswer<Endpoint, Answer>(
  endpoints: readonly Endpoint[],
  request: (endpoint: Endpoint) => Promise<Answer>,
): Promise<Answer> {
  let last = new Fault('chain/unreachable', 'No Ethereum endpoint is configured.')
  for (const endpoint of endpoints) {
    try {
      return await request(endpoint)
    } catch (error) {
      if (!isFault(error)) throw error
      last = error
    }
  }
  throw last
}
