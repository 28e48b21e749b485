// What the stores of an edge need of their surroundings. The simulator provides the same.

import type { Clock } from '../../../../base/io/clock.ts'
import type { Log } from '../../../../base/io/log.ts'
import type { Random } from '../../../../base/random.ts'
import type { StoreId, StoreLogs } from '../../../../services/key-value/store-log.ts'
import type { Engines } from './engine.ts'
import type { MemberMessage, StoreReply, StoreRequest } from './store-messages.ts'

export interface SiteEdges {
  /** Holds the registered edges that the owner admits, alive or not, in the order of their rank for the site. */
  readonly admitted: readonly string[]
  /** The admitted edges that are alive. */
  readonly live: readonly string[]
}

export interface StoreContext {
  readonly self: string
  readonly clock: Clock
  readonly date: () => number
  readonly random: Random
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>
  /** Runs an action after the events that have already arrived, so that they share one entry of the log. */
  readonly soon: (action: () => void) => void
  readonly logs: StoreLogs
  readonly engines: Engines
  /** A site of a former owner has no edges. */
  edgesOf(space: string): SiteEdges
  isRegistered(peer: string): boolean
  /** Whether this edge has restarted, and has not seen the peer alive since. */
  isUnseen(peer: string): boolean
  /** Returns the address by which people know an edge. */
  nameOf(peer: string): string
  /** Returns false for an edge that has a full disk or denies the site. */
  stores(peer: string, space: string): boolean
  /** Whether the disk of an edge is full or cannot be written. */
  hasFullDisk(peer: string): boolean
  /** Returns why the last test write of this edge failed. */
  diskError(): string | undefined
  /** An engine lets keys expire by the system clock, so an edge with a wrong one does not lead. */
  isClockRight(): boolean
  /** The message may be lost. */
  send(peer: string, space: string, id: StoreId, message: MemberMessage): void
  /** Faults: net/unreachable, store/full. */
  ask(peer: string, space: string, request: StoreRequest): Promise<StoreReply>
  /** Whether a request could be sent now. A write that was never sent is safe to repeat. */
  isReachable(peer: string): Promise<boolean>
  /** Returns a site's keys in replicated-values.ts, as a snapshot of the embedded store. Fault net/unreachable. */
  readEarlierKeys(space: string): Promise<Uint8Array[]>
}

export const membersWanted = 3
/** Number of admitted edges that keep a pointer to a store's members. */
export const witnessesMax = 9

export function pause({ after }: Clock, delayMs: number): Promise<void> {
  return new Promise(resolve => void after(delayMs, resolve))
}
