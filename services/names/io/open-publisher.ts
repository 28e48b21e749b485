// Connects the publisher of name records to the endpoints and the P-Grid of an edge.

import { Fault, withoutFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { rendezvous } from '../../../base/rendezvous-hash.ts'
import { signRecord, valueBytesMax } from '../../../overlay/records/record.ts'
import { proveNames } from '../../../registry-contract/io/request-proof.ts'
import { encodeProof } from '../../../registry-contract/proofs/proof-codec.ts'
import { firstAnswer } from '../../../registry-contract/sync/first-answer.ts'
import { type HeaderSource, requestHeader } from '../../../registry-contract/sync/header-sources.ts'
import type { ChainPart } from '../../chain/chain-part.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { Network } from '../../live-network.ts'
import { nameKeys, proofTarget, readProof } from '../name-records.ts'
import { checksPerS, type Proofs, pollsPerSlot } from './name-proofs.ts'
import {
  type Finality,
  NamePublisher,
  type PublisherOptions,
  publishersPerName,
  sweepMs,
} from './publish-names.ts'

const workMs = { changes: 250, renewals: 1000 }
/** Time for gossip to find the other edges after a start. */
const firstSweepMs = 10_000
/** Edges that write to one replica at the same time. */
const writersMax = 10

export function openPublisher(
  { settings, log, meter, stack }: EdgeContext,
  chain: ChainPart,
  network: Network,
  { headers, proofs }: { readonly headers: HeaderSource; readonly proofs: Proofs },
): NamePublisher {
  const { overlay, withdrawals } = network
  const keyOf = (label: string, finality: Finality): string =>
    nameKeys(settings['edge.suffix'], label)[finality === 'final' ? 0 : 1]
  const stopped = new AbortController()
  stack.defer(() => stopped.abort())
  let stopChanges: (() => void) | undefined
  stack.defer(() => stopChanges?.())
  const publisher = new NamePublisher({
    registry: chain.follower.registry,
    rankOf(label) {
      const peers = network
        .liveEdges()
        .flatMap(({ peer }) => (withdrawals.of(peer)?.hasOldRights ? [] : peer))
      return rendezvous(keyOf(label, 'final'), peers, publishersPerName).indexOf(overlay.peer)
    },
    async read(label, finality) {
      const stored = stopped.signal.aborted ? [] : await overlay.records.get(keyOf(label, finality))
      const read = stored.map(async ({ value, expiresAt }) => {
        const record = await readProof(value, proofTarget(chain.addresses, label)).catch(withoutFault)
        return record === undefined ? [] : [{ record, value, expiresAt }]
      })
      return (await Promise.all(read)).flat()
    },
    async write(label, finality, value, lifeMs) {
      // Replicas drop what exceeds their budget of checks.
      await delay((1000 * Math.min(network.members().length + 1, writersMax)) / checksPerS.registered)
      if (stopped.signal.aborted || value.length > valueBytesMax) return false
      const key = keyOf(label, finality)
      const date = Date.now()
      const record = { key, value, publisher: overlay.peer, sequence: date, expiresAt: date + lifeMs }
      meter.count('names.published')
      return (await overlay.records.put(signRecord(record, overlay.sign))) > 0
    },
    prove: createProver(chain, headers),
    isOnChain: async ({ number, hash }, finality) =>
      (await proofs.ownHash(number, finality === 'final')) === hash,
    finalityMs: chain.builtIn ? 0 : settings['chain.finalBlocks'] * pollsPerSlot * settings['chain.pollMs'],
    now: realClock.now,
    date: Date.now,
    log,
    onChange() {
      if (!stopped.signal.aborted) stopChanges ??= startInterval(workMs.changes, workOnChanges, onBug)
    },
  })
  const onBug = (err: unknown): void => log.error({ err }, 'publishing names failed because of a bug')
  network.onChain(({ labels }) => publisher.changed(labels))
  const work = async (queue: keyof typeof workMs): Promise<void> =>
    chain.standing.isCurrent ? publisher.work(queue) : undefined
  const workOnChanges = async (): Promise<void> => {
    await work('changes')
    if (publisher.hasChanges) return
    stopChanges?.()
    stopChanges = undefined
  }
  stack.defer(startInterval(workMs.renewals, () => work('renewals'), onBug))
  // Records expire by the system clock, which also runs while the machine is suspended.
  let sweptAt = 0
  const sweep = async (): Promise<void> => {
    if (Math.abs(Date.now() - sweptAt) < sweepMs || !chain.standing.isCurrent || !network.self()) return
    sweptAt = Date.now()
    await publisher.sweep()
  }
  stack.defer(startInterval(firstSweepMs, sweep, onBug))
  return publisher
}

export function createProver(
  { endpoints, addresses }: Pick<ChainPart, 'endpoints' | 'addresses'>,
  headers: HeaderSource,
): PublisherOptions['prove'] {
  return async (labels, finality) => {
    const final = finality === 'final' ? await headers.newest(Date.now()) : undefined
    const targets = labels.map(label => proofTarget(addresses, label))
    const proved = await firstAnswer(endpoints, async endpoint => {
      const header = final ?? (await requestHeader(endpoint, 'latest'))
      if (header === undefined) throw new Fault('chain/unreachable', `${endpoint.host} has no latest block`)
      return proveNames(endpoint, header.bytes, targets)
    })
    return proved.map(({ proof, record }) => ({ record, value: encodeProof(proof) }))
  }
}
