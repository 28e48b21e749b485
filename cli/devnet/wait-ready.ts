// Waits until every edge has named every other edge in DNS.
//
// On a busy machine, edges suspect each other for moments, so they need not all agree at the same time. The wait has
// no fixed end: it fails when an edge has exited, or when no edge has learned of another one for a long time.

import { Fault } from '../../base/fault.ts'
import { delay, realClock } from '../../base/io/clock.ts'
import { stalledMs } from './edges.ts'
import { type EdgeView, standingIn } from './observe.ts'
import type { EdgePlan } from './plan.ts'

const pauseMs = 100

export interface MembershipWait {
  readonly members: readonly EdgePlan[]
  /** Returns the status of each member, in their order. */
  readonly statuses: () => Promise<readonly EdgeView['status'][]>
  readonly hasExited: (edge: number) => boolean
  readonly signal: AbortSignal
  readonly time?: { now(): number; pause(delayMs: number): Promise<void> }
}

/** Throws Fault edge/failed with the cause, or the reason of the signal. */
export async function awaitMembership(wait: MembershipWait): Promise<void> {
  const { members, hasExited, signal, time = { now: realClock.now, pause: delay } } = wait
  let missing = members.flatMap((edge, i) => members.map(other => ({ edge, i, other })))
  let progressAt = time.now()
  for (;;) {
    const statuses = await wait.statuses()
    signal.throwIfAborted()
    const exited = members.find(({ number }) => hasExited(number))
    if (exited !== undefined) throw failure(exited, `edge ${exited.number} has exited`)
    // The stored reports on an edge that has lied in an experiment can outlast a restart.
    const excluded = members.filter((_, i) => statuses[i]?.isExcluded)
    const left = missing.filter(
      ({ i, other }) => !statuses[i]?.serving.includes(other.address) && !excluded.includes(other),
    )
    if (left.length === 0) return
    if (left.length < missing.length) progressAt = time.now()
    missing = left
    if (time.now() - progressAt >= stalledMs) {
      const stalled = `the edges have made no progress for ${stalledMs / 1000} s`
      // A silent edge also explains why the others miss it.
      const silent = members.find((_, i) => statuses[i] === undefined)
      if (silent !== undefined)
        throw failure(silent, `${stalled}: edge ${silent.number} runs, but does not report its status`)
      const { edge, i, other } = missing[0]!
      const standing = standingIn({ status: statuses[i] }, other.address)
      const cause =
        standing === 'alive'
          ? `sees edge ${other.number} alive, but keeps it out of DNS`
          : `gets no gossip from edge ${other.number}`
      throw failure(other, `${stalled}: edge ${edge.number} ${cause}`)
    }
    await time.pause(pauseMs)
  }
}

function failure({ logFile }: EdgePlan, what: string): Fault {
  return new Fault('edge/failed', what, {
    meaning: 'The devnet did not start, and has stopped its processes.',
    hint: `Read ${logFile}. If this machine is short of CPU time or memory, try --edges 3.`,
  })
}
