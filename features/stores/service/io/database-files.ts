// Turns the records of a store into ordinary SQLite files.

import { constants, type FileHandle, open, rm } from 'node:fs/promises'
import { Fault, isFault } from '../../../../base/fault.ts'
import type { StoreLog } from '../../../../services/key-value/store-log.ts'
import { pageBytes } from '../../api/database-limits.ts'
import { Catalog } from '../sql/catalog.ts'
import { LogView } from '../sql/log-view.ts'
import type { PageRecord, RecordBatches } from '../sql/page-records.ts'

/** SQLite's sandbox can write to the folder, and so could put a link or a pipe in place of a file. */
const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW | constants.O_NONBLOCK
const pendingPagesMax = 128

/**
 * Writes one database of a complete log to `file`, and returns the names of all its databases. There is no file if
 * `name` is not among them. Faults: bytes/malformed, store/full.
 */
export async function extractDatabase(log: StoreLog, name: string, file: string): Promise<string[]> {
  const catalog = new Catalog(log)
  await rm(file, { force: true })
  await applyRecords(new LogView(log).all(), database => (database === name ? file : undefined), catalog)
  return [...catalog.heads.keys()].sort()
}

/** Skips databases without a path. Faults: those of `batches`, and store/full. */
export async function applyRecords(
  batches: RecordBatches,
  pathOf: (database: string) => string | undefined,
  catalog?: Catalog,
): Promise<void> {
  const pending = new Map<string, Update>()
  let count = 0
  const flush = async (): Promise<void> => {
    for (const [database, update] of pending) {
      const path = pathOf(database)
      if (path !== undefined) await updateFile(path, update)
    }
    pending.clear()
    count = 0
  }
  for await (const records of batches) {
    for (const record of records) {
      catalog?.apply(record)
      count += collect(pending, record)
    }
    if (count >= pendingPagesMax) await flush()
  }
  await flush()
}

interface Update {
  readonly pages: Map<number, Uint8Array>
  /** Size by the last head, unless later pages lie beyond it. */
  pageCount?: number
}

/** Returns the number of added pages. Small transactions write the same few pages again and again. */
function collect(pending: Map<string, Update>, record: PageRecord): number {
  if (record.kind !== 'page' && record.kind !== 'head') return 0
  const update: Update = pending.get(record.database) ?? { pages: new Map() }
  const { size } = update.pages
  if (record.kind === 'head') update.pageCount = record.head.pageCount
  else if (record.bytes === undefined) return 0
  else {
    update.pages.set(record.number, record.bytes)
    if (update.pageCount !== undefined) update.pageCount = Math.max(update.pageCount, record.number)
  }
  pending.set(record.database, update)
  return update.pages.size - size
}

/** The store lacks free pages that SQLite has never written. Their content does not matter. */
async function updateFile(path: string, { pages, pageCount }: Update): Promise<void> {
  try {
    if (pageCount === 0) return await rm(path, { force: true })
    await using file = await open(path, flags, 0o600)
    await writePages(file, pages)
    if (pageCount !== undefined) await file.truncate(pageCount * pageBytes)
  } catch (cause) {
    throw isFault(cause) ? cause : copyFailed(cause)
  }
}

async function writePages(file: FileHandle, pages: Update['pages']): Promise<void> {
  const firsts = [...pages.keys()].filter(number => !pages.has(number - 1))
  const writeRun = async (first: number): Promise<void> => {
    const run: Uint8Array[] = []
    while (pages.has(first + run.length)) run.push(pages.get(first + run.length)!)
    const { bytesWritten } = await file.writev(run, (first - 1) * pageBytes)
    if (bytesWritten < run.length * pageBytes) throw copyFailed({ code: 'ENOSPC' })
  }
  await Promise.all(firsts.map(writeRun))
}

/** The message reaches functions, so it names no path. */
export const copyFailed = (cause: unknown): Fault =>
  new Fault('store/full', `the file of a database cannot be written: ${Object(cause).code}`, { cause })
