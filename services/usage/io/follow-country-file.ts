// Follows the database that `clients.countries` names: a file that the operator replaces, or the copy of a download.

import { mkdir, mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { isFault } from '../../../base/fault.ts'
import { isUrl, type ListDownloads, openListDownloads } from '../../../base/io/download-lists.ts'
import { watchFiles } from '../../../base/io/file-watcher.ts'
import type { Log } from '../../../base/io/log.ts'
import { readAtStart } from '../../../base/io/setting-file.ts'
import {
  type CountryFile,
  objectionToUpdate,
  readCountryFile,
  unpackedBytesMax,
} from '../../io/country-file.ts'

export interface CountryContext {
  readonly settings: { readonly 'clients.countries': string }
  readonly log: Log
  readonly stack: AsyncDisposableStack
  readonly onReload?: (apply: () => void) => void
  readonly isProven?: boolean
}

/** DB-IP publishes once a month, and others every week. */
const renewMs = 7 * 86_400_000

/**
 * Calls `use` with each good version, and with undefined when the setting is emptied. Without a data folder, downloads
 * last until the process ends. Returns why the last download failed. Faults: config/unreadable, config/invalid.
 */
export async function followCountryFile(
  { settings, log, stack, onReload, isProven }: CountryContext,
  dataFolder: string | undefined,
  use: (file: CountryFile | undefined) => Promise<void>,
): Promise<() => string | undefined> {
  const inTurn = createKeyedMutex()
  let copies = dataFolder && join(dataFolder, 'countries')
  let source = ''
  let downloads: ListDownloads | undefined
  let following = new DisposableStack()
  let isClosed = false
  stack.defer(async () => {
    isClosed = true
    await inTurn('', async () => following.dispose())
    if (dataFolder === undefined && copies !== undefined) await rm(copies, { recursive: true, force: true })
  })

  const load = async (): Promise<void> => {
    if (downloads === undefined) return use(source === '' ? undefined : await readCountryFile(source))
    const copy = downloads.fileOf(source)
    // The copy is empty until the first download.
    if ((await stat(copy).catch(() => undefined))?.size === 0) return
    const file = await readCountryFile(copy).catch(async error => {
      if (!isFault(error)) throw error
      log.warn({ what: error.message }, 'the copy of the country database is damaged; it is downloaded again')
      await rm(copy, { force: true })
      await follow()
    })
    if (file !== undefined) await use(file)
  }
  const logFailure = (err: unknown): void => {
    if (isFault(err)) log.warn({ what: err.message }, 'the previous country database stays in use')
    else log.error({ err }, 'loading the country database failed because of a bug')
  }
  const later = (work: () => Promise<void>): void =>
    void inTurn('', async () => (isClosed ? undefined : work())).catch(logFailure)
  const follow = async (): Promise<void> => {
    following.dispose()
    following = new DisposableStack()
    downloads = undefined
    source = settings['clients.countries']
    if (isUrl(source)) {
      copies ??= await mkdtemp(join(tmpdir(), 'inxt-countries-'))
      await mkdir(copies, { recursive: true })
      // A server may declare a .gz file as compressed for transport, and it then arrives unpacked.
      const options = { renewedEveryMs: renewMs, bytesMax: unpackedBytesMax, objectionTo: objectionToUpdate }
      downloads = following.use(await openListDownloads([source], copies, log, options))
    }
    if (source !== '')
      following.use(await watchFiles([downloads?.fileOf(source) ?? source], () => later(load), log))
    await load()
  }
  await readAtStart(follow(), isProven)
  onReload?.(() => later(async () => (source === settings['clients.countries'] ? undefined : follow())))
  // The rest of the URL may contain a key.
  return () => downloads?.problemOf(source)?.replaceAll(source, URL.parse(source)?.host ?? 'the URL')
}
