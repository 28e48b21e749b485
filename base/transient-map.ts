// A Map for work in progress, whose values can be collected as soon as they are deleted.
//
// A Map that changes often keeps replacing its table. The replaced tables of an old Map keep their values alive until
// the next full collection, so V8 moves them all to the old generation. Here they keep only an empty cell.

export class TransientMap<Key, Value> {
  readonly #cells = new Map<Key, { value: Value | undefined }>()

  get size(): number {
    return this.#cells.size
  }

  get(key: Key): Value | undefined {
    return this.#cells.get(key)?.value
  }

  set(key: Key, value: Value): void {
    const cell = this.#cells.get(key)
    if (cell === undefined) this.#cells.set(key, { value })
    else cell.value = value
  }

  delete(key: Key): boolean {
    const cell = this.#cells.get(key)
    if (cell !== undefined) cell.value = undefined
    return this.#cells.delete(key)
  }

  clear(): void {
    for (const key of this.#cells.keys()) this.delete(key)
  }

  *values(): Generator<Value> {
    for (const { value } of this.#cells.values()) yield value as Value
  }
}
