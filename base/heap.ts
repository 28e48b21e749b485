// A priority queue: items by a number, least first, and in order of insertion where numbers are equal, so that a
// simulation gives the same result each time.
//
// Nothing is removed from the middle: to change the number of an item, add it again and skip the old entry when it
// comes up.

import TinyQueue from 'tinyqueue'

interface HeapEntry<T> {
  readonly order: number
  readonly item: T
  readonly sequence: number
}

export class Heap<T> {
  readonly #entries = new TinyQueue<HeapEntry<T>>([], (a, b) => a.order - b.order || a.sequence - b.sequence)
  #sequence = 0

  push(order: number, item: T): void {
    this.#entries.push({ order, item, sequence: this.#sequence++ })
  }

  peek(): HeapEntry<T> | undefined {
    return this.#entries.peek()
  }

  pop(): HeapEntry<T> | undefined {
    return this.#entries.pop()
  }
}
