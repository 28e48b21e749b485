// Counts the bytes that this edge stores for each site, times hours.

import { dateOf, realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { formatCid } from '../../content/dag/cid.ts'
import type { PinnedSites } from '../../content/replication/pinned-sites.ts'
import type { ServiceContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'
import type { UsageMeter } from './api/usage.ts'

const lookMs = 60_000
/** Reading a million names takes seconds of CPU time, so it is done once an hour. */
const msPerName = 4
const hourMs = 3_600_000

export function countStorage(
  { usage, log, stack }: ServiceContext,
  network: Network,
  pinnedSites: Pick<PinnedSites, 'roots' | 'pin'>,
): void {
  const { registry } = network.follower
  let countedAt = realClock.now()
  const look = async (): Promise<void> => {
    const elapsedMs = realClock.now() - countedAt
    if (elapsedMs < Math.min(hourMs, msPerName * registry.nameCount())) return
    countedAt += elapsedMs
    const { complete } = pinnedSites.roots()
    // A complete root is not fetched: its size is known.
    const sizes = complete.map(async root => [formatCid(root), (await pinnedSites.pin(root)).bytes] as const)
    await runInSlices(addStorage(usage, network, new Map(await Promise.all(sizes)), elapsedMs / hourMs))
  }
  stack.defer(async () => stop())
  const stop = startInterval(lookMs, look, error => log.error({ err: error }, 'counting storage failed'))
}

/** `sizes` are those of the stored roots. */
export function* addStorage(
  usage: UsageMeter,
  { follower, rootOf }: Pick<Network, 'follower' | 'rootOf'>,
  sizes: ReadonlyMap<string, number>,
  hours: number,
): Generator<void, void> {
  const now = dateOf(realClock.now())
  for (const name of follower.registry.names()) {
    yield
    if (name.expiresAt <= now) continue
    const root = rootOf(name)
    const bytes = root === undefined ? undefined : sizes.get(root)
    if (bytes !== undefined)
      usage.add({ service: 'storage', site: name.label, unit: 'byte-hours', amount: bytes * hours })
  }
}
