// A block store in memory, for tests, simulations and programs without a disk. It behaves as the store on disk.

import { Fault } from '../../base/fault.ts'
import { verifiedBlock } from '../dag/block.ts'
import { formatCid } from '../dag/cid.ts'
import type { BlockStore } from './block-store.ts'
import { EvictionPolicy } from './eviction.ts'

export function createMemoryStore(options: { bytesMax: number }): BlockStore {
  const eviction = new EvictionPolicy(options.bytesMax, 1)
  const blocks = new Map<string, Uint8Array>()
  return {
    has: async cid => eviction.has(formatCid(cid)),
    sizeBytes: async cid => eviction.sizeBytes(formatCid(cid)),
    get: async cid => {
      const key = formatCid(cid)
      eviction.touch(key)
      return blocks.get(key)
    },
    async put({ cid, bytes }, isCommon = false) {
      const key = formatCid(cid)
      if (eviction.has(key)) return
      verifiedBlock(cid, bytes)
      const victims = eviction.reserve(key, bytes.length)
      if (victims === undefined) throw new Fault('store/full', `no room for a block of ${bytes.length} bytes`)
      for (const victim of victims) blocks.delete(victim)
      blocks.set(key, Uint8Array.prototype.slice.call(bytes))
      if (isCommon) eviction.markCommon(key)
      eviction.commit(key)
    },
    flush: async () => {},
    check: async cid => eviction.sizeBytes(formatCid(cid)),
    keys: () => eviction.keys(),
    delete: async cid => {
      const key = formatCid(cid)
      return eviction.remove(key) && blocks.delete(key)
    },
    pin: (root, cid) => eviction.pin(formatCid(root), formatCid(cid)),
    pinStored: (root, blocks) => eviction.pinStored(formatCid(root), blocks),
    unpin: root => eviction.unpin(formatCid(root)),
    usage: () => eviction.usage(),
  }
}
