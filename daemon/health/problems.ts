// The present problems of this edge. The log names each one when it begins and ends; status, metrics and `inxt doctor`
// show the list.

import type { EdgeProblem, ProblemKind } from '../../base/api/edge.ts'
import type { Log } from '../../base/io/log.ts'

const texts: Record<ProblemKind, { readonly effect: string; readonly hint: string; readonly end: string }> = {
  clock: {
    effect: 'DNS does not name this edge, and it refuses to read and write values',
    hint: 'Start a time service. The edge returns by itself when its clock is right.',
    end: 'the clock is right again',
  },
  disk: {
    effect: 'this edge serves readers, but only other edges can store new sites and values',
    hint: 'Free some space. The edge returns by itself.',
    end: 'the disk has free space again',
  },
  twin: {
    effect: 'DNS does not name this edge',
    hint: 'Stop one of the two. If this one remains, it restores its entry within a minute.',
    end: 'the registry names this edge again',
  },
  changes: {
    effect: 'all sites are served, but changes wait',
    hint: '`inxt network members` shows the sequencer and the other edges.',
    end: 'changes can be made again',
  },
  split: {
    effect: 'edges disagree about names and members',
    hint: '`inxt network repair` on the losing side shows what it would discard.',
    end: 'the edges have the same chain again',
  },
  stale: {
    effect: 'this edge serves an earlier version, or DNS does not name it for the site',
    hint: 'Check that this machine can open connections to other edges.',
    end: 'the present versions of all sites can be fetched again',
  },
}

export class Problems {
  readonly #log: Log
  readonly #present = new Map<ProblemKind, EdgeProblem>()

  constructor(log: Log) {
    this.#log = log
  }

  /** Undefined ends the problem. */
  set(kind: ProblemKind, cause: string | undefined, hint = texts[kind].hint): void {
    const { effect, end } = texts[kind]
    if (cause === undefined) {
      if (this.#present.delete(kind)) this.#log.info({ problem: kind }, end)
      return
    }
    const what = `${cause}: ${effect}`
    // The owner of a site can cause a stale one, by naming content that nobody has.
    if (!this.#present.has(kind))
      this.#log[kind === 'stale' ? 'warn' : 'error']({ problem: kind, hint }, what)
    this.#present.set(kind, { kind, what, hint })
  }

  has(kind: ProblemKind): boolean {
    return this.#present.has(kind)
  }

  list(): EdgeProblem[] {
    return [...this.#present.values()]
  }
}
