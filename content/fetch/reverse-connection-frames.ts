// The frames (base/typed-frames.ts) on a connection over which an edge behind a router supplies blocks
// (reverse-connections.ts).

import { blockBytesMax } from '../dag/block.ts'

/** `roots`: JSON list of the complete sites. `want`: the CID of a block. `block` and `missing` answer in order. */
export const frameKinds = { roots: 1, want: 2, block: 3, missing: 4 } as const

/** Room for the largest block, or the roots of 16,000 sites. */
export const frameBytesMax = blockBytesMax + 64
