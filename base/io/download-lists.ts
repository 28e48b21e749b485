// Lists that others publish on the web. A copy on this machine is read like any other file, and renewed regularly.
//
// An update that is a web page, such as the log-in page of a network, does not replace the copy.
// Nothing waits for a download: a resolver may be the one that looks up the host.
//
// A copy is written only when the list has changed. A small file beside it has the validators for conditional
// requests, and the modification time of that file is the time of the last successful check.

import { hash } from 'node:crypto'
import type { Stats } from 'node:fs'
import { rm, stat, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import { createKeyedMutex } from '../concurrency/keyed-mutex.ts'
import { Fault, isFault, withoutFault } from '../fault.ts'
import { withoutKeys } from '../text/endpoint-url.ts'
import { downloadIfChanged, type Validators } from './conditional-download.ts'
import { fileLimits, readJson, renameWhole, temporaryFileFor, writeWhole } from './file.ts'
import type { ResolveHost } from './host-addresses.ts'
import { createHttpClient } from './http-client.ts'
import { startInterval } from './interval.ts'
import type { Log } from './log.ts'

export interface ListDownloads extends Disposable {
  /** The file that contains the list; `source` itself if it is a file. A copy is empty until the first download. */
  fileOf(source: string): string
  /** Returns why the last download failed. */
  problemOf(source: string): string | undefined
  /** Returns when the server last sent or confirmed the copy. */
  checkedAt(source: string): number | undefined
  /** Checks a URL now, and returns whether its copy has changed. After a Fault, the copy is as before. */
  update(url: string): Promise<boolean>
}

/** Returns a reason to refuse the file `update`, and to keep the copy, whose last successful check was `ageMs` ago. */
export type CheckUpdate = (update: string, url: string, ageMs: number) => Promise<string | undefined>

export interface DownloadOptions {
  /** Default: a day. */
  readonly renewedEveryMs?: number
  /** Maximum size of a list after unpacking. Default: 64 MiB. */
  readonly bytesMax?: number
  /** Default: the system's look-up. */
  readonly resolveHost?: ResolveHost | undefined
  readonly objectionTo?: CheckUpdate
  /** Called after a copy was replaced or confirmed. The next download from that server waits for it. */
  readonly onCheck?: (url: string) => Promise<void>
}

/** Also after a failure, such as a start without a network. */
const checkedEveryMs = 60_000
/** Retry delay for a list that was rejected or could not be stored: a minute later it would still be the same. */
const refusedMs = 3_600_000
const firstMs = 500
/** `{month}` in a URL stands for the newest monthly edition, which appears in the first days of its month. */
const publishedAfterMs = 3 * 86_400_000

const fieldValue = v.optional(v.pipe(v.string(), v.regex(/^[ -~]+$/)))
const savedCheck = v.object({
  /** The `copyVersion` to which the validators belong. */
  copy: v.string(),
  validators: v.object({ resource: v.string(), etag: fieldValue, lastModified: fieldValue }),
})

export function isUrl(source: string): boolean {
  return /^https?:\/\//i.test(source)
}

/** Returns the file in `folder` for a URL, and any other source unchanged. */
export function listFileOf(source: string, folder: string): string {
  return isUrl(source) ? join(folder, `${hash('sha256', source).slice(0, 32)}.txt`) : source
}

/** Returns a text that changes with the content of a copy, and stays when an update becomes the copy. */
export function copyVersion({ size, mtimeMs }: Stats): string {
  return `${size} ${mtimeMs}`
}

export async function openListDownloads(
  sources: readonly string[],
  folder: string,
  log: Log,
  options: DownloadOptions = {},
): Promise<ListDownloads> {
  const { renewedEveryMs = 86_400_000, bytesMax = 64 * 1024 * 1024, objectionTo, onCheck } = options
  const urls = [...new Set(sources.filter(isUrl))]
  const fileOf = (source: string): string => listFileOf(source, folder)
  const client = createHttpClient({ connectionsMax: 2, resolveHost: options.resolveHost })
  const mutex = createKeyedMutex()
  /** The lists of one server take turns, so a server that hangs delays only its own. */
  const inTurn = <T>(url: string, task: () => Promise<T>): Promise<T> =>
    mutex(URL.parse(url)?.host ?? '', task)
  const checks = new Map<string, number | undefined>()
  const failed = new Map<string, { readonly what: string; readonly retryAt: number }>()
  let isClosed = false

  const fail = (url: string, cause: unknown): Fault => {
    if (!isFault(cause)) throw cause
    if (isClosed) return new Fault('net/unreachable', `${url}: the download was cancelled`)
    const what = `${url}: ${cause.message}`
    if (!failed.has(url))
      log.warn({ what: withoutKeys(what) }, 'downloading a list failed; it will be retried')
    const pauseMs = cause.code === 'net/unreachable' ? 0 : Math.min(refusedMs, renewedEveryMs)
    failed.set(url, { what, retryAt: Date.now() + pauseMs })
    return new Fault(cause.code, what, { cause })
  }
  const download = async (url: string): Promise<boolean> => {
    if (isClosed) throw new Fault('net/unreachable', 'the downloads are closed')
    const copy = fileOf(url)
    const update = temporaryFileFor(copy)
    const known = await readValidators(copy)
    try {
      const month = new Date(Date.now() - publishedAfterMs).toISOString().slice(0, 7)
      const wanted = { url: url.replaceAll('{month}', month), copy, update, validators: known, bytesMax }
      const { isChanged, validators } = await downloadIfChanged(client, wanted)
      if (isChanged) {
        const objection = await objectionTo?.(update, url, Date.now() - (checks.get(url) ?? 0))
        if (objection !== undefined) throw new Fault('config/invalid', objection)
        await renameWhole(update, copy)
      }
      await saveCheck(copy, validators, !isChanged && JSON.stringify(validators) === JSON.stringify(known))
      return isChanged
    } finally {
      await rm(update, { force: true }).catch(() => {})
    }
  }
  const update = async (url: string): Promise<boolean> => {
    const isChanged = await download(url).catch(cause => Promise.reject(fail(url, cause)))
    await onCheck?.(url)
    checks.set(url, Date.now())
    failed.delete(url)
    return isChanged
  }
  const isDue = async (url: string): Promise<boolean> => {
    if ((failed.get(url)?.retryAt ?? 0) > Date.now()) return false
    // The clock of a machine without a battery may have been wrong at the last check.
    const isOld = Math.abs(Date.now() - (checks.get(url) ?? 0)) >= renewedEveryMs
    return isOld || failed.has(url) || !(await stateOf(fileOf(url)))?.size
  }
  const renew = async (): Promise<void> => {
    await Promise.all(
      urls.map(url => inTurn(url, async () => (await isDue(url)) && update(url)).catch(withoutFault)),
    )
  }

  for (const url of urls) {
    const copy = await stateOf(fileOf(url))
    if (copy === undefined) await writeWhole(fileOf(url), '').catch(cause => fail(url, cause))
    const check = copy?.size ? await stateOf(checkFileOf(fileOf(url))) : undefined
    if (check !== undefined) checks.set(url, check.mtimeMs)
  }
  let rounds = 0
  const pauseMs = (): number => (rounds++ === 0 ? firstMs : checkedEveryMs)
  const logBug = (err: unknown): void => log.error({ err }, 'downloading lists failed because of a bug')
  const stop = urls.length === 0 ? undefined : startInterval(pauseMs, renew, logBug)
  return {
    fileOf,
    problemOf: source => failed.get(source)?.what,
    checkedAt: source => checks.get(source),
    update: url => inTurn(url, () => update(url)),
    [Symbol.dispose]() {
      isClosed = true
      stop?.()
      client.close()
    },
  }
}

const stateOf = (file: string): Promise<Stats | undefined> => stat(file).catch(() => undefined)
const checkFileOf = (copy: string): string => copy.replace(/\.txt$/, '.check.json')

/** Returns undefined if somebody has changed the copy, so that the next download repairs it. */
async function readValidators(copy: string): Promise<Validators | undefined> {
  const saved = await readJson(checkFileOf(copy), fileLimits.text).catch(withoutFault)
  const state = await stateOf(copy)
  return v.is(savedCheck, saved) && state && saved.copy === copyVersion(state) ? saved.validators : undefined
}

/** Ignores a failure, which only costs one more download. */
async function saveCheck(copy: string, validators: Validators, isSaved: boolean): Promise<void> {
  const file = checkFileOf(copy)
  if (isSaved) return utimes(file, new Date(), new Date()).catch(() => {})
  const state = await stateOf(copy)
  if (state)
    await writeWhole(file, JSON.stringify({ copy: copyVersion(state), validators })).catch(withoutFault)
}
