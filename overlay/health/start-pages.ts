// Finds the sites whose function or origin fails at this edge and works at others.
//
// Probes run no code of a site, so the errors that real readers get raise the suspicion. These prove nothing: a reader
// can choose a path that fails everywhere. The edge therefore compares its start page with that of other edges.

import { LRUCache } from 'lru-cache'

export interface StartPagesOptions {
  /** Resolves to whether this edge answers the start page in time, and without a server error. */
  readonly worksHere: (label: string) => Promise<boolean>
  readonly worksElsewhere: (label: string) => Promise<boolean>
  readonly now: () => number
}

interface Suspect {
  erredAt: number
  comparedAt: number
  isDue: boolean
  failingSince: number | undefined
}

const suspectsMax = 128
const failingShare = 0.2
/** Errors must recur within this range, so that a restart of an application causes no request. */
const recurMs = { min: 5000, max: 300_000 }
/** Pauses between comparisons, which run the owner's code. */
const pauseMs = { newFailure: 10_000, other: 60_000 }
const newFailureMs = 120_000
const comparedPerTurn = 4
const askedMax = { private: 2, open: 7 }

/**
 * Asks edges in turn until it is clear whether a start page works there. The word of one edge is enough only in a team:
 * a stranger could otherwise make all others give up a site whose start page fails everywhere.
 */
export async function worksAt<Edge>(
  edges: readonly Edge[],
  isPrivate: boolean,
  ask: (edge: Edge) => Promise<boolean>,
): Promise<boolean> {
  const asked = edges.slice(0, isPrivate ? askedMax.private : askedMax.open)
  let missing = isPrivate ? 1 : Math.floor(asked.length / 2) + 1
  while (missing > 0 && missing <= asked.length) {
    const answers = await Promise.all(asked.splice(0, missing).map(ask))
    missing -= answers.filter(Boolean).length
  }
  return missing === 0
}

export class StartPages {
  readonly #options: StartPagesOptions
  readonly #suspects = new LRUCache<string, Suspect>({ max: suspectsMax })

  constructor(options: StartPagesOptions) {
    this.#options = options
  }

  /** Takes the answers to readers of some seconds. */
  add(label: string, requests: number, errors: number): void {
    if (errors === 0 || errors < failingShare * requests) return
    const now = this.#options.now()
    const suspect = this.#suspects.get(label)
    if (suspect === undefined) {
      this.#suspects.set(label, {
        erredAt: now,
        comparedAt: -Infinity,
        isDue: false,
        failingSince: undefined,
      })
    } else if (now - suspect.erredAt >= recurMs.min) {
      suspect.isDue ||= now - suspect.erredAt <= recurMs.max
      suspect.erredAt = now
    }
  }

  failing(): string[] {
    return [...this.#suspects].flatMap(([label, one]) => (one.failingSince === undefined ? [] : label)).sort()
  }

  async turn(): Promise<void> {
    const now = this.#options.now()
    const due = [...this.#suspects].filter(([, { isDue, comparedAt, failingSince = -Infinity }]) => {
      return (
        isDue && now - comparedAt >= (now - failingSince < newFailureMs ? pauseMs.newFailure : pauseMs.other)
      )
    })
    due.sort(([, a], [, b]) => a.comparedAt - b.comparedAt)
    await Promise.all(due.slice(0, comparedPerTurn).map(entry => this.#compare(...entry)))
  }

  async #compare(label: string, suspect: Suspect): Promise<void> {
    const { worksHere, worksElsewhere, now } = this.#options
    suspect.comparedAt = now()
    suspect.isDue = !(await worksHere(label)) && (await worksElsewhere(label))
    suspect.failingSince = suspect.isDue ? (suspect.failingSince ?? now()) : undefined
  }
}
