// The events through which the parts of an edge learn of changes. Subscribers run in the order in which they
// subscribed, before `emit` returns.

import { EventEmitter } from 'node:events'
import type { Changes } from '../registry-contract/names/registry.ts'
import type { Zone } from '../resolver/zone/zone.ts'

export type EdgeEvents = EventEmitter<{
  /** Emitted when names or edges change on the chain. */
  chain: [changes: Changes]
  /** Names, registered edges or live edges changed: lists derived from them are out of date. */
  network: []
  /** Emitted when the owner replaces a name's zone; `before` is undefined if there was none. */
  zone: [label: string, before: Zone | undefined]
}>

export function createEvents(): EdgeEvents {
  const events: EdgeEvents = new EventEmitter()
  // Each part of an edge subscribes once, so exceeding Node's default of ten is not a leak.
  events.setMaxListeners(100)
  return events
}
