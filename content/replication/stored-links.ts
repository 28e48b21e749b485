// Remembers what the folders and large files of stored sites link to. A new version of a site shares most of them with
// the one before, so its blocks can be pinned without reading and decoding these nodes again.

import type { NodeLinks } from '../dag/walk-blocks.ts'

export interface StoredLinks {
  linksOf(node: string): NodeLinks | undefined
  /** Keeps the nodes of a root until `delete`. */
  set(root: string, nodes: ReadonlyMap<string, NodeLinks>): void
  delete(root: string): void
}

export function createStoredLinks(): StoredLinks {
  const nodesOf = new Map<string, ReadonlyMap<string, NodeLinks>>()
  /** `roots` counts the roots that contain the node. */
  const shared = new Map<string, { readonly links: NodeLinks; roots: number }>()
  const remove = (root: string): void => {
    for (const node of nodesOf.get(root)?.keys() ?? []) {
      const entry = shared.get(node)!
      if (--entry.roots === 0) shared.delete(node)
    }
    nodesOf.delete(root)
  }
  return {
    linksOf: node => shared.get(node)?.links,
    set(root, nodes) {
      remove(root)
      nodesOf.set(root, nodes)
      for (const [node, links] of nodes) {
        const entry = shared.get(node)
        if (entry === undefined) shared.set(node, { links, roots: 1 })
        else entry.roots++
      }
    },
    delete: remove,
  }
}
