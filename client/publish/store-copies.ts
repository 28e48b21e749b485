// Makes sure that enough edges store a version before a name points to it.
//
// One edge gets the version and asks others to copy it. If that edge refuses, fails, or finds no other edge that makes
// a copy, the next edge gets the version from the publisher. So one faulty edge stops no publication, and each edge
// without a copy has given its reason.

import { edgeApi } from '../../base/api/edge.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { edgeReports } from '../edges/status.ts'
import type { EdgeMonitor } from '../io/edge-monitor.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { Steps } from '../operations/progress.ts'
import { copiesHint } from './copies-hint.ts'

/** The edges of one publication, and how long it waits for how many of them. */
export interface Delivery {
  readonly monitor: EdgeMonitor
  readonly steps: Steps
  /** Number of edges that must store a version. */
  readonly copies: number
  /** Timeout for each wait, reset by progress. */
  readonly deadlineMs: number
}

export interface StoredSite {
  readonly uploadedTo: string
  readonly uploadedBlocks: number
  /** Addresses of the edges that store the complete version. */
  readonly holders: readonly string[]
}

/** Registered edges count, also those that do not answer: a partition must not lower the number. */
export function copiesNeeded(registeredEdges: number, wanted?: number): number {
  if (wanted === undefined) return Math.max(1, Math.min(2, registeredEdges))
  if (Number.isInteger(wanted) && wanted >= 1 && wanted <= registeredEdges) return wanted
  throw new Fault(
    'input/invalid',
    `--copies must be from 1 to ${registeredEdges}, the number of edges, not ${wanted}`,
  )
}

const failuresMax = 8
/** The next edge gets the version if no copy exists after this time plus that of the upload. */
const patienceMs = 10_000
/** Edges that have just started may not know each other yet. */
const aloneMs = 3000

/**
 * `send` makes one edge store the version, and returns the number of uploaded blocks. Faults: publish/too-few-copies,
 * and that of an edge if none accepts the version.
 */
export async function storeCopies(
  delivery: Delivery,
  root: string,
  send: (edge: NetworkEdge) => Promise<number>,
): Promise<StoredSite> {
  const { monitor } = delivery
  const copies = new Copies(delivery, root)
  let first: Omit<StoredSite, 'holders'> | undefined
  let source: NetworkEdge | undefined
  for (const edge of monitor.live()) {
    if (copies.failures.size === failuresMax) break
    if (monitor.hasFailed(edge.address) || copies.holders().includes(edge.address)) continue
    if (source !== undefined)
      await delivery.steps.note(`too few edges have copied it in time, so ${edge.address} gets it directly`)
    const startedAt = performance.now()
    try {
      const uploadedBlocks = await send(edge)
      if (first === undefined || monitor.hasFailed(first.uploadedTo))
        first = { uploadedTo: edge.address, uploadedBlocks }
    } catch (error) {
      if (!isFault(error)) throw error
      copies.failures.set(edge.address, error)
      continue
    }
    source = edge
    const untilAt = 2 * performance.now() - startedAt + patienceMs
    if (await copies.wait(edge, untilAt)) return { ...first, holders: copies.holders() }
  }
  const failures = [...copies.failures.values()]
  if (first === undefined || source === undefined)
    throw failures.find(({ code }) => code !== 'net/unreachable') ?? failures[0] ?? noEdge()
  // Edges that only other edges can reach may still be copying.
  if (await copies.wait(source, Number.POSITIVE_INFINITY)) return { ...first, holders: copies.holders() }
  const reasons =
    failures.length > 0 ? failures.map(({ message }) => message) : ['the other edges cannot be reached']
  const what = `only ${copies.holders().length} of ${delivery.copies} edges store ${root}`
  const statuses = (await edgeReports({ edges: monitor.live() })).flatMap(({ status }) => status ?? [])
  const advice = copiesHint(statuses, copies.holders().length)
  throw new Fault('publish/too-few-copies', [what, ...reasons].join('\n'), advice)
}

/** Edges keep an upload for minutes, so a confirmation of this age saves a round trip. */
const confirmedMsMax = 5000

/**
 * Returns a function that makes sure that the edges still store a version. They delete an upload without a name,
 * for example while a question waits for its answer. The system clock is used, because it counts a laptop's sleep.
 */
export function copiesCheck(
  { monitor, copies }: Pick<Delivery, 'monitor' | 'copies'>,
  root: string,
  storeAgain: () => Promise<unknown>,
  confirmedAt = Date.now(),
): () => Promise<void> {
  return async () => {
    if (Math.abs(Date.now() - confirmedAt) < confirmedMsMax) return
    const [edge] = monitor.live()
    const call = { params: { cid: root }, timeoutMs: 3000 }
    const { holders = [] } = (edge && (await callEdge(edge, edgeApi.holders, call).catch(withoutFault))) ?? {}
    if (holders.filter(({ address }) => !monitor.hasFailed(address)).length < copies) await storeAgain()
    confirmedAt = Date.now()
  }
}

const noEdge = (): Fault => new Fault('net/unreachable', 'no edge answers')

class Copies {
  /** Errors of the edges that did not accept the version, by address. */
  readonly failures = new Map<string, Fault>()
  readonly #delivery: Delivery
  readonly #root: string
  readonly #holders = new Set<string>()

  constructor(delivery: Delivery, root: string) {
    this.#delivery = delivery
    this.#root = root
  }

  holders(): string[] {
    return [...this.#holders].filter(address => !this.#delivery.monitor.hasFailed(address)).sort()
  }

  /** Waits while other edges may copy the version from `source`, which stores it. Returns whether enough have. */
  wait(source: NetworkEdge, untilAt: number): Promise<boolean> {
    const { monitor, steps, copies, deadlineMs } = this.#delivery
    const signal = monitor.signalOf(source)
    this.#holders.add(source.address)
    const title = copies === 1 ? 'the edge stores all of it' : `at least ${copies} edges store all of it`
    const waited = steps.bar({ title, activity: 'storing copies' }, copies, async advance => {
      const isOnlyEdge = monitor.statusOf(source)?.serving.every(address => address === source.address)
      if (copies === 1 && isOnlyEdge) return true
      const startedAt = performance.now()
      let progressAt = startedAt
      let bytes = monitor.storedBytes()
      let shown = 0
      for (let pauseMs = 20; ; pauseMs = Math.min(1.2 * pauseMs, 500)) {
        const call = { params: { cid: this.#root }, timeoutMs: 3000, signal }
        const found = await callEdge(source, edgeApi.holders, call).catch(withoutFault)
        for (const { address } of found?.holders ?? []) this.#holders.add(address)
        const count = Math.min(copies, this.holders().length)
        if (count > shown) advance(count - shown)
        shown = Math.max(shown, count)
        if (count === copies) return true
        const now = performance.now()
        if (monitor.storedBytes() !== bytes) [progressAt, bytes] = [now, monitor.storedBytes()]
        const isOver = signal.aborted || now > Math.min(untilAt, progressAt + deadlineMs)
        // The Fault marks the step as failed.
        if (isOver || (now > startedAt + aloneMs && (await this.#isAlone(source))))
          throw new Fault('publish/too-few-copies', title)
        await delay(pauseMs)
      }
    })
    return waited.catch(error => withoutFault(error) ?? false)
  }

  /** Whether `source` knows no further edge that could make a copy. */
  async #isAlone(source: NetworkEdge): Promise<boolean> {
    const status = await callEdge(source, edgeApi.status, { timeoutMs: 3000 }).catch(withoutFault)
    return status?.serving.every(address => this.#holders.has(address) || this.failures.has(address)) ?? false
  }
}
