// The stores of sites at an edge: their keys, databases and buckets, and the Redis port.

import type { EdgeParts } from '../../services/feature.ts'
import type { Host, Service } from '../../services/host.ts'
import type { MigrationTarget } from '../../services/key-value/apply-migrations.ts'
import type { KeyValueService } from '../../services/key-value/key-value.ts'
import type { SecretService } from '../../services/secrets/secrets.ts'
import { homeRoute } from './service/home-route.ts'
import { openObjects } from './service/io/open-objects.ts'
import { openRedis } from './service/io/open-redis-server.ts'
import { openStores } from './service/io/open-stores.ts'
import { objectRoutes } from './service/objects/object-routes.ts'
import type { KeyValues } from './service/site-keys.ts'
import { databaseRoutes } from './service/sql/database-routes.ts'
import { createSiteDatabases, type DatabasesOf } from './service/sql/site-databases.ts'
import { storeCheckRoute } from './service/store-check.ts'
import { createValueRoutes } from './service/value-routes.ts'

export interface StoreService extends Service {
  /** Returns a site's own keys, which are in its store with a leader. */
  readonly keysOf: (tenure: string) => KeyValues
  readonly objectsOf: Awaited<ReturnType<typeof openObjects>>
  readonly databasesOf: DatabasesOf
  readonly stores: Service['stores'] & {}
}

export async function open(host: Host, { opened }: EdgeParts): Promise<StoreService> {
  const { logs, values } = opened['keyValue'] as KeyValueService
  const { liveOptions, lacksSecret } = opened['secrets'] as SecretService
  const stores = await openStores(host, logs, values)
  const { keysOf, internalKeysOf, homeOf, erase } = stores
  const acceptClient = await openRedis(host, stores.attach)
  const objectsOf = await openObjects(host, internalKeysOf)
  const databasesOf = createSiteDatabases(internalKeysOf, host.clock.now)
  const boundBuckets = async (label: string) => Object.values((await liveOptions(label))?.buckets ?? {})
  const boundDatabases = async (label: string) =>
    Object.values((await liveOptions(label))?.databases ?? {}).map(({ name }) => name)
  const targetOf = (label: string): MigrationTarget => {
    const tenure = host.tenures.keyOf(label)
    return {
      access: databasesOf(tenure, false),
      onLog: line => host.sites.logs.add(tenure, { at: host.date(), ...line }),
    }
  }
  return {
    keysOf,
    objectsOf,
    databasesOf,
    acceptClient,
    storeReplicas: stores.replicas,
    stores: { homeOf, erase, targetOf },
    routes: {
      ...stores.routes,
      ...homeRoute(host, stores.homes),
      ...createValueRoutes(host, keysOf, stores.isUnused),
      ...storeCheckRoute(host, stores.checked, lacksSecret),
      ...objectRoutes(host, objectsOf, boundBuckets),
      ...databaseRoutes(host, databasesOf, boundDatabases),
    },
  }
}
