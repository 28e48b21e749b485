// Rule 1: once the faults end, the edges become healthy by themselves, and each serves all that was confirmed.

import { delay } from '../../base/io/clock.ts'
import { until } from '../harness/processes.ts'
import { type Host, isRunning } from './host.ts'
import { type Fact, Violation } from './model.ts'

const healingMs = 240_000
const servingMs = 60_000
const factsAtOnce = 4
const pauseMs = 250
/** Problems that outlast their cause, by a few minutes or, for a jump, by an hour. */
const slowKinds = ['errors', 'delegation', 'repaired', 'jump']
/** The warning of a full link lasts this long after the crowd. */
const linkWarningMs = 600_000
/** Rule 20 checks the partner, whose name server is left out of the parent zone on purpose. */
const ignoredKinds = [...slowKinds, 'partner']

/** Waits until each edge names all edges, has the same chain, and reports no problem but the `excused` kinds. */
export async function requireHealth(edges: readonly Host[], excused: readonly string[] = []): Promise<void> {
  const wanted = edges.map(({ address }) => address).sort()
  const ended = await until('the edges are healthy', healingMs, async () => {
    const dead = edges.find(({ edgePid }) => edgePid === undefined || !isRunning(edgePid))
    if (dead !== undefined) return { dead }
    const heights = new Set<number>()
    for (const edge of edges) {
      const { serving, problems: all = [], chain, isWithheld } = await edge.status()
      if (!isWithheld) throw new Error(`${edge} shows its sites to a stranger`)
      const wasCrowded = performance.now() < edge.crowdedAt + linkWarningMs
      const expected = [...ignoredKinds, ...excused, ...(wasCrowded ? ['link'] : [])]
      const problems = all.filter(({ kind }) => !expected.includes(kind))
      if (problems.length > 0) throw new Error(`${edge} says: ${problems.map(({ what }) => what).join('; ')}`)
      if (`${serving.toSorted()}` !== `${wanted}`) throw new Error(`${edge} names ${serving.join(', ')}`)
      if (!chain.healthy) throw new Error(`${edge} does not follow the chain`)
      heights.add(chain.height)
    }
    if (heights.size > 1) throw new Error(`the edges are at the blocks ${[...heights].join(', ')}`)
    return {}
  }).catch(({ message }: Error) => Promise.reject(new Violation(1, message)))
  if (ended.dead !== undefined) throw new Violation(1, `the edge of ${ended.dead} has ended by itself`)
}

export async function requireServed(edges: readonly Host[], facts: readonly Fact[], rule = 1): Promise<void> {
  const waiting = [...facts]
  const checkNext = async (): Promise<void> => {
    for (let fact = waiting.shift(); fact !== undefined; fact = waiting.shift())
      await requireFact(edges, fact, rule)
  }
  await Promise.all(Array.from({ length: factsAtOnce }, checkNext))
}

async function requireFact(edges: readonly Host[], fact: Fact, rule: number): Promise<void> {
  const readAt = async (edge: Host): Promise<[string, string]> => [
    `${edge}`,
    await fact.read(edge.address).catch(({ message }: Error) => `nothing (${message})`),
  ]
  await until(`${fact.name} is served`, servingMs, async () => {
    const wrong = fact.judge(new Map(await Promise.all(edges.map(readAt))))
    if (wrong !== undefined) throw new Error(wrong)
    return true
  }).catch(({ message }: Error) => Promise.reject(new Violation(rule, message)))
}

/** Rule 5: until `change` ends, every edge gives each visitor the same answer as before, at the first attempt. */
export async function requireSteady(
  edges: readonly Host[],
  facts: readonly Fact[],
  change: Promise<unknown>,
  rule: 5 | 16 = 5,
): Promise<void> {
  let isOver = false
  const readAt = async (edge: Host): Promise<void> => {
    for (let isLast = false; !isLast; await delay(pauseMs)) {
      isLast = isOver
      for (const fact of facts) {
        const found = await fact.read(edge.address).catch(({ message }: Error) => `nothing (${message})`)
        if (!fact.possible.has(found))
          throw new Violation(
            rule,
            `${edge} serves ${found} for ${fact.name}, and not ${[...fact.possible].join(' or ')}`,
          )
      }
    }
  }
  await Promise.all([change.finally(() => (isOver = true)), ...edges.map(readAt)])
}
