// How the main thread (http-workers.ts) controls the listeners of a worker (http-thread.ts).

import type { KeyObject } from 'node:crypto'
import type { ListenAddress } from '../../../base/io/listen.ts'
import { topic } from '../../../base/io/threads/link.ts'
import type { HttpLimits } from '../http-limits.ts'
import type { SharedLimits } from './cross-thread-limits.ts'

export interface ThreadData {
  /** Holds the number of threads, in shared memory. */
  readonly startedCount: Int32Array
}

export interface ListenRequest extends ListenAddress {
  readonly server: number
  readonly limits: HttpLimits
  readonly isSecure: boolean
  readonly identity: KeyObject | undefined
  /** Absent for a single thread. */
  readonly shared: SharedLimits | undefined
}

export type RoundTrip = readonly [server: number, client: string, rttMs: number]

/** Answered with the port. */
export const listen = topic<ListenRequest, number>('http.listen')
export const setLimits = topic<{ server: number; limits: Partial<HttpLimits> }>('http.limits')
export const closeServer = topic<{ server: number; deadlineMs: number }>('http.close')
export const stopThread = topic<undefined>('http.stop')
export const roundTrips = topic<readonly RoundTrip[]>('http.roundTrips')
