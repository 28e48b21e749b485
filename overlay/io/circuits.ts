// Connections between two edges through a third, as in libp2p's circuit relay (docs/design/membership.md).
//
// The relay joins a stream from the caller to a stream to the target. Both ends run Noise inside, so the relay can
// neither read nor forge their traffic. Circuits have one hop, and begin and end at registered edges.

import { pipeline } from 'node:stream/promises'
import type { Connection } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { Fault, withoutFault } from '../../base/fault.ts'
import { delay, realClock } from '../../base/io/clock.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import type { PeerId } from '../peer-id.ts'
import type { ChannelStream } from './channel-stream.ts'
import type { OverlayPort } from './overlay-port.ts'

type Caller = { readonly peer: PeerId; readonly isRelayed?: boolean }
type Accept = (from: Caller, subject: string) => (stream: ChannelStream) => void

export interface CircuitOptions {
  readonly channel: {
    connect(
      peer: PeerId,
      service: string,
      subject: string,
      how: { isDirect: boolean },
    ): Promise<ChannelStream>
    listen(service: string, listener: { accept: Accept }): void
  }
  readonly port: OverlayPort
  /** Returns the address of an edge, or undefined if a relayed connection must not stand for it. */
  readonly trustedHostOf: (peer: PeerId) => string | undefined
  /** Limit on all relayed traffic together. */
  readonly bytesPerSMax: number
}

const services = { hop: 'relay', stop: 'relayed' }
/** Shared by all edges. Counts the circuits that pass through this edge, and those that end here. */
const circuitsMax = 64
/** Unused time that a burst may spend. */
const burstMs = 1000

/** Returns undefined for a direct connection. */
export function relayOf({ remoteAddr }: Connection): PeerId | undefined {
  const [, port, relay] = remoteAddr.getComponents()
  return port?.value === '0' ? relay!.value : undefined
}

export class Circuits {
  readonly #options: CircuitOptions
  readonly #open = new FairShare(circuitsMax)
  /** When the bytes that have been relayed so far are paid for. */
  #paidAt = 0

  constructor(options: CircuitOptions) {
    this.#options = options
    options.channel.listen(services.hop, {
      accept: (from, target) => this.#admit(from, stream => this.#relay(stream, from.peer, target)),
    })
    options.channel.listen(services.stop, {
      accept: (from, caller) =>
        this.#admit(from, async stream => {
          const address = this.#addressOf(caller, from.peer)
          await options.port.upgradeInbound(stream, address)
        }),
    })
  }

  /** Rejects unless the key of `peer` answers. */
  async dial(peer: PeerId, relay: PeerId, signal: AbortSignal): Promise<Connection> {
    const address = this.#addressOf(peer, relay)
    const stream = await this.#options.channel.connect(relay, services.hop, peer, { isDirect: true })
    return this.#options.port.upgradeOutbound(stream, address, signal)
  }

  /** Has port 0 and no `/p2p-circuit`, or libp2p would dial directly again for each stream of the P-Grid. */
  #addressOf(peer: PeerId, relay: PeerId) {
    const host = this.#options.trustedHostOf(peer)
    if (host === undefined) throw new Fault('net/unreachable', 'the address of that edge is not proved')
    return multiaddr(`/ip4/${host}/tcp/0/p2p/${relay}/p2p/${peer}`)
  }

  #admit({ peer, isRelayed }: Caller, use: (stream: ChannelStream) => Promise<void>) {
    return (stream: ChannelStream): void => {
      if (isRelayed || stream.destroyed || !this.#open.acquire(peer)) return void stream.destroy()
      stream.once('close', () => this.#open.release(peer)).once('timeout', () => stream.destroy())
      use(stream).catch(() => stream.destroy())
    }
  }

  async #relay(near: ChannelStream, caller: PeerId, target: PeerId): Promise<void> {
    const options = { isDirect: true, isEager: true }
    const far = await this.#options.channel
      .connect(target, services.stop, caller, options)
      .catch(withoutFault)
    if (far === undefined) return void near.destroy()
    const pace = (parts: AsyncIterable<Uint8Array>) => this.#pace(parts)
    await Promise.all([pipeline(near, pace, far), pipeline(far, pace, near)]).finally(() => far.destroy())
  }

  /** Circuits take turns, because each waits for one part at a time. */
  async *#pace(parts: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    for await (const part of parts) {
      const now = realClock.now()
      this.#paidAt = Math.max(this.#paidAt, now - burstMs) + (1000 * part.length) / this.#options.bytesPerSMax
      if (this.#paidAt > now) await delay(this.#paidAt - now)
      yield part
    }
  }
}
