// Tells the queries of edges and commands from those of resolvers, so that checks do not fill the statistics of a
// quiet zone. The mark is an unusual buffer size, because some providers' servers fail on unknown EDNS options.

import type { Query } from './read-query.ts'

/** One octet less than the size that resolvers announce. */
export const checkUdpBytesMax = 1231

export function isOwnCheck({ edns }: Query): boolean {
  return edns !== undefined && edns !== 'faulty' && edns.udpBytesMax === checkUdpBytesMax
}
