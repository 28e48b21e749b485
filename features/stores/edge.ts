// The databases and buckets of sites at an edge, which lie in their stores.

import type { Host, Service } from '../../services/host.ts'
import type { MigrationTarget } from '../../services/key-value/apply-migrations.ts'
import type { KeyValueService } from '../../services/key-value/key-value.ts'
import type { SecretService } from '../../services/secrets/secrets.ts'
import { openObjects } from './service/io/open-objects.ts'
import { objectRoutes } from './service/objects/object-routes.ts'
import { databaseRoutes } from './service/sql/database-routes.ts'
import { createSiteDatabases, type DatabasesOf } from './service/sql/site-databases.ts'
import { storeCheckRoute } from './service/store-check.ts'

export interface SiteData extends Service {
  readonly objectsOf: Awaited<ReturnType<typeof openObjects>>
  readonly databasesOf: DatabasesOf
  /** Returns the live databases and the log of a site. */
  readonly targetOf: (label: string) => MigrationTarget
}

export async function openSiteData(
  host: Host,
  { internalKeysOf, checkedStores }: KeyValueService,
  { liveOptions, lacksSecret }: SecretService,
): Promise<SiteData> {
  const objectsOf = await openObjects(host, internalKeysOf)
  const databasesOf = createSiteDatabases(internalKeysOf, host.clock.now)
  const boundBuckets = async (label: string) => Object.values((await liveOptions(label))?.buckets ?? {})
  const boundDatabases = async (label: string) =>
    Object.values((await liveOptions(label))?.databases ?? {}).map(({ name }) => name)
  return {
    objectsOf,
    databasesOf,
    targetOf(label) {
      const tenure = host.tenures.keyOf(label)
      return {
        access: databasesOf(tenure, false),
        onLog: line => host.sites.logs.add(tenure, { at: host.date(), ...line }),
      }
    },
    routes: {
      ...storeCheckRoute(host, checkedStores, lacksSecret),
      ...objectRoutes(host, objectsOf, boundBuckets),
      ...databaseRoutes(host, databasesOf, boundDatabases),
    },
  }
}
