// The stored values, databases and buckets of a site, for a caller that has no open chain.

import { buffer } from 'node:stream/consumers'
import type { SqlValue } from '../base/databases/operations.ts'
import { remoteDatabases } from './databases/remote-databases.ts'
import { SiteDatabase } from './databases/site-database.ts'
import { PrivateEdges } from './io/private-edges.ts'
import { openChainOf } from './publish/publication-session.ts'
import { labelOf, type SignedRequest } from './signed-request.ts'
import { SiteBucket } from './site-bucket.ts'
import { openValueAccess, SiteValues, type ValueAccess } from './site-values.ts'

export interface DataRequest extends SignedRequest {
  readonly site: string
  /** Means the data of previews instead of the live data. */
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

export interface QueryRows {
  readonly columns: readonly string[]
  readonly rows: readonly (readonly SqlValue[])[]
  /** The number of changed rows. */
  readonly changes: number
}

async function withAccess<T>(request: DataRequest, use: (access: ValueAccess) => Promise<T>): Promise<T> {
  const { edges } = request.network
  const label = await labelOf(request.site)
  await using chain = await openChainOf(request, edges)
  await using channel = await PrivateEdges.open(chain)
  return await use(await openValueAccess(chain, channel, edges, label))
}

function withDatabase<T>(request: DatabaseRequest, use: (database: SiteDatabase) => Promise<T>): Promise<T> {
  return withAccess(request, async access =>
    use(new SiteDatabase(await remoteDatabases(access, request.isPreview ?? false), request.database)),
  )
}

function withBucket<T>(request: ObjectRequest, use: (bucket: SiteBucket) => Promise<T>): Promise<T> {
  return withAccess(request, access => use(new SiteBucket(access, request.bucket, request.isPreview)))
}

function withValues<T>(request: ValueRequest, use: (values: SiteValues) => Promise<T>): Promise<T> {
  return withAccess(request, access => use(new SiteValues(access)))
}

/** Reads a value of the key-value store. Throws a Fault if the key has none. */
export function getValue(request: ValueRequest): Promise<Uint8Array> {
  return withValues(request, values => values.get(request.key))
}

/** Stores a value. Faults: bytes/too-large, access/denied. */
export function putValue(request: ValueRequest & { readonly value: Uint8Array }): Promise<void> {
  return withValues(request, values => values.put(request.key, request.value))
}

/** Deletes a value, if it exists. Fault access/denied. */
export function deleteValue(request: ValueRequest): Promise<void> {
  return withValues(request, values => values.delete(request.key))
}

/** Runs statements as one transaction, and returns the rows of the last. Faults: input/invalid, access/denied. */
export async function queryDatabase(request: DatabaseRequest & { readonly sql: string }): Promise<QueryRows> {
  const { results, meta } = await withDatabase(request, database => database.query(request.sql))
  return { ...results, changes: meta.changes }
}

/** Returns the SQL of a database as it was at one moment. Faults: input/invalid, access/denied. */
export function exportDatabase(request: DatabaseRequest): Promise<string> {
  return withDatabase(request, database => database.export())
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

/** Reads a whole object into memory. Faults: content/*, access/denied. */
export function getObject(request: ObjectRequest): Promise<Uint8Array> {
  return withBucket(request, bucket => buffer(bucket.get(request.key)))
}

/** Stores an object. Faults: bytes/too-large, access/denied. */
export function putObject(
  request: ObjectRequest & { readonly bytes: Uint8Array; readonly contentType?: string },
): Promise<void> {
  return withBucket(request, bucket => bucket.put(request.key, request.bytes, request.contentType))
}

/** Deletes an object, if it exists. Fault access/denied. */
export function deleteObject(request: ObjectRequest): Promise<void> {
  return withBucket(request, bucket => bucket.delete(request.key))
}
