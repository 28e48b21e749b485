// The blocks of a gateway: from memory, from its cache on disk, or from IPFS. Denied blocks come from nowhere.

import type { CID } from 'multiformats/cid'
import { withoutFault } from '../../base/fault.ts'
import type { StoredFile } from '../../base/file-part.ts'
import { createYield } from '../../base/io/yield.ts'
import { createSieve, type Sieve } from '../../base/sieve-cache.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { deniedFault } from '../../content/deny/guard-blocks.ts'
import type { IpfsClient } from '../../content/ipfs/io/ipfs-client.ts'
import type { BlockStore } from '../../content/store/block-store.ts'
import type { BlockContext } from '../../content/store/get-block.ts'
import type { GatewayPolicy } from './gateway-policy.ts'

export class CachedBlocks {
  readonly #store: BlockStore
  readonly #ipfs: Pick<IpfsClient, 'getBlock'>
  readonly #policy: GatewayPolicy
  readonly #memory: Sieve<Uint8Array>

  constructor(
    store: BlockStore,
    ipfs: Pick<IpfsClient, 'getBlock'>,
    policy: GatewayPolicy,
    memoryBytesMax: number,
  ) {
    this.#store = store
    this.#ipfs = ipfs
    this.#policy = policy
    this.#memory = createSieve({ bytesMax: memoryBytesMax, bytesOf: ({ length }) => length + 200 })
  }

  /** Faults: content/missing, content/denied. */
  async get(cid: CID, { root = cid, signal, onSource }: BlockContext = {}): Promise<Uint8Array> {
    const key = formatCid(cid)
    if (this.#policy.hasBlock(cid)) throw deniedFault(key)
    const known = this.#memory.get(key)
    const stored = known ?? (await this.#store.get(cid))
    const bytes = stored ?? (await this.#ipfs.getBlock(cid, root, signal))
    // A full disk costs only the cache.
    if (stored === undefined) await this.#store.put({ cid, bytes }).catch(withoutFault)
    if (known === undefined) this.#memory.set(key, bytes)
    onSource?.(stored === undefined ? { from: 'peer', which: 'ipfs' } : { from: known ? 'memory' : 'disk' })
    return bytes
  }

  async local(cid: CID): Promise<Uint8Array | undefined> {
    return this.#policy.hasBlock(cid) ? undefined : this.#store.get(cid)
  }

  inMemory(cid: string): Uint8Array | undefined {
    return this.#memory.get(cid)
  }

  readonly file = (cid: CID): StoredFile | undefined =>
    this.#policy.hasBlock(cid) ? undefined : this.#store.file?.(cid)

  /** Deletes the blocks that the deny list names. */
  async eraseDenied(): Promise<void> {
    this.#memory.shrink(0)
    const pause = createYield()
    for (const key of this.#store.keys()) {
      const cid = parseCid(key)
      if (this.#policy.hasBlock(cid)) await this.#store.delete(cid)
      await pause()
    }
  }
}
