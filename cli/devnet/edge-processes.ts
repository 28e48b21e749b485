// The edge processes of a devnet: starts them, kills and restarts single ones, and stops all at the end.

import { EventEmitter } from 'node:events'
import { Fault } from '../../base/fault.ts'
import type { DevnetEdge } from '../../dashboard/server/devnet-api.ts'
import type { RunningEdge } from './edges.ts'
import type { Attestation, Order } from './ipc-message.ts'
import type { EdgePlan } from './plan.ts'

interface ProcessEvents {
  starting: [edge: EdgePlan]
  ready: [edge: EdgePlan, pid: number]
  failed: [edge: EdgePlan, error: unknown]
  exited: [edge: EdgePlan, reason: string]
  attested: [edge: EdgePlan, attestation: Attestation]
}

interface Slot {
  readonly plan: EdgePlan
  state: DevnetEdge['process']
  /** Latest process that became ready. */
  process?: RunningEdge
  /** Latest start. */
  started?: Promise<void>
}

type Launch = (edge: EdgePlan, signal: AbortSignal) => Promise<RunningEdge>

export class EdgeProcesses extends EventEmitter<ProcessEvents> implements AsyncDisposable {
  readonly #slots: readonly Slot[]
  readonly #launch: Launch
  readonly #stopping = new AbortController()

  constructor(members: readonly EdgePlan[], launch: Launch) {
    super()
    this.#slots = members.map(plan => ({ plan, state: 'stopped' }))
    this.#launch = launch
  }

  stateOf(number: number): Slot['state'] {
    return this.#slot(number).state
  }

  /** Returns the id of the latest process, which may have ended. */
  pidOf(number: number): number {
    return this.#slot(number).process?.pid ?? 0
  }

  /** Starts a stopped edge. The promise resolves when the edge serves, or rejects with its Fault. */
  start(number: number): Promise<void> {
    const slot = this.#slot(number)
    if (slot.state === 'stopped' && !this.#stopping.signal.aborted) slot.started = this.#run(slot)
    return slot.started ?? Promise.resolve()
  }

  async kill(number: number): Promise<void> {
    const { state, process } = this.#slot(number)
    if (state === 'running') await process!.kill()
  }

  send(number: number, order: Order): void {
    const { state, process } = this.#slot(number)
    if (state === 'running') process!.send(order)
  }

  async #run(slot: Slot): Promise<void> {
    const { plan } = slot
    slot.state = 'starting'
    this.emit('starting', plan)
    try {
      // The containers of a killed edge need its folder until they have stopped.
      await slot.process?.stop()
      slot.process = await this.#launch(plan, this.#stopping.signal)
    } catch (error) {
      slot.state = 'stopped'
      this.emit('failed', plan, error)
      throw error
    }
    slot.state = 'running'
    slot.process.onAttestation(attestation => this.emit('attested', plan, attestation))
    this.emit('ready', plan, slot.process.pid)
    void slot.process.ended.then(reason => {
      slot.state = 'stopped'
      this.emit('exited', plan, reason)
    })
  }

  #slot(number: number): Slot {
    const slot = this.#slots.find(({ plan }) => plan.number === number)
    if (slot !== undefined) return slot
    throw new Fault('input/invalid', `the edge must be a number from 1 to ${this.#slots.length}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.removeAllListeners()
    this.#stopping.abort()
    await Promise.allSettled(this.#slots.map(({ started }) => started))
    for (const { process } of this.#slots.toReversed()) await process?.stop()
  }
}
