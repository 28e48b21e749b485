// What a neighbours run measured, as text, and what is wrong with it.

import type { Figures } from './visitors.ts'
import type { Sample } from './watch.ts'

export interface Load {
  readonly pages: Figures
  readonly names: Figures
}

export interface CpuUsage {
  /** Cores used by all edges together. */
  readonly cores: number
  /**
   * For this share of the time, the answering thread of an edge was ready while other programs had the CPUs. Clients
   * notice it as latency that the edges do not cause.
   */
  readonly waitingShare: number
}

export interface Phase extends Load, CpuUsage {
  /** The samples show the memory of each edge. */
  readonly samples: ReadonlyMap<number, readonly Sample[]>
}

export interface NeighboursReport {
  readonly quiet: Phase
  readonly misused: Phase
  /** Attempts by kind. */
  readonly misuse: Readonly<Record<string, number>>
  /** Violated guarantees that have no figure. */
  readonly errors: readonly string[]
}

const slowdownMax = 2
/** Memory may grow by this factor from the second quarter, when caches are full, to the last. */
const growthMax = 1.2
/** A shorter phase says nothing about memory. */
const judgedMsMin = 60_000

export function reportText({ quiet, misused, misuse }: NeighboursReport): string {
  return [
    '| | requests | failures | repeated | p50 | p99 | max |',
    '|---|---|---|---|---|---|---|',
    loadRow('pages, quiet', quiet.pages),
    loadRow('pages, under misuse', misused.pages),
    loadRow('DNS, quiet', quiet.names),
    loadRow('DNS, under misuse', misused.names),
    '',
    '| | cores of all edges | their threads waited for a core |',
    '|---|---|---|',
    usageRow('quiet', quiet),
    usageRow('under misuse', misused),
    '',
    ...Object.entries(misuse).map(([what, count]) => `- ${what}: ${count}`),
    ...memoryTable('quiet', quiet),
    ...memoryTable('under misuse', misused),
  ].join('\n')
}

function memoryTable(when: string, { samples }: Phase): string[] {
  return [
    '',
    `| edge, ${when} | processes | MiB after a quarter | half | at the end | most |`,
    '|---|---|---|---|---|---|',
    ...[...samples].map(([number, some]) => memoryRow(number, some)),
  ]
}

function usageRow(when: string, { cores, waitingShare }: Phase): string {
  return `| ${when} | ${cores.toFixed(2)} | ${(100 * waitingShare).toFixed(1)} % of the time |`
}

function loadRow(what: string, { count, failed, repeated, ms }: Figures): string {
  const at = (share: number): string => `${quantile(ms, share).toFixed(1)} ms`
  return `| ${[what, count, failed, repeated, at(0.5), at(0.99), at(1)].join(' | ')} |`
}

/** Requests that failed, and other broken promises. */
export function failuresOf({ quiet, misused, errors }: NeighboursReport): string[] {
  const loads = [quiet, misused].flatMap(({ pages, names }) => [...pages.failures, ...names.failures])
  return [...loads, ...errors]
}

/** Latency above its limit. */
export function delaysOf({ quiet, misused }: NeighboursReport): string[] {
  return (['pages', 'names'] as const).flatMap(kind => {
    const [before, after] = [quiet, misused].map(load => quantile(load[kind].ms, 0.99)) as [number, number]
    const growth = `p99 of ${kind} grew from ${before.toFixed(1)} to ${after.toFixed(1)} ms`
    return after > slowdownMax * before ? [growth] : []
  })
}

/** Edges whose memory goes on growing. */
export function growthOf({ quiet, misused }: NeighboursReport): string[] {
  return [quiet, misused].flatMap(({ samples }) =>
    [...samples].flatMap(([edge, some]) => {
      const mibMax = (from: number, to: number): number => {
        const part = some.slice(from * some.length, to * some.length)
        return Math.round(Math.max(...part.map(({ residentBytes }) => residentBytes)) / 2 ** 20)
      }
      const [before, after] = [mibMax(0.25, 0.5), mibMax(0.75, 1)]
      const isJudged = (some.at(-1)?.atMs ?? 0) >= judgedMsMin
      return isJudged && after > growthMax * before
        ? [`the memory of edge ${edge} grew from ${before} to ${after} MiB`]
        : []
    }),
  )
}

function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? 0
}

function memoryRow(number: number, samples: readonly Sample[]): string {
  const endMs = samples.at(-1)?.atMs ?? 0
  const mib = (bytes: number): string => (bytes / 2 ** 20).toFixed(0)
  const at = (share: number): string =>
    mib(samples.find(({ atMs }) => atMs >= share * endMs)?.residentBytes ?? 0)
  const most = Math.max(0, ...samples.map(({ residentBytes }) => residentBytes))
  const processes = new Set(samples.map(({ pid }) => pid)).size
  return `| ${[number, processes, at(0.25), at(0.5), at(1), mib(most)].join(' | ')} |`
}
