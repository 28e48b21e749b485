// Lets workers send requests to a process without asking its supervisor, as long as none has to wait.
//
// Each thread counts its requests on a pass in shared memory. It counts a request and then checks the gate; the
// supervisor closes the gate and then reads the passes (Dekker's protocol). So a process never ends as idle under a
// request.

import type { SharedCounts } from '../../../base/io/threads/joint-counts.ts'
import { SharedFairShare } from '../../../base/io/threads/joint-fair-share.ts'

/** Open requests for each slot, including streams, WebSockets and waiting requests. */
export const openPerSlot = 32

/** Gate states. `dozing` is open, but the supervisor samples rarely and must be notified of the next request. */
const states = { closed: 0, open: 1, dozing: 2 } as const
/** Positions on a pass. All but `peak` are running totals, which wrap around. */
const at = { left: 0, freed: 1, answered: 2, entered: 3, peak: 4 } as const

interface GateMemory {
  readonly id: number
  readonly requestsMax: number
  readonly state: Int32Array
}

export interface PassMemory extends GateMemory {
  readonly totals: Int32Array
}

/** Requests since the last reading. `freed` counts their slots, and `peak` the most slots in use at once. */
export type Traffic = Record<keyof typeof at, number>

const sharedWords = (count: number): Int32Array => new Int32Array(new SharedArrayBuffer(4 * count))

function sharesOf(counts: SharedCounts, { id, requestsMax }: GateMemory) {
  return {
    slots: new SharedFairShare(counts, `slots ${id}`, requestsMax),
    open: new SharedFairShare(counts, `open ${id}`, requestsMax * openPerSlot),
  }
}

/** The supervisor's side. It starts closed. */
export class Gate {
  readonly shares: ReturnType<typeof sharesOf>
  readonly #memory: GateMemory
  /** The totals of each pass at the last reading. */
  readonly #passes = new Map<PassMemory, Int32Array>()

  constructor(counts: SharedCounts, requestsMax: number) {
    this.#memory = { id: counts.nextSerial(), requestsMax, state: sharedWords(1) }
    this.shares = sharesOf(counts, this.#memory)
  }

  set(state: keyof typeof states): void {
    Atomics.store(this.#memory.state, 0, states[state])
  }

  issue(): PassMemory {
    const pass = { ...this.#memory, totals: sharedWords(at.peak + 1) }
    this.#passes.set(pass, new Int32Array(at.peak))
    return pass
  }

  /** Counts all requests of a thread that has ended as finished. */
  cancel({ totals }: PassMemory): void {
    totals[at.left] = totals[at.freed] = totals[at.entered]!
  }

  read(): Traffic {
    const traffic = { left: 0, freed: 0, answered: 0, entered: 0, peak: 0 }
    for (const [{ totals }, last] of this.#passes) {
      // Reading `left` first keeps it from exceeding `entered`.
      for (const name of ['left', 'freed', 'answered', 'entered'] as const) {
        const total = Atomics.load(totals, at[name])
        traffic[name] += (total - last[at[name]]!) | 0
        last[at[name]] = total
      }
      traffic.peak += Atomics.exchange(totals, at.peak, 0)
    }
    return traffic
  }
}

/** A worker's side. */
export class Pass {
  readonly #memory: PassMemory
  readonly #shares: ReturnType<typeof sharesOf>
  readonly #notify: () => void
  #unanswered = 0

  /** `notify` makes the supervisor read the passes. */
  constructor(counts: SharedCounts, memory: PassMemory, notify: () => void) {
    this.#memory = memory
    this.#shares = sharesOf(counts, memory)
    this.#notify = notify
  }

  /** Returns undefined if the request has to ask the supervisor. */
  enter(client: string): { answered(): void; release(): void } | undefined {
    const { state, totals } = this.#memory
    if (this.#isClosed) return undefined
    Atomics.add(totals, at.entered, 1)
    if (this.#isClosed || !this.#takeShares(client)) return void Atomics.sub(totals, at.entered, 1)
    if (++this.#unanswered > Atomics.load(totals, at.peak)) Atomics.store(totals, at.peak, this.#unanswered)
    if (Atomics.compareExchange(state, 0, states.dozing, states.open) === states.dozing) this.#notify()
    let hasSlot = true
    return {
      answered: () => {
        hasSlot = false
        Atomics.add(totals, at.answered, 1)
        this.#freeSlot(client)
      },
      release: () => {
        if (hasSlot) this.#freeSlot(client)
        this.#shares.open.release(client)
        Atomics.add(totals, at.left, 1)
      },
    }
  }

  get #isClosed(): boolean {
    return Atomics.load(this.#memory.state, 0) === states.closed
  }

  #takeShares(client: string): boolean {
    const { open, slots } = this.#shares
    if (!open.acquire(client)) return false
    if (slots.acquire(client)) return true
    open.release(client)
    return false
  }

  #freeSlot(client: string): void {
    this.#unanswered--
    this.#shares.slots.release(client)
    Atomics.add(this.#memory.totals, at.freed, 1)
    // Requests may be waiting for this slot.
    if (this.#isClosed) this.#notify()
  }
}
