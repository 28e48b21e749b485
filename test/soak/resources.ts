// Rule 4: memory, descriptors, disk and the cost of a command stay level.
//
// The cost is the CPU time of all edges for one publication. Unlike its duration, that depends little on other work.

import { readdirSync, readFileSync } from 'node:fs'
import type { Host } from './host.ts'
import { Violation } from './model.ts'

const mebibyte = 1024 ** 2
const memoryBytesMax = 400 * mebibyte
const descriptorsMax = 300
/** Pipes and sockets to the processes of one site's functions, values and database. */
const siteDescriptorsMax = 12
/** Allowance for each worker after the first. */
const threadMax = { memoryBytes: 80 * mebibyte, descriptors: 50 }
/** An empty edge has the chain with its contracts, and its databases. */
const emptyDiskBytesMax = 30 * mebibyte
/** A change adds a block of the chain or a row. */
const changeBytesMax = 32 * 1024
/** The median of this many batches at the end may be so many times that at the beginning. */
const [batchesCompared, costGrowthMax] = [5, 2]

export interface Use {
  readonly memoryBytes: number
  readonly descriptors: number
  readonly diskBytes: number
}

export class Resources {
  /** Number of the sites of `--sites`. */
  addedSites = 0
  /** Highest values of any edge. */
  peak: Use = { memoryBytes: 0, descriptors: 0, diskBytes: 0 }
  /** The CPU time of one publication in each batch, in ms for each edge. */
  readonly #costsMs: number[] = []

  /** Returns the cost of a publication at the beginning and at the end, or nothing after too few. */
  get costsMs(): [first: number, last: number] | undefined {
    if (this.#costsMs.length < 2 * batchesCompared) return undefined
    return [median(this.#costsMs.slice(0, batchesCompared)), median(this.#costsMs.slice(-batchesCompared))]
  }

  /** Measures a batch of publications while no edge starts or ends. */
  async measure(edges: readonly Host[], publications: number, batch: () => Promise<void>): Promise<void> {
    const totalMs = (): number => edges.reduce((sum, { edgePid }) => sum + cpuMs(edgePid!), 0)
    const beforeMs = totalMs()
    await batch()
    this.#costsMs.push((totalMs() - beforeMs) / publications / edges.length)
  }

  /** `contentBytes` is the size of all versions that edges may keep. */
  async requireLevel(edges: readonly Host[], changes: number, contentBytes: number): Promise<void> {
    const diskBytesMax = emptyDiskBytesMax + changes * changeBytesMax + contentBytes
    for (const edge of edges) {
      const use = await useOf(edge)
      const addedThreads = Math.max(0, edge.workerCount - 1)
      const limits = {
        memoryBytes: memoryBytesMax + addedThreads * threadMax.memoryBytes,
        descriptors:
          descriptorsMax + this.addedSites * siteDescriptorsMax + addedThreads * threadMax.descriptors,
        diskBytes: diskBytesMax,
      }
      for (const [name, limit] of Object.entries(limits) as [keyof Use, number][]) {
        if (use[name] > limit) throw new Violation(4, `${name} of ${edge} is ${use[name]}, above ${limit}`)
        this.peak = { ...this.peak, [name]: Math.max(this.peak[name], use[name]) }
      }
    }
    const [firstMs = 0, lastMs = 0] = this.costsMs ?? []
    if (lastMs > costGrowthMax * firstMs)
      throw new Violation(4, `a publication costs an edge ${lastMs | 0} ms, and ${firstMs | 0} ms at first`)
  }
}

export function useText({ memoryBytes, descriptors, diskBytes }: Use): string {
  const [memory, disk] = [memoryBytes, diskBytes].map(bytes => Math.round(bytes / mebibyte))
  return `${memory} MiB of memory, ${descriptors} descriptors, ${disk} MiB on disk`
}

async function useOf(edge: Host): Promise<Use> {
  const folder = `/proc/${edge.edgePid}`
  const [, kibibytes] = /VmRSS:\s*(\d+)/.exec(readFileSync(`${folder}/status`, 'utf8'))!
  // The request log grows with the traffic, up to its own limit.
  const { stdout } = await edge.run('du --summarize --block-size=1 --exclude=requests.sqlite /var/lib/inxt')
  return {
    memoryBytes: 1024 * Number(kibibytes),
    descriptors: readdirSync(`${folder}/fd`).length,
    diskBytes: Number.parseInt(stdout, 10),
  }
}

/** utime and stime are the fields 14 and 15, in hundredths of a second (proc(5)). */
function cpuMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ')
  return 10 * (Number(fields[11]) + Number(fields[12]))
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!
}
