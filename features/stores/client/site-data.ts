// The stored values, databases and buckets of a site.

import { buffer } from 'node:stream/consumers'
import { mapConcurrently } from '../../../base/concurrency/map-concurrently.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { readWholeFile, writeWhole } from '../../../base/io/file.ts'
import { listed } from '../../../base/text/counted.ts'
import { requireRight } from '../../../client/access/rights.ts'
import { askInTurn } from '../../../client/edges/ask-in-turn.ts'
import { edgeReports } from '../../../client/edges/status.ts'
import { PrivateEdges } from '../../../client/io/private-edges.ts'
import { createSteps } from '../../../client/operations/progress.ts'
import { labelOf, requireYes, type SignedRequest } from '../../../client/operations/signed-request.ts'
import { openChainOf } from '../../../client/publish/publication-session.ts'
import { requireTrust } from '../../../client/trust/require-trust.ts'
import type { SqlValue } from '../../../services/key-value/api/database-operations.ts'
import type { DatabaseAccess } from '../../../services/key-value/api/database-requests.ts'
import { objectsApi, putBytesMax } from '../api/objects.ts'
import { listedKeysMax } from '../api/values.ts'
import { readBucketFolder } from './bucket-folder.ts'
import { hasNoData } from './has-no-data.ts'
import { type ListedObjects, SiteBucket } from './site-bucket.ts'
import {
  type HomeEdge,
  type ListedValues,
  openValueAccess,
  SiteValues,
  type ValueAccess,
} from './site-values.ts'
import { remoteDatabases } from './sql/remote-databases.ts'
import { SiteDatabase } from './sql/site-database.ts'
import { readSql, writeSql } from './sql/sql-files.ts'

export interface DataRequest extends SignedRequest {
  readonly site: string
  /** Use preview data instead of live data. */
  readonly isPreview?: boolean
}

export interface DatabaseRequest extends DataRequest {
  readonly database: string
}

export interface ObjectRequest extends DataRequest {
  readonly bucket: string
  readonly key: string
}

export interface ValueRequest extends SignedRequest {
  readonly site: string
  readonly key: string
}

export interface KeyRange {
  /** Key prefix to filter by. */
  readonly prefix?: string | undefined
  /** Key after which the list starts, usually `next` of the previous list. */
  readonly after?: string | undefined
  /** 100 by default, 1000 at most. */
  readonly limit?: number | undefined
}

export interface QueryRows {
  readonly columns: readonly string[]
  readonly rows: readonly (readonly SqlValue[])[]
  /** The number of changed rows. */
  readonly changes: number
}

/** Marks an operation that adds no data, and so needs no trusted edges for a site that has none. */
export interface Reading<T> {
  /** Result for a site without data. Without it, the operation fails there. */
  readonly empty?: NoInfer<T>
}

/** Faults as those of `openValueAccess`. */
export async function withAccess<T>(
  request: DataRequest,
  use: (access: ValueAccess) => Promise<T>,
  reading?: Reading<T>,
): Promise<T> {
  const { edges } = request.network
  const label = await labelOf(request.site)
  await using chain = await openChainOf(request, edges)
  if (reading !== undefined && (await hasNoData(chain, request, label))) {
    await requireRight(chain, (await chain.openWallet()).address, 'values', label)
    if (reading.empty !== undefined) return reading.empty
    throw new Fault('content/missing', `${label} is a static site, and has no stored data`)
  }
  await requireTrust(chain, { ...request, edges: undefined }, label)
  const channel = await PrivateEdges.open(chain)
  return await use(await openValueAccess(chain, channel, edges, label))
}

/** Faults as those of `openValueAccess`. */
export function withDatabases<T>(
  request: DataRequest,
  use: (access: DatabaseAccess) => Promise<T>,
  reading?: Reading<T>,
): Promise<T> {
  return withAccess(
    request,
    async access => use(await remoteDatabases(access, request.isPreview ?? false)),
    reading,
  )
}

export function withDatabase<T>(
  request: DatabaseRequest,
  use: (database: SiteDatabase) => Promise<T>,
  reading?: Reading<T>,
): Promise<T> {
  return withDatabases(request, access => use(new SiteDatabase(access, request.database)), reading)
}

/** For operations that add no object. */
export function withBucket<T>(
  request: Omit<ObjectRequest, 'key'>,
  use: (bucket: SiteBucket) => Promise<T>,
  reading: Reading<T> = {},
): Promise<T> {
  return withAccess(
    request,
    access => use(new SiteBucket(access, request.bucket, request.isPreview)),
    reading,
  )
}

function withValues<T>(
  request: Omit<ValueRequest, 'key'>,
  use: (values: SiteValues) => Promise<T>,
  reading?: Reading<T>,
): Promise<T> {
  return withAccess(request, access => use(new SiteValues(access)), reading)
}

function rangeOf({ prefix = '', after = '', limit = 100 }: KeyRange, limitMax: number) {
  if (limit >= 1 && limit <= limitMax) return { prefix, after, countMax: limit }
  throw new Fault('input/invalid', `--limit must be from 1 to ${limitMax}, not ${limit}`)
}

/** Lists keys of the key-value store, in their order. Faults: input/invalid, access/denied. */
export async function listValues(request: Omit<ValueRequest, 'key'> & KeyRange): Promise<ListedValues> {
  const range = rangeOf(request, listedKeysMax)
  return await withValues(request, values => values.list(range), { empty: { keys: [] } })
}

/** Reads a value of the key-value store. Throws a Fault if the key has none. */
export function getValue(request: ValueRequest): Promise<Uint8Array> {
  return withValues(request, values => values.get(request.key), {})
}

/** Stores a value. Faults: bytes/too-large, access/denied. */
export function putValue(request: ValueRequest & { readonly value: Uint8Array }): Promise<void> {
  return withValues(request, values => values.put(request.key, request.value))
}

/** Deletes a value, if it exists. Fault access/denied. */
export function deleteValue(request: ValueRequest): Promise<void> {
  return withValues(request, values => values.delete(request.key), {})
}

/** Returns the home edge of a site. With `edge`, names that one first. Faults: input/invalid, access/denied. */
export function homeEdge(
  request: Omit<ValueRequest, 'key'> & { readonly edge?: string | undefined },
): Promise<HomeEdge> {
  const find = async (access: ValueAccess): Promise<HomeEdge> => {
    const found = await new SiteValues(access).home(request.edge)
    if (found.leaders.every(edge => edge === found.home)) return found
    const edges = request.network.edges.filter(({ address }) => address === found.home)
    const [home] = await edgeReports({ edges })
    return { ...found, isSilent: home !== undefined && home.status === undefined }
  }
  return withAccess(request, find, request.edge === undefined ? {} : undefined)
}

/** Lists the databases of a site with their sizes. Fault access/denied. */
export function listDatabases(request: DataRequest): Promise<readonly { name: string; bytes: number }[]> {
  return withDatabases(request, access => access.list(), { empty: [] })
}

/** Deletes a database if `ask` agrees. Faults: input/declined, input/invalid, access/denied. */
export async function deleteDatabase(request: DatabaseRequest): Promise<void> {
  await requireYes(request, `Delete the database ${request.database}? It can be restored for seven days.`)
  await withDatabase(request, database => database.delete(), {})
}

/** Runs statements as one transaction, and returns the rows of the last. Faults: input/invalid, access/denied. */
export async function queryDatabase(request: DatabaseRequest & { readonly sql: string }): Promise<QueryRows> {
  const { results, meta } = await withDatabase(request, database => database.query(request.sql))
  return { ...results, changes: meta.changes }
}

/** Returns a consistent SQL dump of a database. Faults: input/invalid, access/denied. */
export function exportDatabase(request: DatabaseRequest): Promise<string> {
  return withDatabase(request, database => database.export(), {})
}

/**
 * Runs a script as one transaction. With `replaces`, its result takes the place of the database. Faults:
 * input/invalid, bytes/too-large, access/denied.
 */
export function importDatabase(
  request: DatabaseRequest & { readonly sql: string; readonly replaces?: boolean },
): Promise<{ readonly changes: number }> {
  return withDatabase(request, database => database.import(request.sql, request))
}

/** Works like `exportDatabase`, for a database of any size. An incomplete export does not replace the file. */
export function exportDatabaseFile(
  request: DatabaseRequest & { readonly file: string },
): Promise<{ readonly bytes: number }> {
  return withDatabase(request, async one => ({ bytes: await writeSql(request.file, one.exportParts()) }), {})
}

/** Works like `importDatabase`, for a file of any size. */
export function importDatabaseFile(
  request: DatabaseRequest & { readonly file: string; readonly replaces?: boolean },
): Promise<{ readonly changes: number }> {
  return withDatabase(request, database => database.import(readSql(request.file), request))
}

/** Lists the buckets that contain an object, or that the live version binds. Fault access/denied. */
export function listBuckets(request: DataRequest): Promise<readonly string[]> {
  const list = (access: ValueAccess) =>
    readBuckets(access, request.isPreview).then(all => [...new Set(all.buckets.concat(all.bound ?? []))])
  return withAccess(request, list, { empty: [] })
}

async function readBuckets({ name, edges, authorize }: ValueAccess, isPreview = false) {
  const call = { params: { name }, body: { isPreview }, authorization: await authorize(), timeoutMs: 45_000 }
  return askInTurn(edges, edge => callEdge(edge, objectsApi.buckets, call))
}

/** The first object creates its bucket, so a mistyped name would give one that no function reads. */
function withUsedBucket<T>(
  request: Omit<ObjectRequest, 'key'>,
  use: (bucket: SiteBucket) => Promise<T>,
): Promise<T> {
  const { bucket, isPreview, ask } = request
  return withAccess(request, async access => {
    const { buckets = [], bound } = (await readBuckets(access, isPreview).catch(withoutFault)) ?? {}
    if (bound !== undefined && ![...bound, ...buckets].includes(bucket)) {
      const what = `${access.name} has no bucket ${bucket}: its live version uses ${listed(bound)}`
      if (!(await ask?.({ kind: 'consent', details: [`${what}.`], text: `Create the bucket ${bucket}?` })))
        throw new Fault('input/declined', what, {
          hint: 'Check the spelling, or publish the version that binds it first.',
          terminalHint: '--yes creates it now.',
        })
    }
    return use(new SiteBucket(access, bucket, isPreview))
  })
}

/** Lists objects of a bucket, in the order of their keys. Faults: input/invalid, access/denied. */
export async function listObjects(request: Omit<ObjectRequest, 'key'> & KeyRange): Promise<ListedObjects> {
  const range = rangeOf(request, 1000)
  return await withBucket(request, bucket => bucket.list(range), { empty: { objects: [] } })
}

/** Writes an object to a file. An incomplete download does not replace the file. Faults as `getObject`. */
export async function downloadObject(request: ObjectRequest & { readonly file: string }): Promise<void> {
  await withBucket(request, bucket => writeWhole(request.file, bucket.get(request.key)))
}

/** Reads a whole object into memory. Faults: content/*, access/denied. */
export function getObject(request: ObjectRequest): Promise<Uint8Array> {
  return withBucket(request, bucket => buffer(bucket.get(request.key)))
}

/**
 * Stores an object. If the live version binds only other buckets, a new one needs the consent of `ask`. Faults:
 * bytes/too-large, input/declined, access/denied.
 */
export function putObject(
  request: ObjectRequest & { readonly bytes: Uint8Array; readonly contentType?: string | undefined },
): Promise<void> {
  return withUsedBucket(request, bucket =>
    bucket.put(request.key, request.bytes, { httpFields: { contentType: request.contentType } }),
  )
}

/**
 * Stores each file of a folder under `prefix` and its path, with the metadata that `inxt edge extract` has left there.
 * Other objects stay. Faults: config/unreadable, input/invalid, and those of `putObject`.
 */
export async function putFolder(
  request: Omit<ObjectRequest, 'key'> & {
    readonly folder: string
    readonly prefix?: string | undefined
    readonly contentType?: string | undefined
  },
): Promise<{ readonly objects: number; readonly sizeBytes: number }> {
  const { folder, prefix = '', contentType } = request
  const files = await readBucketFolder(folder)
  const stored = { objects: 0, sizeBytes: 0 }
  const putAll = async (bucket: SiteBucket, advance: (count: number) => void): Promise<void> => {
    for (const [atOnce, alike] of Map.groupBy(files, ({ size }) => putsAtOnce(size)))
      await mapConcurrently(alike, atOnce, async ({ path, key, metadata }) => {
        try {
          const bytes = await readWholeFile(path, putBytesMax)
          await bucket.put(prefix + key, bytes, {
            ...metadata,
            httpFields: { contentType, ...metadata.httpFields },
          })
          stored.objects++
          stored.sizeBytes += bytes.length
          advance(1)
        } catch (cause) {
          if (!isFault(cause)) throw cause
          const meaning = `At least ${stored.objects} of ${files.length} objects were stored.`
          throw new Fault(cause.code, `${path}: ${cause.message}`, { meaning, hint: cause.hint, cause })
        }
      })
  }
  await withUsedBucket(request, bucket =>
    createSteps(request.onProgress).bar('store the files', files.length, advance => putAll(bucket, advance)),
  )
  return stored
}

/** Concurrent uploads have at most 4 MiB together, which a slow link sends within the timeout of one. */
const putsAtOnce = (size: number): number => [64, 16, 4].find(count => count * size <= 4 * 2 ** 20) ?? 1

/** Deletes an object, if it exists. Fault access/denied. */
export function deleteObject(request: ObjectRequest): Promise<void> {
  return withBucket(request, bucket => bucket.delete(request.key))
}
