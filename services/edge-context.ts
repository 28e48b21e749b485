// What every part of an edge receives: settings, data folder, log, counters, and the stack that closes what was
// opened.

import type { DamagedFiles } from '../base/io/damaged-files.ts'
import type { Log } from '../base/io/log.ts'
import type { ThreadMeters } from '../base/io/threads/thread-meter.ts'
import type { LimitMonitor } from '../base/limits/limit-monitor.ts'
import type { Meter } from '../base/meter.ts'
import type { Settings } from '../config/all-settings.ts'
import { listenAddresses } from '../config/listen-addresses.ts'
import type { UsageStore } from './usage/io/usage-store.ts'
import type { TrafficMetrics } from './usage/traffic-metrics.ts'

export interface EdgeContext {
  /** SIGHUP changes the reloadable settings. Read them where they are used, or subscribe with `onReload`. */
  readonly settings: Settings
  /** Calls `apply` when `settings` have changed. */
  readonly onReload: (apply: () => void) => void
  /** Data folder, which holds the identity, blocks and state. */
  readonly folder: string
  readonly log: Log
  readonly meter: Meter
  /** Unwound in reverse order when the edge stops, or when a later part fails to open. */
  readonly stack: AsyncDisposableStack
  /** Whether the settings have worked before. A part then starts without a file that has become unusable since. */
  readonly isProven?: boolean
  /** Names the deny lists whose copies apply, in the problem `file`. */
  readonly reportDenyCopies?: (lists: readonly string[]) => void
}

/** Context of the parts whose damaged files the edge reports. */
export interface StorageContext extends EdgeContext {
  readonly damage: DamagedFiles
}

/** The parts that work for the visitors or the owners of sites also report usage. */
export interface ServiceContext extends StorageContext {
  readonly limits: LimitMonitor
  /** The counters of each group of threads. */
  readonly threadMeters: readonly ThreadMeters[]
  readonly addThreadMeters: (meters: ThreadMeters) => void
  readonly usage: UsageStore
  /** Kept in a separate file, so that visitors' paths never evict billing data. */
  readonly trafficDetails: UsageStore
  readonly trafficMetrics: TrafficMetrics
  /** DNS queries by claim. A separate file, so that a flood of them never evicts the statistics of sites. */
  readonly queries: UsageStore
  readonly beforeLeaving: (action: (signal: AbortSignal) => Promise<void>) => void
}

/** Waits until the meter has the counts of all threads. Resolves to false if a group of them does not answer. */
export async function collectMeters(
  { threadMeters }: Pick<ServiceContext, 'threadMeters'>,
  waitMs?: number,
): Promise<boolean> {
  return (await Promise.all(threadMeters.map(threads => threads.collect(waitMs)))).every(Boolean)
}

/** Returns the IPv4 address where the edge listens for other edges. */
export function overlayListenAddress(settings: Settings): string {
  const ipv4 = listenAddresses(settings).filter(address => !address.includes(':'))
  if (ipv4.includes(settings['edge.address'])) return settings['edge.address']
  return ipv4.length === 1 ? ipv4[0]! : '0.0.0.0'
}
