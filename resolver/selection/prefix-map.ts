// A binary trie of prefixes that also returns how many bits of an address decided the result.
//
// The longest matching prefix gives the value. The scope is the depth at which the search leaves the trie: all
// addresses that begin with the same bits leave it at the same place with the same value. So the scopes of two answers
// are equal or disjoint, and a cached answer for a wide network never hides one for a narrow network (RFC 7871
// §7.2.1). Child pointers are pairs of numbers in one array, because memory access dominates the cost. Rejected: a
// hash table for each prefix length, which cannot return the scope of a miss.

import type { ClientPrefix } from './client-subnet.ts'

export interface Found<Value> {
  /** Undefined if no prefix covers the address. */
  readonly value: Value | undefined
  /** Number of address bits that determined the result; 0 in an empty map. */
  readonly scopeBits: number
}

/** Marks a missing child. A root's number is free for this, because roots are never children. */
const none = 0
const ipv4Root = 0
const ipv6Root = 1

const shortcutBits = 16
const shortcutNodesMin = 65_536

/** A map in a form that can be sent to another thread. */
export interface PrefixMapData<Value> {
  readonly children: Int32Array<ArrayBuffer>
  readonly nodes: number
  readonly free: number
  readonly values: (Value | undefined)[]
}

export class PrefixMap<Value> {
  /** The children of node n for bit 0 and 1 are at 2n and 2n + 1. For a free node, 2n holds the next free node. */
  #children = new Int32Array(256)
  #nodes = 2
  #free = none
  readonly #values: (Value | undefined)[] = [undefined, undefined]
  /** A large map keeps the node of each /16 of IPv4, which saves most memory accesses of a search. */
  #shortcuts: Int32Array | undefined

  constructor(data?: PrefixMapData<Value>) {
    if (data === undefined) return
    this.#children = data.children
    this.#nodes = data.nodes
    this.#free = data.free
    this.#values = data.values
    if (this.#nodes > shortcutNodesMin) this.#createShortcuts()
  }

  data(): PrefixMapData<Value> {
    return { children: this.#children, nodes: this.#nodes, free: this.#free, values: this.#values }
  }

  set({ octets, bits }: ClientPrefix, value: Value): void {
    let node = rootOf(octets)
    for (let at = 0; at < bits; at++) {
      const slot = 2 * node + bitAt(octets, at)
      node = this.#children[slot]!
      if (node !== none) continue
      node = this.#newNode()
      this.#children[slot] = node
      if (at === shortcutBits - 1 && this.#shortcuts && octets.length === 4)
        this.#shortcuts[shortcutOf(octets)] = node
    }
    this.#values[node] = value
    if (this.#shortcuts === undefined && this.#nodes > shortcutNodesMin) this.#createShortcuts()
  }

  /** Frees all nodes that are no longer needed. */
  delete({ octets, bits }: ClientPrefix): void {
    const slots: number[] = []
    let node = rootOf(octets)
    for (let at = 0; at < bits; at++) {
      const slot = 2 * node + bitAt(octets, at)
      node = this.#children[slot]!
      if (node === none) return
      slots.push(slot)
    }
    this.#values[node] = undefined
    for (let slot = slots.pop(); slot !== undefined && this.#isEmpty(node); slot = slots.pop()) {
      this.#children[slot] = none
      if (slots.length === shortcutBits - 1 && this.#shortcuts && octets.length === 4)
        this.#shortcuts[shortcutOf(octets)] = none
      this.#children[2 * node] = this.#free
      this.#free = node
      node = slot >>> 1
    }
  }

  /** Accepts a whole address, or a prefix whose remaining bits are 0, which counts as its first address. */
  find(octets: Uint8Array): Found<Value> {
    const start = octets.length === 4 ? (this.#shortcuts?.[shortcutOf(octets)] ?? none) : none
    if (start === none) return this.#findFrom(octets, rootOf(octets), 0)
    const found = this.#findFrom(octets, start, shortcutBits)
    if (found.value !== undefined) return found
    // A shorter prefix may have a value.
    let node = ipv4Root
    let value = this.#values[node]
    for (let at = 0; at < shortcutBits - 1; at++) {
      node = this.#children[2 * node + bitAt(octets, at)]!
      value = this.#values[node] ?? value
    }
    return { value, scopeBits: found.scopeBits }
  }

  #findFrom(octets: Uint8Array, start: number, depth: number): Found<Value> {
    const children = this.#children
    let node = start
    let value = this.#values[node]
    const bits = 8 * octets.length
    for (let at = depth; at < bits; at++) {
      const slot = 2 * node + bitAt(octets, at)
      node = children[slot]!
      if (node === none) return { value, scopeBits: children[slot ^ 1] === none ? at : at + 1 }
      value = this.#values[node] ?? value
    }
    return { value, scopeBits: bits }
  }

  /** Finds the node of every network with `shortcutBits` bits. Takes some ms, once. */
  #createShortcuts(): void {
    const shortcuts = new Int32Array(2 ** shortcutBits)
    const visit = (node: number, depth: number, index: number): void => {
      if (depth === shortcutBits) shortcuts[index] = node
      else
        for (const bit of [0, 1]) {
          const child = this.#children[2 * node + bit]!
          if (child !== none) visit(child, depth + 1, 2 * index + bit)
        }
    }
    visit(ipv4Root, 0, 0)
    this.#shortcuts = shortcuts
  }

  #newNode(): number {
    const node = this.#free === none ? this.#nodes++ : this.#free
    if (this.#free !== none) this.#free = this.#children[2 * node]!
    if (2 * node >= this.#children.length) {
      const grown = new Int32Array(2 * this.#children.length)
      grown.set(this.#children)
      this.#children = grown
    }
    this.#children[2 * node] = this.#children[2 * node + 1] = none
    this.#values[node] = undefined
    return node
  }

  #isEmpty(node: number): boolean {
    const hasChild = this.#children[2 * node] !== none || this.#children[2 * node + 1] !== none
    return !hasChild && this.#values[node] === undefined
  }
}

function shortcutOf(octets: Uint8Array): number {
  return (octets[0]! << 8) | octets[1]!
}

function rootOf(octets: Uint8Array): number {
  return octets.length === 4 ? ipv4Root : ipv6Root
}

function bitAt(octets: Uint8Array, at: number): number {
  return (octets[at >>> 3]! >>> (7 - (at & 7))) & 1
}
