// Checks that a history of operations on one key is linearizable (Herlihy and Wing 1990), by the search of Wing and
// Gong with Lowe's memory of visited states.

export type State = string | undefined

export interface Operation {
  readonly text: string
  readonly startAt: number
  /** Infinite if the client got no reply. The operation may then take effect at any later time, or never. */
  readonly endAt: number
  /** Returns the next state, or false if the recorded reply is impossible in this one. */
  readonly apply: (state: State) => State | false
}

/** Returns the first operation for which there is no place, or undefined for a linearizable history. */
export function firstViolation(history: readonly Operation[]): Operation | undefined {
  const operations = history.toSorted((a, b) => a.startAt - b.startAt)
  const visited = new Set<string>()
  // `open` holds the operations before `next` that have no place yet.
  const stack = [{ state: undefined as State, open: [] as number[], next: 0 }]
  let stuck: Operation | undefined
  for (let step = stack.pop(); step !== undefined; step = stack.pop()) {
    let { next } = step
    const open = [...step.open]
    const firstToEnd = (): Operation | undefined =>
      open.map(i => operations[i]!).sort((a, b) => a.endAt - b.endAt)[0]
    const deadline = (): number => firstToEnd()?.endAt ?? Number.POSITIVE_INFINITY
    while (next < operations.length && operations[next]!.startAt <= deadline()) open.push(next++)
    if (deadline() === Number.POSITIVE_INFINITY) return undefined
    if (stuck === undefined || deadline() > stuck.endAt) stuck = firstToEnd()
    // The operation that ends first is tried first.
    for (const i of open.toSorted((a, b) => operations[b]!.endAt - operations[a]!.endAt || 0)) {
      const state = operations[i]!.apply(step.state)
      const rest = open.filter(other => other !== i)
      const key = `${next} ${rest} ${state}`
      if (state === false || visited.has(key)) continue
      visited.add(key)
      stack.push({ state, open: rest, next })
    }
  }
  return stuck
}
