// Builds outgoing frames: the message itself and the updates that are piggybacked on it.
//
// Sequence numbers, stamps and the maximum size of a frame are decided here. A frame to an unverified address
// is at most three times as large as the frame that it answers.

import { integerBelow, type Random } from '../../base/random.ts'
import type { Address } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'
import type { Effect } from '../state-machine.ts'
import {
  accusationsPerFrameMax,
  frameBytes,
  frameBytesMax,
  type Message,
  updateBytes,
} from './frame-format.ts'
import type { Update } from './member.ts'
import type { MemberState } from './member-state.ts'
import type { MembershipEvent } from './membership-event.ts'
import type { MembershipOptions } from './membership-options.ts'

export type MembershipEffect = Effect<Message, MembershipEvent, Address>

type Unsent<M> = M extends Message
  ? Omit<M, 'sender' | 'to' | 'stamp' | 'updates' | 'coordinate' | 'accusations'>
  : never
type Body = Unsent<Message>

const noCoordinate = new Uint8Array(0)

export function emit(event: MembershipEvent): MembershipEffect {
  return { do: 'emit', event }
}

export class FrameBuilder {
  readonly #state: MemberState
  readonly #options: Pick<MembershipOptions, 'tuning' | 'coordinate'>
  #sequence: number
  #stamp = 0

  constructor(state: MemberState, options: Pick<MembershipOptions, 'tuning' | 'coordinate'>, random: Random) {
    this.#state = state
    this.#options = options
    this.#sequence = integerBelow(random, 2 ** 32) // unpredictable, because an answer must repeat it
  }

  /** Call it with the current time before frames are built. */
  tick(now: number): void {
    this.#stamp = Math.max(this.#stamp, Math.floor(now))
  }

  nextSequence(): number {
    this.#sequence = (this.#sequence + 1) >>> 0
    return this.#sequence
  }

  /** Builds a frame with exactly these updates. */
  send(to: Address, body: Body, updates: readonly Update[] = []): MembershipEffect {
    return { do: 'send', to: { host: to.host, port: to.port }, message: this.#frame(to, body, updates) }
  }

  /** Builds the smallest frame of its kind. */
  bare(to: Address, body: Body): MembershipEffect {
    const message = this.#frame(to, body, [])
    const small = 'coordinate' in message ? { ...message, coordinate: noCoordinate } : message
    return { do: 'send', to: { host: to.host, port: to.port }, message: small }
  }

  /** Builds a frame to a member with as many queued updates as fit into `bytesMax`. */
  gossip(id: PeerId, to: Address, body: Body, bytesMax = frameBytesMax): MembershipEffect {
    let message = this.#frame(to, body, [])
    // The ping of an unknown sender can be shorter than this peer's coordinate.
    if ('coordinate' in message && frameBytes(message) > bytesMax)
      message = { ...message, coordinate: noCoordinate }
    const room = bytesMax - frameBytes(message)
    const updates = this.#state.updatesFor(id, this.#options.tuning.updatesPerFrameMax, room, updateBytes)
    message = { ...message, updates }
    if ('accusations' in message) {
      const accusations = this.#state.accusations(accusationsPerFrameMax, bytesMax - frameBytes(message))
      message = { ...message, accusations }
    }
    return { do: 'send', to: { host: to.host, port: to.port }, message }
  }

  #frame(to: Address, body: Body, updates: readonly Update[]): Message {
    const { host, port } = to
    const stamp = ++this.#stamp
    const frame = { ...body, sender: this.#state.self, to: { host, port }, stamp, updates }
    const isProbe = body.kind === 'ping' || body.kind === 'ack'
    if (!isProbe) return frame as Message
    return { ...frame, coordinate: this.#options.coordinate?.() ?? noCoordinate, accusations: [] } as Message
  }
}
