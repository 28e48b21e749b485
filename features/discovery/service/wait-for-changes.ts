// A number for each site that changes with its services, and waiting for the next one.

export class Changes {
  /** Counts the changes of the network or the chain, which can affect every site. */
  #common: number
  readonly #sites = new Map<string, number>()
  readonly #waiting = new Map<string, Set<() => void>>()
  readonly #subscribers: (() => void)[] = []

  /** `start` must differ between runs, such as the time in ms: clients may still have a number of the last run. */
  constructor(start: number) {
    this.#common = start
  }

  /** Grows with every change. */
  total = 0

  index(site: string): number {
    return this.#common + (this.#sites.get(site) ?? 0)
  }

  siteChanged(site: string): void {
    this.#count()
    this.#sites.set(site, (this.#sites.get(site) ?? 0) + 1)
    this.#wake(site)
  }

  allChanged(): void {
    this.#count()
    this.#common++
    for (const site of [...this.#waiting.keys()]) this.#wake(site)
  }

  /** Calls `action` once with the next change; the returned function cancels. */
  next(site: string, action: () => void): () => void {
    const actions = this.#waiting.get(site) ?? new Set()
    this.#waiting.set(site, actions.add(action))
    return () => {
      actions.delete(action)
      if (actions.size === 0 && this.#waiting.get(site) === actions) this.#waiting.delete(site)
    }
  }

  get waiting(): number {
    return [...this.#waiting.values()].reduce((sum, actions) => sum + actions.size, 0)
  }

  /** Calls `action` with every change. */
  onChange(action: () => void): void {
    this.#subscribers.push(action)
  }

  #count(): void {
    this.total++
    for (const action of this.#subscribers) action()
  }

  #wake(site: string): void {
    const actions = this.#waiting.get(site)
    this.#waiting.delete(site)
    for (const action of actions ?? []) action()
  }
}
