// Serves the routes for the databases of a site.

import { databaseApi } from '../../../base/api/databases.ts'
import { fromUtf8 } from '../../../base/bytes.ts'
import { sqlRequest } from '../../../base/databases/requests.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { Host } from '../../host.ts'
import type { DatabasesOf } from './site-databases.ts'

export function databaseRoutes(
  { publishers, tenures }: Pick<Host, 'publishers' | 'tenures'>,
  databasesOf: DatabasesOf,
): Routes {
  return {
    ...serve(databaseApi.list, publishers, async ({ params, body }) => ({
      databases: await databasesOf(tenures.keyOf(params.name), body.isPreview).list(),
    })),
    ...serve(
      databaseApi.run,
      publishers,
      async ({ params, body: { isPreview, database, action, input } }) => {
        const request = sqlRequest(database, action, Buffer.from(input))
        const { answer, error } = await databasesOf(tenures.keyOf(params.name), isPreview).run(request)
        return { answer: answer && fromUtf8(answer), error }
      },
    ),
  }
}
