// A chaos run: visitors without faults for a while, then the faults of a plan, then visitors without faults again.

import { delay } from '../../base/io/clock.ts'
import { seededRandom } from '../../base/random.ts'
import { openConnections } from '../harness/connections.ts'
import { createFaultInjector } from './inject-faults.ts'
import { openNetwork, type Published, type TestedNetwork } from './network.ts'
import { planFaults } from './plan.ts'
import {
  type ChangingSite,
  createChangingSite,
  type Publications,
  publishOn,
  steadySite,
} from './publisher.ts'
import { makeSites } from './sites.ts'
import { type Figures, noFigures, readOn } from './visitors.ts'

export interface RunSetup {
  readonly network: TestedNetwork
  /** The publisher adds more during the run. */
  readonly sites: Published[]
  /** The publisher changes this site during the run. */
  readonly changing: ChangingSite
  /** Last log lines of each edge that exited without being killed. */
  readonly crashes: readonly string[]
}

export interface RunSetupOptions {
  readonly edges: number
  /** 1 gives files of up to 64 MB. */
  readonly sizeShare: number
  /** By default all sites are published. */
  readonly sites?: readonly string[]
  /** Capacity of an edge's store, as a share of all content. */
  readonly storeShare: number
  readonly writeLog: (line: string) => void
}

export interface FaultRunOptions {
  readonly seed: number
  /** Duration of the phase with faults. */
  readonly spanMs: number
  /** Duration of each of the phases before and after the faults. */
  readonly peaceMs: number
  readonly readers: number
  readonly publishEveryMs: number
  /** See `PublishOptions`. */
  readonly publishDeadlineMs?: number
  readonly writeLog: (line: string) => void
  readonly signal?: AbortSignal
}

export interface ChaosReport {
  readonly figures: Figures
  /** Number of faults by kind. */
  readonly injector: Readonly<Record<string, number>>
  readonly errors: readonly string[]
  readonly publications: Publications
}

/** Small blocks take more space than their bytes. */
const storeBytesMin = 32_000_000

/** Starts a network with its sites published; everything ends with the stack. */
export async function openRun(options: RunSetupOptions, stack: AsyncDisposableStack): Promise<RunSetup> {
  const { edges, writeLog: report } = options
  const crashes: string[] = []
  const onCrash = (edge: number, how: string): void => {
    crashes.push(`edge ${edge} ended by itself: ${how}`)
    report(crashes.at(-1)!)
  }
  const made = makeSites(options.sizeShare, options.sites)
  const bytes = made.flatMap(({ files }) => files).reduce((sum, { bytes }) => sum + bytes.length, 0)
  const storeBytesMax = Math.max(storeBytesMin, Math.ceil(options.storeShare * bytes))
  const network = await openNetwork({ edges, storeBytesMax, onCrash }, stack)
  report(`${edges} edges serve`)
  const sites: Published[] = []
  for (const site of made) sites.push(steadySite(site, await network.publish(site)))
  const changing = createChangingSite('news')
  await changing.change(network.publish)
  sites.push(changing)
  report(`${sites.length} sites are published`)
  return { network, sites, changing, crashes }
}

export async function runFaults(setup: RunSetup, options: FaultRunOptions): Promise<ChaosReport> {
  const { seed, spanMs, peaceMs, publishEveryMs, publishDeadlineMs, writeLog, signal } = options
  const { network, sites, changing } = setup
  const plan = planFaults({ seed, spanMs, edges: network.edges.length })
  const faultCounts = createFaultInjector({ network, sites, plan, writeLog })
  const figures = noFigures()
  const over = new AbortController()
  const connections = Array.from({ length: options.readers }, (_, r) =>
    openConnections(`127.${100 + r}.0.1`, network.authority),
  )
  const common = {
    network,
    sites,
    figures,
    wasDown: faultCounts.wasDown,
    signal: over.signal,
  }
  // Each visitor reads two files at once, as browsers read several.
  const readers = [...connections, ...connections].map((connections, r) =>
    readOn({ ...common, connections, random: seededRandom(1000 * seed + r), around: faultCounts.current }),
  )
  const publishing = publishOn(
    { network, sites, everyMs: publishEveryMs, deadlineMs: publishDeadlineMs, signal: over.signal },
    changing,
  )
  const until = (at: number): Promise<void> => delay(Math.max(0, at - performance.now()), signal)
  await delay(peaceMs, signal)
  const startedAt = performance.now()
  for (const fault of plan.faults) {
    await until(startedAt + fault.atMs)
    if (!signal?.aborted) faultCounts.begin(fault)
  }
  await until(startedAt + spanMs)
  await faultCounts.end()
  writeLog('the faults are over')
  await delay(peaceMs, signal)
  over.abort()
  await Promise.all(readers)
  for (const each of connections) each.close()
  const publications = await publishing
  return { figures, injector: faultCounts.counts(), errors: faultCounts.errors(), publications }
}

export function summaryOf({ figures, injector, publications }: ChaosReport): string {
  const list = (counts: Readonly<Record<string, number>>): string =>
    Object.entries(counts)
      .map(([name, count]) => `${name}: ${count}`)
      .sort()
      .join(', ') || 'none'
  const { requests, bytes, vain, moved, reopened, slowestHeadMs } = figures
  return [
    `Faults: ${list(injector)}.`,
    `${requests} requests got ${Math.round(bytes / 1e6)} MB; the slowest head took ${Math.round(slowestHeadMs)} ms.`,
    `${vain} connections were refused, ${moved} requests moved, and ${reopened} connections were reopened.`,
    `${publications.changes} versions and ${publications.freshSites} new sites were published.`,
    `Failed publications: ${list(publications.failed)}.`,
  ].join('\n')
}
