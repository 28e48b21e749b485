// Runs a state machine on libp2p streams: decodes frames, carries out effects, keeps one timer for the next
// deadline.
//
// Two things differ from the UDP driver. Records in a frame are validated before the state machine receives the
// frame, which can take a while if a proof must be checked. And effects are carried out only after `settled`,
// when everything the state machine accepted before is on disk. An acknowledgement therefore holds even after a
// SIGKILL, as with a write-ahead log.

import type { Clock } from '../../base/io/clock.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import type { PeerId } from '../peer-id.ts'
import type { Effect, StateMachine } from '../state-machine.ts'
import { type Codec, decodeOrCount } from './frame-codec.ts'
import { type Contact, openPeerStreams, type PeerStreams, type PeerStreamsOptions } from './peer-streams.ts'

export type StreamDriverOptions<Message, Event> = Pick<PeerStreamsOptions, 'node' | 'protocol' | 'meter'> & {
  machine: StateMachine<Message, Event>
  codec: Codec<Message>
  clock: Clock
  onEvent: (event: Event) => void
  /** Frames to a peer without an address are dropped. */
  contactOf: (peer: PeerId) => Contact | undefined
  /** Removes invalid parts of a message. Returns undefined to drop the whole message. */
  validate?: (message: Message, from: PeerId) => Promise<Message | undefined> | Message | undefined
  /** Lets the state machine react to a peer that could not be dialled. */
  onUnreachable?: (peer: PeerId, now: number) => readonly Effect<Message, Event>[]
  /** Returns undefined if nothing is left to write. */
  settled?: () => Promise<void> | undefined
  /** Further frames of a peer are dropped. */
  framesPerSecondMax?: number
  /** Peers share these concurrent validations fairly. Further frames are dropped. */
  validationsMax?: number
}

export type StreamDriver<Message, Event> = {
  /** Carries out the effects that a command of the state machine returned. */
  run(effects: readonly Effect<Message, Event>[]): void
  close(): Promise<void>
}

/** Maximum number of peers with a budget. A connection costs far more than a budget. */
const budgetsMax = 4096

export async function openStreamDriver<Message, Event>(
  options: StreamDriverOptions<Message, Event>,
): Promise<StreamDriver<Message, Event>> {
  const { node, protocol, machine, codec, clock, meter, onEvent, contactOf } = options
  const { validate, onUnreachable, settled, framesPerSecondMax = 2000, validationsMax = 256 } = options
  const budget = new RateLimiter({ perS: framesPerSecondMax, clientsMax: budgetsMax })
  let cancel = (): void => {}
  let isClosed = false
  const validations = new FairShare(validationsMax)

  const execute = (effects: readonly Effect<Message, Event>[]): void => {
    if (isClosed) return
    for (const effect of effects) {
      if (effect.do === 'emit') onEvent(effect.event)
      else {
        const to = contactOf(effect.to)
        if (to) streams.send(to, codec.encode(effect.message))
        else meter.count('overlay.streams.unroutable')
      }
    }
  }
  const run = (effects: readonly Effect<Message, Event>[]): void => {
    if (isClosed) return
    const pending = effects.length > 0 ? settled?.() : undefined
    if (pending)
      pending.then(
        () => execute(effects),
        () => meter.count('overlay.streams.unflushed'),
      )
    else execute(effects)
    cancel()
    const wakeAt = machine.wakeAt()
    if (wakeAt === Number.POSITIVE_INFINITY) return
    cancel = clock.after(wakeAt - clock.now(), () => run(machine.wake(clock.now())))
  }
  const receive = (message: Message | undefined, from: PeerId): void => {
    if (message !== undefined && !isClosed) run(machine.receive(message, from, clock.now()))
  }
  const onFrame = (from: PeerId, frame: Uint8Array): void => {
    if (isClosed) return
    meter.count('overlay.streams.received')
    if (!budget.take(from, clock.now()) || !validations.acquire(from)) {
      meter.count('overlay.streams.over-budget')
      return
    }
    const message = decodeOrCount(codec, frame, meter)
    const validated = validate && message !== undefined ? validate(message, from) : message
    if (validated instanceof Promise) {
      void validated.then(good => receive(good, from)).finally(() => validations.release(from))
      return
    }
    validations.release(from)
    receive(validated, from)
  }
  const streams: PeerStreams = await openPeerStreams({
    node,
    protocol,
    meter,
    onFrame,
    onUnreachable: peer => run(onUnreachable?.(peer, clock.now()) ?? []),
  })
  run([])
  return {
    run,
    async close() {
      isClosed = true
      cancel()
      await streams.close()
    },
  }
}
