// Unix sockets to the processes of functions: those of the add-on native/functions.cc, or those of Node.js where there
// is none, for more CPU time.

import { connect } from 'node:net'
import { getSystemErrorMessage } from 'node:util'
import { loadAddOn } from '../../../base/io/native-addon.ts'

export interface RuntimeSocket {
  /** Latin1. Nothing else may be on its way to the process. */
  send(text: string): void
  pause(): void
  resume(): void
  /** No data follows. */
  destroy(): void
}

export interface SocketEvents {
  /** The bytes belong to the receiver. */
  data(bytes: Buffer): void
  /** The connection has ended, or could not be opened. The last event. */
  closed(what: string, wasOpen: boolean): void
}

const closedByProcess = 'the process closed the connection'
/** The largest request that `send` accepts. */
export const sendBytesMax = 32 * 1024

export function openRuntimeSocket(path: string, events: SocketEvents): RuntimeSocket {
  if (native === 'untried') {
    const addOn = loadAddOn<AddOn>('functions')
    native = addOn && new NativeSockets(addOn)
  }
  return native === undefined ? openStream(path, events) : new NativeSocket(native, path, events)
}

function openStream(path: string, events: SocketEvents): RuntimeSocket {
  let failure = closedByProcess
  let wasOpen = false
  const socket = connect(path, () => {
    wasOpen = true
  })
  socket.on('data', bytes => events.data(bytes))
  socket.on('error', ({ message }) => {
    failure = message
  })
  socket.on('close', () => events.closed(failure, wasOpen))
  return {
    send: text => void socket.write(text, 'latin1'),
    pause: () => void socket.pause(),
    resume: () => void socket.resume(),
    destroy: () => void socket.removeAllListeners('data').destroy(),
  }
}

declare const owner: unique symbol
type Owner = { readonly [owner]: true }

interface AddOn {
  /** `onEvents` gets the number of events: a socket, the start of its bytes in `input`, and their size or an error. */
  open(onEvents: (count: number) => void, input: Uint8Array, events: Int32Array): Owner
  /** Returns the number of a socket, or a negative error. */
  connect(owner: Owner, path: string): number
  send(owner: Owner, socket: number, text: string): void
  pause(owner: Owner, socket: number): void
  resume(owner: Owner, socket: number): void
  close(owner: Owner, socket: number): void
}

const [inputBytes, eventsMax] = [256 * 1024, 64]
let native: NativeSockets | undefined | 'untried' = 'untried'

/** All sockets of this thread. */
class NativeSockets {
  readonly addOn: AddOn
  readonly owner: Owner
  /** By number. */
  readonly open: (NativeSocket | undefined)[] = []
  readonly #input = Buffer.allocUnsafeSlow(inputBytes)
  readonly #events = new Int32Array(3 * eventsMax)

  constructor(addOn: AddOn) {
    this.addOn = addOn
    this.owner = addOn.open(count => this.#onEvents(count), this.#input, this.#events)
  }

  #onEvents(count: number): void {
    const events = this.#events
    for (let i = 0; i < 3 * count; i += 3) {
      const [start, size] = [events[i + 1]!, events[i + 2]!]
      // An earlier event may have closed it. Its number is free for others after thousands of sockets only.
      const socket = this.open[events[i]!]
      if (size > 0) socket?.events.data(Buffer.from(this.#input.subarray(start, start + size)))
      else socket?.fail(size)
    }
  }
}

class NativeSocket implements RuntimeSocket {
  readonly events: SocketEvents
  readonly #sockets: NativeSockets
  readonly #number: number

  constructor(sockets: NativeSockets, path: string, events: SocketEvents) {
    this.events = events
    this.#sockets = sockets
    this.#number = sockets.addOn.connect(sockets.owner, path)
    if (this.#number >= 0) sockets.open[this.#number] = this
    else setImmediate(() => events.closed(getSystemErrorMessage(this.#number), false))
  }

  send(text: string): void {
    if (this.#isOpen) this.#sockets.addOn.send(this.#sockets.owner, this.#number, text)
  }

  pause(): void {
    if (this.#isOpen) this.#sockets.addOn.pause(this.#sockets.owner, this.#number)
  }

  resume(): void {
    if (this.#isOpen) this.#sockets.addOn.resume(this.#sockets.owner, this.#number)
  }

  destroy(): void {
    if (!this.#isOpen) return
    this.#sockets.open[this.#number] = undefined
    this.#sockets.addOn.close(this.#sockets.owner, this.#number)
  }

  /** 0 for the usual end. */
  fail(error: number): void {
    this.destroy()
    this.events.closed(error === 0 ? closedByProcess : getSystemErrorMessage(error), true)
  }

  get #isOpen(): boolean {
    return this.#sockets.open[this.#number] === this
  }
}
