// Serves the routes for the databases of a site.

import { fromUtf8 } from '../../../../base/bytes.ts'
import type { Routes } from '../../../../edge/dependencies.ts'
import { serve } from '../../../../edge/serve-route.ts'
import type { Host } from '../../../../services/host.ts'
import { sqlRequest } from '../../../../services/key-value/api/database-requests.ts'
import { databaseApi } from '../../api/databases.ts'
import { describeSql } from './describe-sql.ts'
import type { DatabasesOf } from './site-databases.ts'

export function databaseRoutes(
  { publishers, tenures }: Pick<Host, 'publishers' | 'tenures'>,
  databasesOf: DatabasesOf,
  boundBy: (label: string) => Promise<string[]>,
): Routes {
  return {
    ...serve(databaseApi.list, publishers, async ({ params, body }) => ({
      databases: await databasesOf(tenures.keyOf(params.name), body.isPreview).list(),
      bound: await boundBy(params.name),
    })),
    ...serve(
      databaseApi.run,
      publishers,
      async ({ params, caller, body: { isPreview, database, action, input } }) => {
        const request = sqlRequest(database, action, Buffer.from(input))
        const [kind, verb] = describeSql(action, input) ?? []
        const what = `${verb} the ${isPreview ? 'preview ' : ''}database ${database} of ${params.name}`
        const { answer, error } = await databasesOf(tenures.keyOf(params.name), isPreview)
          .run(request)
          .catch(async fault => {
            if (kind !== undefined) await caller.record(kind, `${what} (not confirmed)`)
            throw fault
          })
        if (kind !== undefined && error === undefined) await caller.record(kind, what)
        return { answer: answer && fromUtf8(answer), error }
      },
    ),
  }
}
