// Lets a thread await a change in shared memory, as with a condition variable. Subjects share a fixed number of words,
// so a waiter may wake for nothing, and checks its condition again.

export type SignalMemory = Int32Array<SharedArrayBuffer>

const words = 1024

export const allocateSignals = (): SignalMemory => new Int32Array(new SharedArrayBuffer(4 * words))

export class SharedSignals {
  readonly #memory: SignalMemory
  /** A wait cannot be cancelled, so a thread has at most one for each word. */
  readonly #waits = new Map<number, PromiseWithResolvers<void>>()

  constructor(memory: SignalMemory) {
    this.#memory = memory
  }

  /** Resolves at the next `notify`. Call it before the last check of the condition. */
  next(subject: number): Promise<void> {
    const word = subject & (words - 1)
    const known = this.#waits.get(word)
    if (known !== undefined) return known.promise
    const { async, value } = Atomics.waitAsync(this.#memory, word, Atomics.load(this.#memory, word))
    if (!async) return Promise.resolve()
    const wait = Promise.withResolvers<void>()
    this.#waits.set(word, wait)
    void value.then(() => this.#waits.get(word) === wait && this.#wake(word))
    return wait.promise
  }

  notify(subject: number): void {
    const word = subject & (words - 1)
    Atomics.add(this.#memory, word, 1)
    Atomics.notify(this.#memory, word)
    this.#wake(word)
  }

  notifyAll(): void {
    for (let word = 0; word < words; word++) this.notify(word)
  }

  #wake(word: number): void {
    this.#waits.get(word)?.resolve()
    this.#waits.delete(word)
  }
}
