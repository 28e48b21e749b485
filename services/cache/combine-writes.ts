// Changes of one key that wait for each other become one write: each is applied to the result of the one before it.
//
// Many clients may count the same thing. If each wrote by itself, most would find another version and begin again.

import type { StoredValue } from './value-store.ts'

export type NextValue = Pick<StoredValue, 'value' | 'metadata' | 'expiresAt'>
/** Returns undefined to change nothing. May be called several times. */
export type Change = (current: StoredValue | undefined) => NextValue | undefined

interface Waiting {
  readonly change: Change
  readonly done: PromiseWithResolvers<void>
}

export class CombinedWrites {
  /** These changes wait until the running write of their key has ended. */
  readonly #waiting = new Map<string, Waiting[]>()

  /** Rejects with what `change` throws, which concerns no other change, or with the error of `write`. */
  add(id: string, change: Change, write: (change: Change) => Promise<void>): Promise<void> {
    const done = Promise.withResolvers<void>()
    const waiting = this.#waiting.get(id)
    if (waiting !== undefined) waiting.push({ change, done })
    else {
      this.#waiting.set(id, [{ change, done }])
      void this.#run(id, write)
    }
    return done.promise
  }

  /** Never rejects. */
  async #run(id: string, write: (change: Change) => Promise<void>): Promise<void> {
    for (let joined = this.#waiting.get(id)!; joined.length > 0; joined = this.#waiting.get(id)!) {
      this.#waiting.set(id, [])
      await writeAll(joined, write)
    }
    this.#waiting.delete(id)
  }
}

async function writeAll(joined: readonly Waiting[], write: (change: Change) => Promise<void>): Promise<void> {
  const failed = new Map<Waiting, unknown>()
  const changeAll: Change = stored => {
    failed.clear()
    let current = stored
    let last: NextValue | undefined
    for (const one of joined) {
      try {
        const next = one.change(current)
        if (next === undefined) continue
        last = next
        current = next.value === undefined ? undefined : { ...next, version: stored?.version ?? 0 }
      } catch (error) {
        failed.set(one, error)
      }
    }
    return last
  }
  try {
    await write(changeAll)
    for (const one of joined) {
      if (failed.has(one)) one.done.reject(failed.get(one))
      else one.done.resolve()
    }
  } catch (error) {
    for (const { done } of joined) done.reject(error)
  }
}
