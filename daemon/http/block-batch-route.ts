// Sends listed blocks as a CAR to an edge that stores a whole site (content/dag/block-batch-car.ts).
//
// It serves every stored block and fetches none. In a team, only edges may call it.

import { peerApi } from '../../base/api/peers.ts'
import { inSlice } from '../../base/io/yield.ts'
import { exportBlocks } from '../../content/dag/block-batch-car.ts'
import { parseCid } from '../../content/dag/cid.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'

export function listedBlocksRoute({ local }: Pick<Blocks, 'local'>): Routes {
  return serve(peerApi.blocks, ({ body }) => {
    const [first, ...others] = body.cids.map(cid => parseCid(cid))
    return exportBlocks(cid => inSlice().then(() => local(cid)), [first!, ...others])
  })
}
