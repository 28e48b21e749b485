// Opens the stores of sites at an edge: their keys, databases and buckets, and the Redis port.

import type { EdgeParts } from '../../../../services/feature.ts'
import type { Host } from '../../../../services/host.ts'
import type { MigrationTarget } from '../../../../services/key-value/apply-migrations.ts'
import type { KeyValueService } from '../../../../services/key-value/key-value.ts'
import type { SecretService } from '../../../../services/secrets/secrets.ts'
import { homeRoute } from '../home-route.ts'
import { objectRoutes } from '../objects/object-routes.ts'
import { databaseRoutes } from '../sql/database-routes.ts'
import { createSiteDatabases } from '../sql/site-databases.ts'
import { storeCheckRoute } from '../store-check.ts'
import { createValueRoutes } from '../value-routes.ts'
import { openObjects } from './open-objects.ts'
import { openRedis } from './open-redis-server.ts'
import { type EarlierEvents, openStores } from './open-stores.ts'

export type OpenedStores = Awaited<ReturnType<typeof openFeature>>

export async function openFeature(host: Host, opened: EdgeParts['opened'], earlier: EarlierEvents) {
  const { logs, values } = opened['keyValue'] as KeyValueService
  const { liveOptions, lacksSecret } = opened['secrets'] as SecretService
  const stores = await openStores(host, logs, values, earlier)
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
    replicas: stores.replicas,
    homeOf,
    erase,
    targetOf,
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
