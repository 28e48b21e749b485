// Named counters that pure code increments and the admin interface reads.

export interface Counter {
  value: number
}

export interface Meter {
  count(name: string, by?: number): void
  /** Returns a counter for code that counts so often that the look-up of a name matters. */
  counter(name: string): Counter
  read(): Record<string, number>
}

/** More distinct names mean a bug: a name was built from input. */
const namesMax = 500

export function createMeter(): Meter {
  const counters = new Map<string, Counter>()
  const counter = (name: string): Counter => {
    const known = counters.get(name)
    if (known !== undefined) return known
    if (counters.size >= namesMax) throw new Error(`meter: too many names, at ${name}`)
    const fresh = { value: 0 }
    counters.set(name, fresh)
    return fresh
  }
  return {
    count(name, by = 1) {
      counter(name).value += by
    },
    counter,
    read() {
      const counted = [...counters].filter(([, { value }]) => value !== 0)
      counted.sort(([a], [b]) => (a < b ? -1 : 1))
      return Object.fromEntries(counted.map(([name, { value }]) => [name, value]))
    },
  }
}
