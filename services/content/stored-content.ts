// Content of a store that has all blocks, for servers without a network.

import { Fault } from '../../base/fault.ts'
import { allocateSharedCache } from '../../base/io/threads/byte-cache.ts'
import { createMeter } from '../../base/meter.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import { LocalBlocks, type ReadableStore } from '../../content/store/local-blocks.ts'
import type { Content } from '../../edge/dependencies.ts'
import { filesOver } from './served-content.ts'

/** With a disk store, the result can be passed to `shareContent`. */
export function storedContent<Store extends ReadableStore>(store: Store, memoryBytesMax: number) {
  const memory = allocateSharedCache({ bytesMax: memoryBytesMax })
  const local = new LocalBlocks(store, memory, createMeter())
  const get: Blocks['get'] = async (cid, context) => {
    const found = await local.find(cid)
    if (found === undefined) throw new Fault('content/missing', `block ${formatCid(cid)} is missing`)
    context?.onSource?.(found.source)
    return found.bytes
  }
  const { inMemory, fromDisk, file } = local
  const source = { blocks: { get, inMemory, fromDisk, file, memory }, replication: { siteRequested() {} } }
  const content: Content = { ...filesOver(source), block: async cid => store.get(parseCid(cid)) }
  return { ...source, store, content }
}
