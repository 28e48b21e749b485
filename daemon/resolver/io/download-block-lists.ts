// Lists that others publish on the web. A copy on this machine is read like any other file, and renewed each day.
//
// The resolver does not wait for a download: it may be the one that looks up the host.

import { hash } from 'node:crypto'
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault, isFault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { createHttpClient, type HttpClient } from '../../../base/io/http-client.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { Log } from '../../../base/io/log.ts'

export interface ListDownloads extends Disposable {
  /** The file that contains the list; `place` itself if it is a file. */
  fileOf(place: string): string
}

const renewedEveryMs = 86_400_000
/** Also after a failure, such as a start without a network. */
const checkedEveryMs = 60_000
const firstMs = 500
const bytesMax = 64 * 1024 * 1024
const limits = { bytesMax, connectMs: 10_000, idleMs: 20_000, totalMs: 120_000 }
const redirectsMax = 5

export function isUrl(place: string): boolean {
  return /^https?:\/\//i.test(place)
}

/** Faults: state/unwritten, store/full. */
export async function openListDownloads(
  places: readonly string[],
  folder: string,
  log: Log,
): Promise<ListDownloads> {
  const urls = places.filter(isUrl)
  const fileOf = (place: string): string =>
    isUrl(place) ? join(folder, `${hash('sha256', place).slice(0, 32)}.txt`) : place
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
  let place = url
  for (let left = redirectsMax; left > 0; left--) {
    const response = await client.request(place, limits).catch(cause => {
      throw new Fault('net/unreachable', `${url}: ${cause.message}`, { cause })
    })
    const next = response.status >= 300 && response.status < 400 ? response.headers.location : undefined
    const target = next === undefined ? undefined : URL.parse(next, place)
    if (target?.protocol === 'https:' || (target?.protocol === 'http:' && place.startsWith('http:'))) {
      place = target.href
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
