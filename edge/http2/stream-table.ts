// Values by stream number, in the order of their arrival.
//
// A Map that changes with each request keeps replacing its table. The replaced tables of an old Map keep their values
// alive until the next full collection, and so V8 moved every request to the old generation. A connection has a few
// hundred streams at most, which are quick to search.

export class StreamTable<Value> {
  readonly #ids: number[] = []
  readonly #values: (Value | undefined)[] = []
  #size = 0

  get size(): number {
    return this.#size
  }

  has(id: number): boolean {
    return this.#placeOf(id) !== -1
  }

  get(id: number): Value | undefined {
    const at = this.#placeOf(id)
    return at === -1 ? undefined : this.#values[at]
  }

  /** `id` must be new. */
  add(id: number, value: Value): void {
    this.#ids[this.#size] = id
    this.#values[this.#size++] = value
  }

  delete(id: number): boolean {
    let at = this.#placeOf(id)
    if (at === -1) return false
    for (this.#size--; at < this.#size; at++) {
      this.#ids[at] = this.#ids[at + 1]!
      this.#values[at] = this.#values[at + 1]
    }
    this.#values[at] = undefined
    return true
  }

  /** Returns a copy, so the table may change meanwhile. */
  values(): Value[] {
    return this.#values.slice(0, this.#size) as Value[]
  }

  #placeOf(id: number): number {
    for (let at = 0; at < this.#size; at++) if (this.#ids[at] === id) return at
    return -1
  }
}
