// The interface of every peer protocol: a state machine that returns effects. A driver or the simulator carries
// them out.
//
// A state machine has no clock, timer, socket or promise: `now` is an argument, deadlines are fields, and `wakeAt`
// returns the earliest deadline (quinn and str0m have the same design). One driver therefore runs every
// protocol, one simulator tests every protocol, and a test of one minute runs in a millisecond.
//
// `Destination` is the type of address that a driver sends to. Protocols on streams use the PeerId. Membership
// uses an Address: the first frame of a new peer goes to a bootstrap address whose key is unknown, and a reply
// must go to the address that sent the request, whatever address the request claims. The signature in the frame
// identifies the sender.

import type { PeerId } from './peer-id.ts'

export type Effect<Message, Event, Destination = PeerId> =
  { do: 'send'; to: Destination; message: Message } | { do: 'emit'; event: Event }

export interface StateMachine<Message, Event, Destination = PeerId> {
  receive(message: Message, from: Destination, now: number): Effect<Message, Event, Destination>[]
  /** Call it when `wakeAt` has passed. Calling it earlier is harmless. */
  wake(now: number): Effect<Message, Event, Destination>[]
  /** Returns the time in ms at which `wake` is due, or `Infinity` if nothing is pending. */
  wakeAt(): number
}
