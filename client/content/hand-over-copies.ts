// Makes sure that other edges store the live and kept versions of an edge before it leaves its network.

import { type Copy, listedMax, peerApi } from '../../base/api/peers.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { delay, realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { poll } from '../../base/io/poll.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'

/** Data may exist only on the leaving edge. The hint names --discard-copies. */
export class OnlyCopyFault extends Fault {}

export interface StoringEdge {
  readonly peerKey: string
  readonly address: string
  readonly httpPort: number
}

export interface HandOverOptions {
  /** Versions stored on the leaving edge. */
  readonly copies: readonly Copy[]
  /** Remaining edges. */
  readonly others: readonly StoringEdge[]
  /** Timeout, reset by each new copy. */
  readonly patienceMs?: number
}

/** Number of edges asked to store each version. */
const askedMax = 3
const roundMs = 1000
const timeoutMs = 5000
/** The leaving edge asks the others, of which one may hang. */
const comparisonMs = 45_000
const namedMax = 10

/** Returns the versions that an edge stores completely, or undefined if it does not answer. */
export async function copiesAt(edge: StoringEdge): Promise<readonly Copy[] | undefined> {
  const answer = await callEdge(edge, peerApi.copies, { timeoutMs }).catch(withoutFault)
  return answer?.copies
}

/** Resolves when another edge has each version. Fault content/missing, which names the others. */
export async function handOverCopies(options: HandOverOptions): Promise<void> {
  const { patienceMs = 60_000 } = options
  const edges = new Map(options.others.map(edge => [edge.peerKey, edge]))
  let missing = options.copies
  let silent = new Set<string>()
  let endsAt = realClock.now() + patienceMs
  while (missing.length > 0) {
    if (edges.size === 0 || realClock.now() > endsAt) throw onlyCopies(missing)
    const answering = [...edges.keys()].filter(key => !silent.has(key))
    if (answering.length === 0) silent = new Set()
    const wanted = missing.flatMap(({ root }) =>
      rendezvous(root, answering, askedMax).map(key => ({ key, root })),
    )
    const stored = new Set<string>()
    const asking = [...Map.groupBy(wanted, ({ key }) => key)].map(async ([key, list]) => {
      const copies = await copiesAt(edges.get(key)!)
      if (copies === undefined) return void silent.add(key)
      for (const { root } of copies) stored.add(root)
      const roots = list.flatMap(({ root }) => (stored.has(root) ? [] : root)).slice(0, listedMax)
      if (roots.length > 0)
        await callEdge(edges.get(key)!, peerApi.storeCopies, { body: { roots }, timeoutMs }).catch(
          withoutFault,
        )
    })
    await Promise.all(asking)
    const left = missing.filter(({ root }) => !stored.has(root))
    if (left.length < missing.length) endsAt = realClock.now() + patienceMs
    missing = left
    if (missing.length > 0) await delay(roundMs)
  }
}

/**
 * Waits until the leaving edge has passed its secrets and stored values on, which edges do by themselves.
 * Faults: content/missing, and those of a request.
 */
export async function awaitSharedValues(leaving: StoringEdge, patienceMs = 60_000): Promise<void> {
  let sites: readonly string[] = []
  const isShared = await poll({ withinMs: patienceMs, pauseMs: roundMs }, async () => {
    const answer = await callEdge(leaving, peerApi.unsharedValues, { timeoutMs })
    sites = answer.sites
    return sites.length === 0
  })
  if (isShared) return
  throw new OnlyCopyFault(
    'content/missing',
    `no other edge has the secrets or values of ${sites.slice(0, namedMax).join(', ')}`,
    {
      meaning: 'They would be lost with the edge, so it stays in the network.',
      hint: 'Check that another edge runs, has space and may serve the sites. --discard-copies discards the values.',
    },
  )
}

/** Waits until other edges have fetched the zones of the leaving one. Faults as `awaitSharedValues`. */
export async function awaitSharedZones(leaving: StoringEdge, patienceMs = 60_000): Promise<void> {
  const read = () =>
    callEdge(leaving, peerApi.unsharedZones, { timeoutMs: comparisonMs, waitsIfLimited: true })
  let unshared = await read()
  while (unshared.count > 0) {
    const before = unshared.count
    const hasAdvanced = await poll({ withinMs: patienceMs, pauseMs: roundMs }, async () => {
      unshared = await read()
      return unshared.count < before
    })
    if (hasAdvanced) continue
    const what = `no other edge has the records and keys of ${unshared.domains.slice(0, namedMax).join(', ')}`
    throw new OnlyCopyFault('content/missing', what, {
      meaning: 'They would be lost with the edge, so it stays in the network.',
      hint: 'Check that another edge runs, has space and is admitted to the zones. --discard-copies discards them.',
    })
  }
}

function onlyCopies(copies: readonly Copy[]): Fault {
  const names = copies
    .slice(0, namedMax)
    .map(({ root, site }) => (site === undefined ? root : `${site} (${root})`))
  const more = copies.length > namedMax ? ` and ${copies.length - namedMax} more` : ''
  return new OnlyCopyFault('content/missing', `no other edge stores ${names.join(', ')}${more}`, {
    meaning: 'These versions would be lost with the edge, so it stays in the network.',
    hint: 'Check that this edge and another one are running and have space. --discard-copies discards the versions.',
  })
}
