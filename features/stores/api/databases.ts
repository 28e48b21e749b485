// The routes by which the owner of a site uses its databases. They take the same grant as those for stored values.

import * as v from 'valibot'
import { defineRoutes } from '../../../base/api/route.ts'
import { about, wholeNumber } from '../../../base/schema.ts'
import { sqlActions } from '../../../services/key-value/api/database-operations.ts'
import { databaseName } from '../../../services/key-value/api/database-options.ts'
import { messageBytesMax } from './database-limits.ts'

const isPreview = about(v.boolean(), 'Previews have databases of their own.')

export const databaseApi = defineRoutes({
  list: {
    method: 'POST',
    path: '/inxt/databases/<name>/list',
    summary: 'Lists the SQL databases of a site.',
    caller: 'publisher',
    action: 'values',
    bytesMax: 1024,
    body: v.object({ isPreview }),
    response: v.object({
      databases: v.array(v.object({ name: v.string(), bytes: wholeNumber })),
      bound: about(v.array(v.string()), 'The databases that the live version binds.'),
    }),
  },
  run: {
    method: 'POST',
    path: '/inxt/databases/<name>/run',
    summary: 'Runs an operation in an SQL database, as one transaction.',
    caller: 'publisher',
    action: 'values',
    bytesMax: messageBytesMax,
    body: v.object({
      isPreview,
      database: databaseName,
      action: v.picklist(sqlActions),
      input: about(
        v.string(),
        'JSON text. For `query`, it is an object with `sql` and `params`, or a list of them.',
      ),
    }),
    response: v.object({
      answer: about(v.optional(v.string()), 'JSON text. For `query`, it has the results in the form of D1.'),
      error: about(v.optional(v.string()), 'The operation has failed, and changed nothing.'),
    }),
  },
})
