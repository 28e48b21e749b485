// The dashboard's operations on the values, the SQL databases and the buckets of a site.

import * as v from 'valibot'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { digestOf, requireShown } from '../../client/operations/shown-plan.ts'
import { requireYes } from '../../client/operations/signed-request.ts'
import { migrationsFrom } from '../../client/project/wrangler-databases.ts'
import { objectBytesMax } from '../../dashboard/overviews/action-events.ts'
import { flag, operation, site, text, whole } from '../../dashboard/server/operations/operation.ts'
import { collect } from '../../edge/semantics/body.ts'
import { bucketName } from '../../edge/sites/link-options.ts'
import { migrationList } from '../../services/key-value/api/database-options.ts'
import { listedKeysMax } from './api/values.ts'
import {
  deleteObject,
  deleteValue,
  getValue,
  homeEdge,
  listBuckets,
  listObjects,
  listValues,
  putObject,
  queryDatabase,
  withAccess,
  withBucket,
} from './client/site-data.ts'
import { SiteValues } from './client/site-values.ts'
import { migrateDatabases } from './client/sql/migrate-database.ts'
import { remoteDatabases } from './client/sql/remote-databases.ts'
import { listRestorePoints, pointText, restoreDatabase } from './client/sql/restore-database.ts'
import { valueDigest } from './service/site-keys.ts'

const data = { site, isPreview: flag }
const database = { ...data, database: text(200) }
const bucket = { ...data, bucket: bucketName }
const key = text(1024)
const rowsShown = 200
/** The operations check the exact limits, and name them. */
const word = text(65_535)
/** Larger values are for `inxt kv put`. */
const editedLengthMax = 2 * 1024 * 1024

export const operations = {
  'value.list': operation({
    input: {
      site,
      prefix: v.optional(word),
      after: v.optional(word),
      limit: v.optional(whole(1, listedKeysMax)),
    },
    run: (input, { request }) => listValues({ ...input, ...request }),
  }),
  'home.get': operation({
    input: { site },
    run: (input, { request }) => homeEdge({ ...input, ...request }),
  }),
  'home.set': operation({
    input: { site, edge: word },
    run: (input, { request }) => homeEdge({ ...input, ...request }),
  }),
  'value.get': operation({
    input: { site, key: word },
    async run(input, { request }) {
      const bytes = Buffer.from(await getValue({ ...input, ...request }))
      return {
        text: fromUtf8(bytes) ?? null,
        base64: bytes.toString('base64'),
        digest: digestOf(bytes.toString('base64')),
      }
    },
  }),
  'value.put': operation({
    input: { site, key: word, value: text(editedLengthMax), shown: v.optional(text(64)) },
    run: ({ site, key, value, shown }, { request }) =>
      withAccess({ site, ...request }, async access => {
        const values = new SiteValues(access)
        const stored = shown === undefined ? undefined : await values.get(key)
        if (stored)
          requireShown(
            shown,
            stored.toString('base64'),
            `${key} has changed since it was opened.`,
            'Open it again.',
          )
        else if ((await values.list({ prefix: key, after: '', countMax: 1 })).keys[0]?.key === key)
          await requireYes(request, `${key} has a value, which cannot be restored. Replace it?`)
        await values.put(key, utf8(value), valueDigest(stored))
      }),
  }),
  'value.delete': operation({
    input: { site, key: word },
    run: (input, { request }) => deleteValue({ ...input, ...request }),
  }),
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
