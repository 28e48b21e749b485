// The running pauses of blocking: one for all clients, and one for each entry of `clients` or address.

import { Fault } from '../../base/fault.ts'
import type { Pause } from '../api/rules.ts'

/** A pause ends by the earlier of both clocks: the system clock can be set back, and the steady one stops in sleep. */
export interface Clocks {
  readonly now: number
  readonly steadyNow: number
}

export interface PauseRequest {
  /** Name of an entry of `clients`, or an IP address. Undefined for all clients. */
  readonly client: string | undefined
  readonly minutes: number
  readonly includesClientRules: boolean
  /** Whether the pauses of single clients outlast the end of that for all. */
  readonly keepsOthers?: boolean
}

const pausesMax = 500

export class Pauses {
  readonly #running = new Map<string | undefined, { readonly pause: Pause; readonly steadyUntil: number }>()

  get all(): Pause[] {
    return [...this.#running.values()].map(({ pause }) => pause)
  }

  /** Replaces the pause of a client. With 0 minutes it ends; without a client, all pauses then end. */
  set({ client, minutes, includesClientRules, keepsOthers }: PauseRequest, { now, steadyNow }: Clocks): void {
    if (minutes === 0 && client === undefined && !keepsOthers) this.#running.clear()
    this.#running.delete(client)
    if (minutes === 0) return
    if (client !== undefined && this.#running.size >= pausesMax) {
      const hint = 'End them with `inxt resolver pause --minutes 0`.'
      throw new Fault('input/invalid', `${pausesMax} pauses are running already.`, { hint })
    }
    const lengthMs = Math.round(minutes * 60_000)
    const pause = { client, until: now + lengthMs, includesClientRules }
    this.#running.set(client, { pause, steadyUntil: steadyNow + lengthMs })
  }

  /** Gives the running pause of `from` to `client`. Without one, it ends. */
  move(from: string, client: string | undefined): void {
    const { pause, steadyUntil } = this.#running.get(from)!
    this.#running.delete(from)
    if (client !== undefined) this.#running.set(client, { pause: { ...pause, client }, steadyUntil })
  }

  /** `client` is a name or an address; undefined stands for the pause of all. */
  of(client: string | undefined): Pause | undefined {
    return this.#running.get(client)?.pause
  }

  /** Returns the pauses that apply to a device with these names and addresses. */
  covering(clients: readonly (string | undefined)[]): Pause[] {
    return [...new Set([undefined, ...clients])].flatMap(client => this.of(client) ?? [])
  }

  /** Returns whether a pause has ended. */
  expire({ now, steadyNow }: Clocks): boolean {
    const { size } = this.#running
    for (const [client, { pause, steadyUntil }] of this.#running)
      if (pause.until <= now || steadyUntil <= steadyNow) this.#running.delete(client)
    return this.#running.size < size
  }
}
