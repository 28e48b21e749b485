// Reads values from a Merkle Patricia trie of which only the nodes on a few paths are known.
//
// A node is identified by keccak256 of its bytes, so a path from a trusted root to a value cannot be forged. A path
// that diverges from the key proves that the key is absent. Two rules are added to the checks of the library. First,
// every given node must be used, in the given order: so a record has exactly one proof, and a changed byte is
// detected in any node. Second, a key only counts as absent if the path diverges from it, not if the path merely
// ends. Yellow Paper appendix D; EIP-1186. The trie is `@ethereumjs/mpt`, because a mistake in our own implementation
// could accept a forged name.

import type { MerklePatriciaTrie } from '@ethereumjs/mpt'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { LRUCache } from 'lru-cache'
import { fromHex, toHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'

/** A branch with 16 hashes, no value, and the list's head: 3 + 16 × 33 + 1 bytes. */
export const nodeBytesMax = 532

export interface TrieWalk {
  /** Adds nodes that may be on a path; others do no harm. */
  add(nodes: readonly Uint8Array[]): void
  /**
   * Returns the value of the unhashed `key`, or undefined if the trie proves that it has none. Throws `proof/invalid`
   * if the nodes prove neither.
   */
  get(key: Uint8Array): Promise<Uint8Array | undefined>
  /** Returns the nodes used so far, in the order of first use. */
  used(): readonly Uint8Array[]
}

/** keccak256(rlp('')), the root of a trie without any key. */
export const emptyRoot = `0x${toHex(keccak_256(Uint8Array.of(0x80)))}`

/** Proofs of one block share their upper nodes, and an edge walks through a proof of its own three times. */
const hashes = new LRUCache<string, string>({ max: 256 })

/** `text` is `node` in hexadecimal. */
function hashOf(node: Uint8Array, text: string): string {
  const hash = hashes.get(text) ?? toHex(keccak_256(node))
  if (node.length <= nodeBytesMax) hashes.set(text, hash)
  return hash
}

/** The database interface of the library: hash to node, read only. */
function createDatabase() {
  const byHash = new Map<string, string>()
  const used = new Map<string, Uint8Array>()
  const refuse = async (): Promise<void> => {
    throw new Error('assertion failed: a proof is read only')
  }
  const database = {
    async get(hash: string): Promise<string | undefined> {
      const node = byHash.get(hash)
      if (node !== undefined && !used.has(hash)) used.set(hash, fromHex(node)!)
      return node
    },
    put: refuse,
    del: refuse,
    batch: refuse,
    open: async () => {},
    shallowCopy: () => database,
  }
  return { byHash, used, database }
}

/** `root` as 0x and 64 digits; `what` is the first word of every Fault. */
export function walkTrie(what: string, root: string): TrieWalk {
  const { byHash, used, database } = createDatabase()
  let trie: MerklePatriciaTrie | undefined
  const invalid = (why: string, cause?: unknown): Fault =>
    new Fault('proof/invalid', `${what}: ${why}`, { cause })

  return {
    add(nodes) {
      for (const node of nodes) {
        const text = toHex(node)
        byHash.set(hashOf(node, text), text)
      }
    },
    async get(key) {
      if (root === emptyRoot) return undefined
      // The library takes 4 MB of memory, which programs without proofs need not load.
      const { createTrie } = await import('./trie-library.ts')
      trie ??= await createTrie({ db: database, root: fromHex(root)! })
      const found = await trie.findPath(keccak_256(key), true).catch(cause => {
        throw invalid('the nodes do not lead from the root to the value.', cause)
      })
      const value = found.node?.value() ?? undefined
      if (value instanceof Uint8Array) return value
      if (found.node === null && found.remaining.length > 0) return undefined
      throw invalid('the path proves neither a value nor its absence.')
    },
    used: () => [...used.values()],
  }
}

/** Fault `proof/invalid` unless `nodes` are exactly the used ones, in the order of use. */
export function requireExact(what: string, walk: TrieWalk, nodes: readonly Uint8Array[]): void {
  const used = walk.used()
  const exact = used.length === nodes.length && used.every((node, i) => Buffer.compare(node, nodes[i]!) === 0)
  if (!exact) throw new Fault('proof/invalid', `${what}: a node is unnecessary, duplicate or out of order.`)
}
