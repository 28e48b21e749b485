// A block of zeros that an edge requests once from each neighbour, to enlarge the TCP window of a connection that it
// keeps open.
//
// TCP sends 14 kB in the first flight of a new connection (RFC 6928) and doubles that with each round trip: a block of
// 256 KiB takes five round trips, and an edge serves no byte of it before the last one is verified. After a megabyte
// on the connection it takes one round trip. Smaller first blocks would also help, but would change the CIDs that
// `ipfs add` gives; the window itself cannot be set by a program
// (docs/design/content.md). It is a block because every gateway can serve one.

import type { CID } from 'multiformats/cid'
import { formatCid } from '../dag/cid.ts'

/** The amount that a visitor requests at the start of a file. */
export const warmupBytes = 1024 * 1024
/** CID of `warmupBytes` zeros. */
export const warmupCid = 'bafkreibq4fevl27rgurgnxbp7adh42aqiyd6ouflxhj3gzmcxcxzbh6lla'

/** Returns undefined for other CIDs. The block takes no memory, because its zero pages are never written to. */
export function warmupBlock(cid: CID): Uint8Array | undefined {
  return formatCid(cid) === warmupCid ? new Uint8Array(warmupBytes) : undefined
}
