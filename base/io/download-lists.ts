// Lists that others publish on the web. A copy on this machine is read like any other file, and renewed regularly.
//
// Nothing waits for a download: a resolver may be the one that looks up the host.

import { hash } from 'node:crypto'
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault, isFault } from '../fault.ts'
import { writeWhole } from './file.ts'
import { createHttpClient, type HttpClient } from './http-client.ts'
import { startInterval } from './interval.ts'
import type { Log } from './log.ts'

export interface ListDownloads extends Disposable {
  /** The file that contains the list; `source` itself if it is a file. */
  fileOf(source: string): string
}

/** Also after a failure, such as a start without a network. */
const checkedEveryMs = 60_000
const firstMs = 500
const bytesMax = 64 * 1024 * 1024
const limits = { bytesMax, connectMs: 10_000, idleMs: 20_000, totalMs: 120_000 }
const redirectsMax = 5

export function isUrl(source: string): boolean {
  return /^https?:\/\//i.test(source)
}

/** Faults: state/unwritten, store/full. */
export async function openListDownloads(
  sources: readonly string[],
  folder: string,
  log: Log,
  renewedEveryMs = 86_400_000,
): Promise<ListDownloads> {
  const urls = sources.filter(isUrl)
  const fileOf = (source: string): string =>
    isUrl(source) ? join(folder, `${hash('sha256', source).slice(0, 32)}.txt`) : source
  for (const url of urls) if ((await stateOf(fileOf(url))) === undefined) await writeWhole(fileOf(url), '')
  const client = createHttpClient({ connectionsMax: 2 })
  const failed = new Set<string>()
  const renew = async (): Promise<void> => {
    for (const url of urls) {
      const state = await stateOf(fileOf(url))
      if (state !== undefined && state.size > 0 && Date.now() - state.mtimeMs < renewedEveryMs) continue
      try {
        await writeWhole(fileOf(url), await download(client, url))
        failed.delete(url)
      } catch (error) {
        if (!isFault(error)) throw error
        if (!failed.has(url))
          log.warn({ what: error.message }, 'a list was not downloaded; it is tried again')
        failed.add(url)
      }
    }
  }
  let isFirst = true
  const pauseMs = (): number => {
    const ms = isFirst ? firstMs : checkedEveryMs
    isFirst = false
    return ms
  }
  const logBug = (err: unknown): void => log.error({ err }, 'downloading lists failed because of a bug')
  const stop = urls.length === 0 ? undefined : startInterval(pauseMs, renew, logBug)
  return {
    fileOf,
    [Symbol.dispose]() {
      stop?.()
      client.close()
    },
  }
}

function stateOf(file: string) {
  return stat(file).catch(() => undefined)
}

/** Fault net/unreachable. */
async function download(client: HttpClient, url: string): Promise<Uint8Array> {
  let current = url
  for (let left = redirectsMax; left > 0; left--) {
    const response = await client.request(current, limits).catch(cause => {
      throw new Fault('net/unreachable', `${url}: ${cause.message}`, { cause })
    })
    const next = response.status >= 300 && response.status < 400 ? response.headers.location : undefined
    const target = next === undefined ? undefined : URL.parse(next, current)
    if (target?.protocol === 'https:' || (target?.protocol === 'http:' && current.startsWith('http:'))) {
      current = target.href
      continue
    }
    if (response.status !== 200)
      throw new Fault('net/unreachable', `${url}: the server answers ${response.status}`)
    if (response.body === undefined)
      throw new Fault('net/unreachable', `${url}: it has more than ${bytesMax} bytes`)
    return response.body
  }
  throw new Fault('net/unreachable', `${url}: more than ${redirectsMax} redirects`)
}
