// Operations on the SQL databases and the buckets of a site.

import * as v from 'valibot'
import { requireYes } from '../../client/operations/signed-request.ts'
import { migrationsFrom } from '../../client/project/wrangler-databases.ts'
import { objectBytesMax } from '../../dashboard/overviews/action-events.ts'
import { flag, operation, site, text } from '../../dashboard/server/operations/operation.ts'
import { collect } from '../../edge/semantics/body.ts'
import { migrationList } from '../../services/key-value/api/database-options.ts'
import { bucketName } from './api/objects.ts'
import {
  deleteObject,
  listBuckets,
  listObjects,
  putObject,
  queryDatabase,
  withAccess,
  withBucket,
} from './client/site-data.ts'
import { migrateDatabases } from './client/sql/migrate-database.ts'
import { remoteDatabases } from './client/sql/remote-databases.ts'
import { listRestorePoints, pointText, restoreDatabase } from './client/sql/restore-database.ts'

const data = { site, isPreview: flag }
const database = { ...data, database: text(200) }
const bucket = { ...data, bucket: bucketName }
const key = text(1024)
const rowsShown = 200

export const storageOperations = {
  'database.list': operation({
    input: data,
    run: ({ site, isPreview }, { request }) =>
      withAccess({ site, ...request }, async at => (await remoteDatabases(at, isPreview)).usable, {
        empty: [],
      }),
  }),
  'database.migrate': operation({
    input: { ...database, files: migrationList.entries.files, dryRun: flag },
    async run({ database: name, files, ...input }, { request }) {
      const choose = async () => [{ name, migrations: migrationsFrom(files) }]
      return (await migrateDatabases({ ...input, ...request }, { choose }))[0]!
    },
  }),
  'database.query': operation({
    input: { ...database, sql: text(100_000) },
    async run(input, { request }) {
      const result = await queryDatabase({ ...input, ...request })
      return { ...result, rows: result.rows.slice(0, rowsShown), rowCount: result.rows.length }
    },
  }),
  'database.points': operation({
    input: data,
    run: async (input, { request }) =>
      (await listRestorePoints({ ...input, ...request })).map(point => ({
        ...point,
        text: pointText(point),
      })),
  }),
  'database.restore': operation({
    input: { ...database, point: text(64) },
    run: (input, { request }) => restoreDatabase({ ...input, ...request }),
  }),
  'bucket.list': operation({
    input: data,
    run: (input, { request }) => listBuckets({ ...input, ...request }),
  }),
  'object.list': operation({
    input: { ...bucket, prefix: key, after: v.optional(key) },
    run: (input, { request }) => listObjects({ ...input, ...request, limit: 50 }),
  }),
  'object.get': operation({
    input: { ...bucket, key },
    async run(input, { request }) {
      const bytes = await withBucket({ ...input, ...request }, one =>
        collect(one.get(input.key), objectBytesMax),
      )
      return { base64: Buffer.from(bytes).toString('base64') }
    },
  }),
  'object.put': operation({
    input: {
      ...bucket,
      key,
      contentType: v.optional(text(200)),
      base64: v.pipe(
        text(4 * Math.ceil(objectBytesMax / 3)),
        v.check(one => !/[^A-Za-z0-9+/=]/.test(one), 'must be base64'),
      ),
    },
    async run({ base64, ...input }, { request }) {
      const { objects } = await listObjects({ ...input, ...request, prefix: input.key, limit: 1 })
      if (objects[0]?.key === input.key) await requireYes(request, `${input.key} exists. Replace it?`)
      await putObject({ ...input, ...request, bytes: Buffer.from(base64, 'base64') })
    },
  }),
  'object.delete': operation({
    input: { ...bucket, key },
    run: (input, { request }) => deleteObject({ ...input, ...request }),
  }),
}
