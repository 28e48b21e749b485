// An immutable map in the order of its keys. A change copies one path of a B+ tree, and shares the rest.
//
// `sorted-btree` cannot encode the nodes that two versions do not share, which is how a thread gets a change.

interface Node {
  /** In an inner node, each key is the first one of a child. */
  readonly keys: readonly string[]
  readonly items: readonly unknown[]
  readonly isLeaf: boolean
}

/** A leaf as JSON, an inner node, or the path to a node of the earlier version. */
export type MapPatch =
  | string
  | { readonly keys: readonly string[]; readonly children: readonly MapPatch[] }
  | { readonly path: readonly number[] }

const widthMax = 32
const emptyLeaf: Node = { keys: [], items: [], isLeaf: true }

export class SortedMap<Value> {
  readonly #root: Node

  constructor(root = emptyLeaf) {
    this.#root = root
  }

  get(key: string): Value | undefined {
    const found = this.atOrBefore(key)
    return found?.[0] === key ? found[1] : undefined
  }

  /** Returns the last entry whose key is not after `key`. */
  atOrBefore(key: string): [string, Value] | undefined {
    for (let node = this.#root; ;) {
      const at = indexOf(node, key)
      if (at < 0) return undefined
      if (node.isLeaf) return [node.keys[at]!, node.items[at] as Value]
      node = node.items[at] as Node
    }
  }

  /** Returns the first entry whose key is not before `key`. */
  atOrAfter(key: string): [string, Value] | undefined {
    let next: string | undefined
    for (let node = this.#root; ;) {
      let at = indexOf(node, key)
      if (node.isLeaf) {
        if (at < 0 || node.keys[at] !== key) at++
        if (at < node.keys.length) return [node.keys[at]!, node.items[at] as Value]
        return next === undefined ? undefined : this.atOrBefore(next)
      }
      at = Math.max(0, at)
      next = node.keys[at + 1] ?? next
      node = node.items[at] as Node
    }
  }

  /** Iterates over the values whose keys begin with `prefix`. */
  *values(prefix = ''): Generator<Value, void> {
    for (let at = this.atOrAfter(prefix); at?.[0].startsWith(prefix); at = this.atOrAfter(`${at[0]}\0`))
      yield at[1]
  }

  /** An undefined value removes the key. */
  with(key: string, value: Value | undefined): SortedMap<Value> {
    const nodes = changed(this.#root, key, value)
    return new SortedMap(
      nodes.length > 1 ? { keys: nodes.map(firstKey), items: nodes, isLeaf: false } : nodes[0],
    )
  }

  /** Encodes the nodes that `earlier` lacks, for another thread. `plain` returns a value as JSON can hold it. */
  patchFrom(earlier: SortedMap<Value> | undefined, plain = (value: Value): Value => value): MapPatch {
    const encode = (node: Node): MapPatch => {
      const { keys, items } = node
      const path = earlier && pathTo(node, earlier.#root)
      if (path !== undefined) return { path }
      if (node.isLeaf) return JSON.stringify({ keys, items: (items as Value[]).map(plain) })
      return { keys, children: (items as Node[]).map(encode) }
    }
    return encode(this.#root)
  }

  /** Applies a patch to the copy of its earlier version. A leaf is parsed when it is first read. */
  patched(patch: MapPatch): SortedMap<Value> {
    const decode = (part: MapPatch): Node => {
      if (typeof part === 'string') return new EncodedLeaf(part)
      if ('path' in part) return part.path.reduce((node, at) => node.items[at] as Node, this.#root)
      return { keys: part.keys, items: part.children.map(decode), isLeaf: false }
    }
    return new SortedMap(decode(patch))
  }
}

class EncodedLeaf implements Node {
  readonly isLeaf = true
  #content: string | Omit<Node, 'isLeaf'>

  constructor(json: string) {
    this.#content = json
  }

  get keys(): Node['keys'] {
    return this.#parsed().keys
  }

  get items(): Node['items'] {
    return this.#parsed().items
  }

  #parsed(): Omit<Node, 'isLeaf'> {
    return typeof this.#content === 'string' ? (this.#content = JSON.parse(this.#content)) : this.#content
  }
}

function pathTo(wanted: Node, root: Node): number[] | undefined {
  const path: number[] = []
  for (let node = root; node !== wanted; node = node.items[path.at(-1)!] as Node) {
    if (node.isLeaf) return undefined
    path.push(Math.max(0, indexOf(node, firstKey(wanted))))
  }
  return path
}

const firstKey = ({ keys }: Node): string => keys[0]!

/** Returns the position of the last key that is not after `key`, or -1. */
function indexOf({ keys }: Node, key: string): number {
  let low = 0
  let high = keys.length - 1
  while (low <= high) {
    const middle = (low + high) >>> 1
    if (keys[middle]! <= key) low = middle + 1
    else high = middle - 1
  }
  return high
}

/** Returns the nodes that replace `node`: none if it becomes empty, and two if it is full. */
function changed(node: Node, key: string, value: unknown): Node[] {
  const { isLeaf } = node
  let { keys, items } = node
  const at = indexOf(node, key)
  if (isLeaf) {
    const [from, count] = at >= 0 && keys[at] === key ? [at, 1] : [at + 1, 0]
    keys = value === undefined ? keys.toSpliced(from, count) : keys.toSpliced(from, count, key)
    items = value === undefined ? items.toSpliced(from, count) : items.toSpliced(from, count, value)
  } else {
    const child = Math.max(0, at)
    const nodes = changed(items[child] as Node, key, value)
    if (nodes.length !== 1 || firstKey(nodes[0]!) !== keys[child])
      keys = keys.toSpliced(child, 1, ...nodes.map(firstKey))
    items = items.toSpliced(child, 1, ...nodes)
  }
  if (keys.length <= widthMax) return keys.length === 0 ? [] : [{ keys, items, isLeaf }]
  const half = widthMax / 2
  return [
    { keys: keys.slice(0, half), items: items.slice(0, half), isLeaf },
    { keys: keys.slice(half), items: items.slice(half), isLeaf },
  ]
}
