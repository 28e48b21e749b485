// The package's functions for the data of sites.

import { lazy } from '../../client/lazy-function.ts'

// ## Values, databases and buckets

const data = () => import('./client/site-data.ts')
export const listValues = lazy(data, 'listValues')
export const getValue = lazy(data, 'getValue')
export const putValue = lazy(data, 'putValue')
export const deleteValue = lazy(data, 'deleteValue')
export const recoverStore = lazy(() => import('./client/recover-store.ts'), 'recoverStore')
export const setEviction = lazy(() => import('./client/set-eviction.ts'), 'setEviction')
export const listDatabases = lazy(data, 'listDatabases')
export const queryDatabase = lazy(data, 'queryDatabase')
export const exportDatabase = lazy(data, 'exportDatabase')
export const importDatabase = lazy(data, 'importDatabase')
export const exportDatabaseFile = lazy(data, 'exportDatabaseFile')
export const importDatabaseFile = lazy(data, 'importDatabaseFile')
export const migrateDatabase = lazy(() => import('./client/sql/migrate-database.ts'), 'migrateDatabase')
export const deleteDatabase = lazy(data, 'deleteDatabase')
const restoring = () => import('./client/sql/restore-database.ts')
export const listRestorePoints = lazy(restoring, 'listRestorePoints')
export const restoreDatabase = lazy(restoring, 'restoreDatabase')
export const listObjects = lazy(data, 'listObjects')
export const downloadObject = lazy(data, 'downloadObject')
export const getObject = lazy(data, 'getObject')
export const putObject = lazy(data, 'putObject')
export const putFolder = lazy(data, 'putFolder')
export const deleteObject = lazy(data, 'deleteObject')
export type { RestoredDatabase, RestorePoint } from '../../services/key-value/api/database-operations.ts'
export type { ListedObjects } from './client/site-bucket.ts'
export type {
  DatabaseRequest,
  DataRequest,
  KeyRange,
  ObjectRequest,
  QueryRows,
  ValueRequest,
} from './client/site-data.ts'
export type { ListedValues } from './client/site-values.ts'
export type { MigratedDatabase, MigrationRequest } from './client/sql/migrate-database.ts'
export type { RestorePointsRequest, RestoreRequest } from './client/sql/restore-database.ts'
