// The stores of sites at an edge. Their code is loaded when a site first uses them (service/io/open-feature.ts).

import type { EdgeParts } from '../../services/feature.ts'
import { type LazyFeature, openAtFirstUse } from '../../services/first-use.ts'
import type { Host, Service } from '../../services/host.ts'
import { storeCheckApi } from '../../services/key-value/api/store-check.ts'
import type { KeyValueService } from '../../services/key-value/key-value.ts'
import { databaseApi } from './api/databases.ts'
import { objectsApi } from './api/objects.ts'
import { storeApi } from './api/recovery.ts'
import { valuesApi } from './api/values.ts'
import type { OpenedStores } from './service/io/open-feature.ts'
import type { EarlierEvents } from './service/io/open-stores.ts'

export interface StoreService extends Service {
  readonly feature: LazyFeature<OpenedStores>
  readonly stores: Service['stores'] & {}
}

export async function open(host: Host, { opened }: EdgeParts): Promise<StoreService> {
  const { settings, peers, damage, content } = host
  const { logs } = opened['keyValue'] as KeyValueService
  const earlier: EarlierEvents = { seen: new Set(), replacedZones: [] }
  const notePeers = (): void => {
    for (const { peer } of feature.part ? [] : peers.members()) earlier.seen.add(peer)
  }
  const feature = await openAtFirstUse(
    host,
    {
      routes: [valuesApi, databaseApi, objectsApi, storeApi, storeCheckApi].flatMap(Object.values),
      services: ['stores', 'store-members', 'store-clients', 'large-values', 'databases', 'objects'],
      hasWork: () =>
        settings['redis.port'] !== 0 ||
        settings['redis.serversFile'] !== '' ||
        // Applications reach their stores without a port.
        Reflect.get(settings, 'hosting.run') === 'on' ||
        damage.list().length > 0 ||
        logs.spaces().length + content.objects.spaces().length > 0,
    },
    async () => {
      const { openFeature } = await import('./service/io/open-feature.ts')
      return own => openFeature(own, opened, earlier)
    },
  )
  peers.onChange(notePeers)
  notePeers()
  host.sites.onZoneReplaced((...replaced) => {
    if (feature.part === undefined) earlier.replacedZones.push(replaced)
    feature.wake()
  })
  return {
    feature,
    routes: feature.routes(({ routes }) => routes),
    acceptClient: (...client) => feature.require().acceptClient(...client),
    storeReplicas: () => feature.part?.replicas() ?? [],
    stores: {
      homeOf: label => feature.part?.homeOf(label),
      erase: space => feature.part?.erase(space),
      targetOf: async label => (await feature.open()).targetOf(label),
    },
  }
}
