// Carries out a plan of faults, except those that would take the last healthy provider of a site.

import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { delay } from '../../base/io/clock.ts'
import { seededRandom } from '../../base/random.ts'
import { createDisks, type Disks } from './disks.ts'
import { createHonesty } from './healthy-replicas.ts'
import type { Published, TestedEdge, TestedNetwork } from './network.ts'
import { faultKinds, type Plan, type PlannedFault } from './plan.ts'

/** Edges that may be killed or frozen at a time. DNS names four, and one of them must answer. */
const downMax = 3
const rotShare = 0.1
const lossShare = 0.5

export interface FaultInjector {
  /** Starts a fault and returns at once; `say` receives the log lines. */
  begin(fault: PlannedFault): void
  /** Returns whether this edge was killed or frozen at any time since `sinceAt`. */
  wasDown(address: string, sinceAt: number): 'killed' | 'frozen' | undefined
  /** Lists the active faults, for the report of a failure. */
  current(): string
  /** Counts the faults by kind. */
  counts(): Readonly<Record<string, number>>
  /** Lists the faults that could not be started or ended, for example an edge that did not start again. */
  errors(): readonly string[]
  /** Resolves when all faults have ended and all killed edges run again. */
  end(): Promise<void>
}

export interface FaultInjectorOptions {
  readonly network: TestedNetwork
  readonly sites: readonly Published[]
  readonly plan: Plan
  readonly writeLog: (line: string) => void
}

export function createFaultInjector({ network, sites, plan, writeLog }: FaultInjectorOptions): FaultInjector {
  const { edges } = network
  const disks = createDisks(edges, network.canFailToRead)
  const suffering = new Map<TestedEdge, PlannedFault>()
  const { liars } = plan
  const suffers = (edge: TestedEdge): string | undefined => suffering.get(edge)?.kind
  const honesty = createHonesty({ edges, sites, liars, disks, suffers })
  const downs: Downs = new Map()
  const counts: Record<string, number> = {}
  const count = (what: string, n = 1): void => {
    counts[what] = (counts[what] ?? 0) + n
  }
  const running = new Set<Promise<void>>()
  const errors: string[] = []
  const inTurn = createKeyedMutex()
  const over = new AbortController()

  /** Returns the reason for skipping a fault. */
  const obstacle = async (fault: PlannedFault, edge: TestedEdge): Promise<string | undefined> => {
    if (suffering.has(edge)) return 'the edge suffers already'
    if (edge.pid() === undefined) return 'the edge does not run'
    if (fault.kind === 'full' && !network.hasDisks) return 'no disk of its own can be made here'
    const down = [...suffering.values()].filter(takesDown).length
    if (takesDown(fault) && down >= downMax) return `${downMax} edges are down already`
    const dependent = await honesty.dependOn(edge)
    if (dependent.length > 0) return `it would take the last honest holder of ${dependent.join(', ')}`
    return undefined
  }

  /** Returns whether the fault starts. Faults are checked one after the other, because each may be one too many. */
  const admit = async (fault: PlannedFault, edge: TestedEdge): Promise<boolean> => {
    const why = over.signal.aborted ? 'the faults are over' : await obstacle(fault, edge)
    const words = `edge ${edge.number} ${fault.kind} for ${fault.durationMs} ms`
    if (why === undefined) suffering.set(edge, fault)
    count(why === undefined ? fault.kind : `${fault.kind} left out`)
    writeLog(why === undefined ? `begins: ${words}: ${faultKinds[fault.kind]}` : `left out: ${words}: ${why}`)
    return why === undefined
  }

  const suffer = async (fault: PlannedFault, edge: TestedEdge): Promise<void> => {
    if (!(await inTurn('', () => admit(fault, edge)))) return
    try {
      const heal = await strike(fault, { edge, disks, downs, count })
      await delay(fault.durationMs, over.signal)
      await heal()
      writeLog(`over: edge ${edge.number} ${fault.kind}`)
    } catch (error) {
      errors.push(`${fault.kind} of edge ${edge.number}: ${(error as Error).message}`)
      writeLog(errors.at(-1)!)
    } finally {
      suffering.delete(edge)
      honesty.returned(edge)
    }
  }

  return {
    begin(fault) {
      const work: Promise<void> = suffer(fault, edges[fault.edge - 1]!).finally(() => running.delete(work))
      running.add(work)
    },
    wasDown(address, sinceAt) {
      const down = downs.get(address)
      return down !== undefined && down.untilAt >= sinceAt ? down.how : undefined
    },
    current: () =>
      [...suffering].map(([{ number }, { kind }]) => `edge ${number} ${kind}`).join(', ') || 'none',
    counts: () => counts,
    errors: () => errors,
    async end() {
      over.abort()
      await Promise.all(running)
    },
  }
}

/** The last outage of each edge and its end, by address. */
type Downs = Map<string, { readonly how: 'killed' | 'frozen'; readonly untilAt: number }>

function takesDown({ kind }: PlannedFault): boolean {
  return kind === 'kill' || kind === 'loss' || kind === 'freeze'
}

interface Victim {
  readonly edge: TestedEdge
  readonly disks: Disks
  readonly downs: Downs
  readonly count: (what: string, n?: number) => void
}

/** Starts the fault; the returned function ends it. */
async function strike(
  fault: PlannedFault,
  { edge, disks, downs, count }: Victim,
): Promise<() => Promise<void>> {
  const random = seededRandom(fault.seed)
  const down = (how: 'killed' | 'frozen', untilAt = Number.POSITIVE_INFINITY): void =>
    void downs.set(edge.address, { how, untilAt })
  switch (fault.kind) {
    case 'kill':
    case 'loss':
      down('killed')
      await edge.kill()
      if (fault.kind === 'loss') count('blocks lost', await disks.lose(edge, lossShare, random))
      return async () => {
        await edge.start()
        down('killed', performance.now())
      }
    case 'freeze': {
      const pid = edge.pid()!
      down('frozen')
      process.kill(pid, 'SIGSTOP')
      return async () => {
        process.kill(pid, 'SIGCONT')
        down('frozen', performance.now())
      }
    }
    case 'slow':
    case 'lie': {
      edge.relay.mode = fault.kind === 'slow' ? 'slow' : 'lying'
      const before = edge.relay.lies()
      return async () => {
        edge.relay.mode = 'honest'
        count('answers falsified', edge.relay.lies() - before)
      }
    }
    case 'full':
      return disks.fill(edge)
    case 'rot':
      count('blocks damaged', await disks.rot(edge, rotShare, random))
      return async () => {}
  }
}
