// The dashboard's operations on the values, the SQL databases and the buckets of a site.

import * as v from 'valibot'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { migrationsFrom } from '../../client/project/wrangler-databases.ts'
import { objectBytesMax } from '../../dashboard/overviews/action-events.ts'
import {
  flag,
  type OperationContext,
  reading,
  site,
  text,
  unconditional,
  whole,
} from '../../dashboard/server/operations/operation.ts'
import { replacement } from '../../dashboard/server/operations/replacement.ts'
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
  type ObjectRequest,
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

type Request = OperationContext['request']

const storedValue = {
  /** The digest is empty for a type of Redis that has no bytes to show, such as a list. */
  shown: v.nullable(v.object({ digest: text(64) })),
  what: ({ key }: { readonly key: string }) => `The value of ${key}`,
  async current(input: { readonly site: string; readonly key: string }, request: Request) {
    const { keys } = await listValues({ ...input, ...request, prefix: input.key, limit: 1 })
    if (keys[0]?.key !== input.key) return undefined
    const bytes = await getValue({ ...input, ...request }).catch(error => {
      if (isFault(error, 'input/invalid')) return undefined
      throw error
    })
    return { digest: valueDigest(bytes) ?? '' }
  },
}

const storedObject = {
  shown: v.nullable(v.object({ sizeBytes: v.number(), uploadedAt: v.number() })),
  what: ({ key }: { readonly key: string }) => `The object ${key}`,
  async current(input: Pick<ObjectRequest, 'site' | 'isPreview' | 'bucket' | 'key'>, request: Request) {
    const { objects } = await listObjects({ ...input, ...request, prefix: input.key, limit: 1 })
    return objects.find(one => one.key === input.key)
  },
}

export const operations = {
  'value.list': reading({
    input: {
      site,
      prefix: v.optional(word),
      after: v.optional(word),
      limit: v.optional(whole(1, listedKeysMax)),
    },
    run: (input, { request }) => listValues({ ...input, ...request }),
  }),
  'home.get': reading({
    input: { site },
    run: (input, { request }) => homeEdge({ ...input, ...request }),
  }),
  'home.set': replacement({
    input: { site, edge: word },
    shown: v.object({ home: v.nullish(v.string()) }),
    what: () => 'The home edge',
    current: ({ site }, request) => homeEdge({ ...request, site }),
    run: (input, { request }) => homeEdge({ ...input, ...request }),
  }),
  'value.get': reading({
    input: { site, key: word },
    async run(input, { request }) {
      const bytes = Buffer.from(await getValue({ ...input, ...request }))
      return {
        text: fromUtf8(bytes) ?? null,
        base64: bytes.toString('base64'),
        digest: valueDigest(bytes)!,
      }
    },
  }),
  'value.put': replacement({
    input: { site, key: word, value: text(editedLengthMax) },
    ...storedValue,
    question: ({ key }) => `${key} has a value, which cannot be restored. Replace it?`,
    // The store checks the digest too, because functions may write at any moment.
    run: ({ site, key, value, shown }, { request }) =>
      withAccess({ site, ...request }, access =>
        new SiteValues(access).put(key, utf8(value), shown?.digest || undefined),
      ),
  }),
  'value.delete': replacement({
    input: { site, key: word },
    ...storedValue,
    run: (input, { request }) => deleteValue({ ...input, ...request }),
  }),
  'database.list': reading({
    input: data,
    run: ({ site, isPreview }, { request }) =>
      withAccess({ site, ...request }, async at => (await remoteDatabases(at, isPreview)).usable, {
        empty: [],
      }),
  }),
  'database.migrate': unconditional({
    input: { ...database, files: migrationList.entries.files, dryRun: flag },
    async run({ database: name, files, ...input }, { request }) {
      const choose = async () => [{ name, migrations: migrationsFrom(files) }]
      return (await migrateDatabases({ ...input, ...request }, { choose }))[0]!
    },
  }),
  'database.query': unconditional({
    input: { ...database, sql: text(100_000) },
    async run(input, { request }) {
      const result = await queryDatabase({ ...input, ...request })
      return { ...result, rows: result.rows.slice(0, rowsShown), rowCount: result.rows.length }
    },
  }),
  'database.points': reading({
    input: data,
    run: async (input, { request }) =>
      (await listRestorePoints({ ...input, ...request })).map(point => ({
        ...point,
        text: pointText(point),
      })),
  }),
  'database.restore': unconditional({
    input: { ...database, point: text(64) },
    run: (input, { request }) => restoreDatabase({ ...input, ...request }),
  }),
  'bucket.list': reading({
    input: data,
    run: (input, { request }) => listBuckets({ ...input, ...request }),
  }),
  'object.list': reading({
    input: { ...bucket, prefix: key, after: v.optional(key) },
    run: (input, { request }) => listObjects({ ...input, ...request, limit: 50 }),
  }),
  'object.get': reading({
    input: { ...bucket, key },
    async run(input, { request }) {
      const bytes = await withBucket({ ...input, ...request }, one =>
        collect(one.get(input.key), objectBytesMax),
      )
      return { base64: Buffer.from(bytes).toString('base64') }
    },
  }),
  'object.put': replacement({
    input: {
      ...bucket,
      key,
      contentType: v.optional(text(200)),
      base64: v.pipe(
        text(4 * Math.ceil(objectBytesMax / 3)),
        v.check(one => !/[^A-Za-z0-9+/=]/.test(one), 'must be base64'),
      ),
    },
    ...storedObject,
    question: ({ key }) => `${key} exists. Replace it?`,
    async run({ base64, ...input }, { request }) {
      await putObject({ ...input, ...request, bytes: Buffer.from(base64, 'base64') })
    },
  }),
  'object.delete': replacement({
    input: { ...bucket, key },
    ...storedObject,
    run: (input, { request }) => deleteObject({ ...input, ...request }),
  }),
}
