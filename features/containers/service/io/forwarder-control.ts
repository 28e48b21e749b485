// The edge's side of the forwarder in the network of an application (port-forwarder.ts).
//
// The unit of the edge can create no socket that another user reaches, so the forwarder makes all of them:
//
//   control    The edge sends a plan as a line of JSON, and gets `ready` or an error. The forwarder ends with it.
//   out        The edge connects once for each line `outgoing`, and gets the number of a way as the first byte.
//   probe      Answers if the first ingress accepts a connection.
//   entrances  These have the names that the plan gives them.

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { Fault } from '../../../../base/fault.ts'
import type { WayOut } from './links.ts'

export interface ForwarderPlan {
  /** Limit per direction. */
  readonly bytesPerSMax: number
  /** The first address that accepts a connection gets it. */
  readonly entrances: readonly {
    readonly socket: string
    readonly addresses: readonly string[]
    readonly port: number
  }[]
  readonly ways: readonly Omit<WayOut, 'accept'>[]
}

export type Forwarding = Omit<ForwarderPlan, 'ways'> & { readonly ways: readonly WayOut[] }

export const controlSocket = 'control'
export const outSocket = 'out'
export const probeSocket = 'probe'
export const signals = { ready: 'ready', outgoing: 'outgoing' } as const
/** High enough for each service to keep a connection pool to an external database. */
export const outgoingMax = 2000
const lineCharactersMax = 200
const probeMs = 3000

export class Forwarder implements Disposable {
  readonly folder: string
  readonly #control: Socket
  readonly #open = new Set<Socket>()
  readonly #answers: ((line: string) => void)[] = []
  #ways: readonly WayOut[] = []

  /** Fault app/failed. */
  static async open(folder: string): Promise<Forwarder> {
    const control = connect(join(folder, controlSocket))
    await once(control, 'connect').catch(cause => Promise.reject(failure(cause.code)))
    return new Forwarder(folder, control)
  }

  private constructor(folder: string, control: Socket) {
    this.folder = folder
    this.#control = control
    let begun = ''
    control.setEncoding('utf8').on('data', text => {
      const lines = `${begun}${text}`.split('\n')
      begun = lines.pop()!.slice(0, lineCharactersMax)
      for (const line of lines)
        if (line === signals.outgoing) this.#fetchOutgoing()
        else this.#answers.shift()?.(line.slice(0, lineCharactersMax))
    })
    control.on('error', () => {}).on('close', () => this[Symbol.dispose]())
  }

  get isOpen(): boolean {
    return !this.#control.destroyed
  }

  /** Fault app/failed. */
  async follow(plan: Forwarding): Promise<void> {
    if (!this.isOpen) throw failure('its forwarder has exited')
    this.#ways = plan.ways
    this.#control.write(`${JSON.stringify(plan)}\n`)
    const answer = await new Promise<string>(resolve => this.#answers.push(resolve))
    if (answer !== signals.ready) throw failure(answer)
  }

  isIngressOpen(): Promise<boolean> {
    const socket = connect(join(this.folder, probeSocket)).setTimeout(probeMs, () => socket.destroy())
    socket.on('data', () => socket.destroy()).on('error', () => {})
    return new Promise(resolve => socket.on('close', () => resolve(socket.bytesRead > 0)))
  }

  /** Ends the process, and with it all connections of the application. */
  [Symbol.dispose](): void {
    this.#control.destroy()
    for (const socket of this.#open) socket.destroy()
    for (const answer of this.#answers.splice(0)) answer('its forwarder has exited')
  }

  #fetchOutgoing(): void {
    if (this.#open.size >= outgoingMax) return
    const socket = connect({ path: join(this.folder, outSocket), allowHalfOpen: true })
    this.#open.add(socket)
    socket.on('close', () => this.#open.delete(socket)).on('error', () => {})
    socket.once('readable', () => {
      const way = this.#ways[socket.read(1)?.[0]]
      if (way === undefined) socket.destroy()
      // The stream cannot flow until its listener of `readable` is gone.
      else setImmediate(way.accept, socket)
    })
  }
}

function failure(why: string): Fault {
  return new Fault('app/failed', `the network of the application cannot be entered: ${why}`)
}
