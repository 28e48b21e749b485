// Connects a restored copy (restored-copy.ts) to the registry and the other edges.

import { isFault } from '../../../base/fault.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { ChainPart } from '../../chain/chain-part.ts'
import { confirmationHint, testRestoreEffect } from '../../chain/restore-mark.ts'
import type { EdgeContext } from '../../edge-context.ts'
import { entryElsewhere, findRunning } from '../../health/duplicate-identity.ts'
import type { Network } from '../../live-network.ts'
import type { RestoredCopy } from './restored-copy.ts'

const reviewMs = 1000

interface Parts {
  readonly copy: RestoredCopy
  readonly chain: ChainPart
  readonly network: Network
}

export function watchCopy(context: EdgeContext, { copy, chain, network }: Parts): void {
  const { settings, folder, log, stack } = context
  if (!copy.isUnconfirmed) return
  log.warn(
    { hint: confirmationHint(folder) },
    `this edge is a test restore: until it replaces its original, ${testRestoreEffect}`,
  )
  const { registry } = chain.follower
  const isOriginalRunning = async (): Promise<boolean> => {
    const entry = entryElsewhere(settings, registry, network.overlay.publicKey)
    if (entry === undefined || entry.address === settings['edge.address']) return false
    return (await findRunning(entry, registry)) === 'answers'
  }
  const onError = (err: unknown): void => {
    if (!isFault(err, 'state/copied')) return void log.error({ err }, 'checking the restored copy failed')
    log.error({ hint: err.hint }, err.message)
    // An orderly shutdown would tell the other edges that the original leaves.
    process.exit(1)
  }
  const review = async (): Promise<void> => {
    await copy.review(isOriginalRunning)
    if (copy.isUnconfirmed) return
    log.info('this edge has replaced its original')
    stop()
  }
  const stop = startInterval(reviewMs, review, onError)
  stack.defer(stop)
}

/**
 * Calls `join` once this edge may gossip. The first packet of a copy would replace the address of its original at the
 * other edges, and take that out of DNS.
 */
export function joinUnlessTestRestore(
  { settings, log, stack }: EdgeContext,
  { copy, chain, network }: Parts,
  join: () => void,
): void {
  const { registry } = chain.follower
  const original = () =>
    copy.isUnconfirmed ? entryElsewhere(settings, registry, network.overlay.publicKey) : undefined
  if (original() === undefined) return void join()
  const check = async (): Promise<void> => {
    if (original() !== undefined) return
    stop()
    if (!stack.disposed) join()
  }
  const stop = startInterval(reviewMs, check, err => log.error({ err }, 'looking for the original failed'))
  stack.defer(stop)
}
