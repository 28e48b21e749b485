// Remembers what the folders and large files of stored sites link to. A new version of a site shares most of them with
// the one before, so its blocks can be pinned without reading and decoding these nodes again.

import type { NodeLinks } from '../dag/walk-blocks.ts'

export class StoredLinks {
  readonly #nodesOf = new Map<string, ReadonlyMap<string, NodeLinks>>()
  /** `roots` counts the roots that contain the node. */
  readonly #shared = new Map<string, { readonly links: NodeLinks; roots: number }>()

  readonly linksOf = (node: string): NodeLinks | undefined => this.#shared.get(node)?.links

  /** Keeps the nodes of a root until `delete`. */
  set(root: string, nodes: ReadonlyMap<string, NodeLinks>): void {
    this.delete(root)
    this.#nodesOf.set(root, nodes)
    for (const [node, links] of nodes) {
      const entry = this.#shared.get(node)
      if (entry === undefined) this.#shared.set(node, { links, roots: 1 })
      else entry.roots++
    }
  }

  delete(root: string): void {
    for (const node of this.#nodesOf.get(root)?.keys() ?? [])
      if (--this.#shared.get(node)!.roots === 0) this.#shared.delete(node)
    this.#nodesOf.delete(root)
  }
}
