// Operations on the SQL databases and the buckets of a site.

import * as v from 'valibot'
import {
  deleteObject,
  listBuckets,
  listDatabases,
  listObjects,
  putObject,
  queryDatabase,
  withBucket,
} from '../../../client/key-value/site-data.ts'
import {
  listRestorePoints,
  pointText,
  restoreDatabase,
} from '../../../client/key-value/sql/restore-database.ts'
import { collect } from '../../../edge/semantics/body.ts'
import { objectBytesMax } from '../../overviews/action-events.ts'
import { flag, operation, site, text } from './operation.ts'

const data = { site, isPreview: flag }
const database = { ...data, database: text(200) }
const bucket = { ...data, bucket: text(63) }
const key = text(1024)
const rowsShown = 200

export const storageOperations = {
  'database.list': operation({
    input: data,
    run: (input, { request }) => listDatabases({ ...input, ...request }),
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
    run: ({ base64, ...input }, { request }) =>
      putObject({ ...input, ...request, bytes: Buffer.from(base64, 'base64') }),
  }),
  'object.delete': operation({
    input: { ...bucket, key },
    run: (input, { request }) => deleteObject({ ...input, ...request }),
  }),
}
