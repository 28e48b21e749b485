// Reports the limits of the core folders, which know no `Host`: the block store, and refusals that a counter records.

import type { Limit, LimitUse } from '../../base/limits/limit-monitor.ts'
import { pinnedShareMax } from '../../content/replication/pinned-objects.ts'
import type { BlockStore } from '../../content/store/block-store.ts'
import { freeSpaceAdvice } from '../../content/store/free-space-advice.ts'
import type { ServiceContext } from '../edge-context.ts'
import { settingOfRefusal } from './refused-requests-log.ts'

const blockStoreLimit = {
  name: 'store.bytesMax',
  hint: `Raise store.bytesMax, or remove sites and objects. ${freeSpaceAdvice}`,
}

const limitOfCounter = new Map<string, Limit>([
  ...[...settingOfRefusal].map(([counter, name]) => [counter, { name }] as const),
  ['http.refused', { name: 'http.connectionsMax or http.connectionsPerClientMax' }],
  ['origin.limited', { name: 'origin.waitingPerSiteMax or origin.streamsPerSiteMax' }],
  [
    'origin.unbuffered',
    {
      name: 'origin.bufferTotalBytesMax',
      hint: 'Bodies were streamed or refused. Raise origin.bufferTotalBytesMax, or free disk space.',
    },
  ],
  ['dns.tcp.refused', { name: 'dns.tcpConnectionsMax' }],
  ['certificates.limited', { name: 'certificates.ordersPerHour' }],
  ['zones.full', { name: 'zones.totalBytesMax' }],
  ['zones.refused.too-many', { name: 'zones.countMax' }],
  ['store.full', blockStoreLimit],
])
/** Refusals of single clients and sites, which are routine in an open network. */
const routineCounters = [
  'http.limited.rate',
  'http.tls.limited',
  'http.limited.buffers',
  'origin.limited',
  'origin.unbuffered',
]

interface Content {
  readonly store: Pick<BlockStore, 'usage'>
  readonly objects: { spaces(): readonly string[] }
}

export function watchLimits(
  { limits, meter, settings }: Pick<ServiceContext, 'limits' | 'meter' | 'settings'>,
  content: Content,
  isPrivateNetwork: boolean,
): void {
  let before = meter.read()
  limits.watch(() => {
    const counts = meter.read()
    for (const [counter, limit] of limitOfCounter) {
      const refusals = (counts[counter] ?? 0) - (before[counter] ?? 0)
      if (refusals > 0 && (isPrivateNetwork || !routineCounters.includes(counter)))
        limits.refused(limit, refusals)
    }
    before = counts
    return storeUses(content, settings['store.bytesMax'])
  })
}

/** A disk that is smaller than the setting is the problem `space`. */
function* storeUses({ store, objects }: Content, bytesMax: number): Generator<LimitUse> {
  const { pinnedBytes } = store.usage()
  const use = { ...blockStoreLimit, used: pinnedBytes, max: bytesMax, unit: 'bytes' } as const
  yield use
  if (objects.spaces().length > 0)
    yield { ...use, name: 'the part of store.bytesMax available for objects', max: pinnedShareMax * bytesMax }
}
