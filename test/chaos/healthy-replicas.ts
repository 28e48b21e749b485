// Tells whether every site would still have a healthy provider if one more edge failed.
//
// An edge is a healthy provider if it never lied, suffers no fault, recovered at least `returnMs` ago (the other edges
// must notice), reports that it holds the site, and every block of the site that was damaged on its disk is intact
// again.

import { edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { Disks } from './disks.ts'
import type { Published, Replica, TestedEdge } from './network.ts'

/** Twice the time that membership needs in the devnet to detect a failure or a recovery. */
const returnMs = 10_000
/** On a busy machine, an edge can take long to report that it holds a site. */
const answerMs = 10_000

export interface HonestyOptions {
  readonly edges: readonly TestedEdge[]
  readonly sites: readonly Published[]
  readonly liars: readonly number[]
  readonly disks: Disks
  /** Returns the fault that the edge has at present. */
  readonly suffers: (edge: TestedEdge) => string | undefined
  /** Returns the roots that the edge holds, or undefined if it does not answer. The default asks for its status. */
  readonly heldBy?: (edge: TestedEdge) => Promise<readonly string[] | undefined>
}

export interface Honesty {
  /** Call it when the edge's fault has ended. */
  returned(edge: TestedEdge): void
  /** Returns the versions without another healthy provider, with the problem of each edge. */
  dependOn(edge: TestedEdge): Promise<readonly string[]>
}

export function createHonesty({
  edges,
  sites,
  liars,
  disks,
  suffers,
  heldBy = askForRoots,
}: HonestyOptions): Honesty {
  const returnedAt = new Map<TestedEdge, number>()
  const isBack = (edge: TestedEdge): boolean =>
    performance.now() - (returnedAt.get(edge) ?? Number.NEGATIVE_INFINITY) >= returnMs
  const flaw = (edge: TestedEdge): string | undefined => {
    if (liars.includes(edge.number)) return 'lies'
    return suffers(edge) ?? (isBack(edge) ? undefined : 'is just back')
  }
  /** Returns for each version the problem of the edge's copy, or undefined. */
  const flaws = async (edge: TestedEdge, needed: readonly Replica[]): Promise<(string | undefined)[]> => {
    const held = flaw(edge) === undefined ? await heldBy(edge) : undefined
    const problemOf = async ({ root, blocks }: Replica): Promise<string | undefined> => {
      if (held === undefined) return flaw(edge) ?? 'does not answer'
      if (!held.includes(root)) return 'lacks it'
      return (await disks.isSound(edge, blocks)) ? flaw(edge) : 'has damaged blocks'
    }
    return Promise.all(needed.map(problemOf))
  }
  const versions = (): { name: string; replica: Replica }[] =>
    sites.flatMap(({ name, replicas }) => replicas().map(replica => ({ name, replica })))
  return {
    returned: edge => void returnedAt.set(edge, performance.now()),
    async dependOn(edge) {
      const others = edges.filter(other => other !== edge)
      for (;;) {
        const needed = versions()
        const replicas = needed.map(({ replica }) => replica)
        const found = await Promise.all(others.map(other => flaws(other, replicas)))
        // The publisher continues meanwhile.
        if (versions().some(({ replica }) => !replicas.includes(replica))) continue
        const lacking = needed.map(({ name, replica: { root } }, i) => ({
          title: `${name} ${root.slice(-6)}`,
          i,
        }))
        return lacking
          .filter(({ i }) => found.every(flaws => flaws[i] !== undefined))
          .map(
            ({ title, i }) =>
              `${title} (${others.map(({ number }, o) => `${number} ${found[o]![i]}`).join(', ')})`,
          )
      }
    },
  }
}

async function askForRoots(edge: TestedEdge): Promise<readonly string[] | undefined> {
  const status = await callEdge(edge, edgeApi.status, { timeoutMs: answerMs }).catch(() => undefined)
  return status?.content.holds
}
