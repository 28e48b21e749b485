// Runs a state machine on a UDP socket: decodes frames, carries out effects, keeps one timer for the next
// deadline.
//
// The driver is independent of the protocol. An invalid datagram is counted and never throws out of the socket
// handler. Only bugs are thrown.

import type { Clock } from '../../base/io/clock.ts'
import type { Meter } from '../../base/meter.ts'
import { FrameBudget, type FrameBudgetOptions } from '../frame-budget.ts'
import type { Address } from '../peer-address.ts'
import type { Effect, StateMachine } from '../state-machine.ts'
import { type Codec, decodeOrCount } from './frame-codec.ts'
import type { UdpSocket } from './udp-socket.ts'

export type DriverOptions<Message, Event> = {
  udp: UdpSocket
  machine: StateMachine<Message, Event, Address>
  codec: Codec<Message>
  clock: Clock
  meter: Meter
  onEvent: (event: Event) => void
  /** Runs cheap checks before a budget is used. Returns false to drop the frame. */
  isPlausible?: (bytes: Uint8Array, from: Address) => boolean
  /** Verified members have a budget of their own. */
  isMember?: (from: Address) => boolean
  budget?: FrameBudgetOptions
}

export type Driver<Message, Event> = {
  /** Carries out the effects that a command of the state machine returned. */
  run(effects: readonly Effect<Message, Event, Address>[]): void
  /** Stops the timer, waits until queued frames are sent, and closes the socket. */
  close(): Promise<void>
}

export function openDriver<Message, Event>(options: DriverOptions<Message, Event>): Driver<Message, Event> {
  const { udp, machine, codec, clock, meter, onEvent } = options
  const { isPlausible = () => true, isMember = () => false } = options
  const budget = new FrameBudget(options.budget ?? {}, clock.now())
  let cancel = (): void => {}
  let isClosed = false
  let sending = 0
  let onIdle = (): void => {}

  const send = (to: Address, message: Message): void => {
    meter.count('overlay.frames.sent')
    sending++
    udp.socket.send(codec.encode(message), to.port, to.host, error => {
      // No route or a full buffer; the protocol treats it as packet loss.
      if (error) meter.count('overlay.frames.dropped')
      if (--sending === 0) onIdle()
    })
  }
  const run = (effects: readonly Effect<Message, Event, Address>[]): void => {
    if (isClosed) return
    for (const effect of effects)
      if (effect.do === 'send') send(effect.to, effect.message)
      else onEvent(effect.event)
    cancel()
    const wakeAt = machine.wakeAt()
    if (wakeAt === Number.POSITIVE_INFINITY) return
    cancel = clock.after(wakeAt - clock.now(), () => run(machine.wake(clock.now())))
  }
  udp.socket.on('error', () => meter.count('overlay.socket.errors'))
  udp.socket.on('message', (bytes, { address: host, port }) => {
    if (isClosed) return
    const now = clock.now()
    const from = { host, port }
    meter.count('overlay.frames.received')
    if (!isPlausible(bytes, from)) return meter.count('overlay.frames.implausible')
    const isKnown = isMember(from)
    if (!budget.take(from, isKnown, now)) return meter.count('overlay.frames.over-budget')
    const message = decodeOrCount(codec, bytes, meter)
    if (message === undefined) budget.chargeInvalid(from, isKnown)
    else run(machine.receive(message, from, now))
  })
  run([])
  return {
    run,
    async close() {
      if (isClosed) return
      isClosed = true
      cancel()
      if (sending > 0) await new Promise<void>(resolve => (onIdle = resolve))
      await new Promise<void>(resolve => udp.socket.close(() => resolve()))
    },
  }
}
