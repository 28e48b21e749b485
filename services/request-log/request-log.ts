// The request log: stores the lines of the workers, and shows them to the team of a site (docs/design/http.md).

import type { QueryOf } from '../../base/api/route.ts'
import { createKeyedSemaphore } from '../../base/concurrency/keyed-semaphore.ts'
import { Fault } from '../../base/fault.ts'
import { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import { addressText, networkOf, parseIpv6 } from '../../base/ip-address.ts'
import { requireValid, serve } from '../../edge/serve-route.ts'
import type { Host, Service } from '../host.ts'
import {
  type ExportedPage,
  type LoggedRequest,
  type RequestLogResponse,
  requestLogApi,
  searchLimits,
} from './api.ts'
import { type ExportCursor, parseCursor, readExportPage } from './export-page.ts'
import { FollowedRequests } from './followed-requests.ts'
import { RequestStore } from './io/request-store.ts'
import { batchTopic, flushTopic, followTopic } from './io/worker-log.ts'
import { RequestSearch } from './request-search.ts'

type Query = QueryOf<typeof requestLogApi.requests>
type ExportQuery = QueryOf<typeof requestLogApi.exportRequests>

const expiryIntervalMs = 10 * 60_000

export function openRequestLog(host: Host): Service {
  const { tenures, settings, date, log, countryOfClient: countryOf } = host
  const threads = new ThreadGroup()
  const followed = new FollowedRequests(host, keys => threads.broadcast(followTopic, keys))
  const store = new RequestStore(host)
  host.stack.defer(() => store.close())
  threads.handle(batchTopic, batch => store.add(batch))
  const expire = () =>
    store.expire().catch(error => log.warn({ what: String(error) }, 'deleting the request log failed'))
  host.every(expiryIntervalMs, 'deleting old requests', expire)
  host.onReload(() => void expire())
  void expire()

  const searches = createKeyedSemaphore({ takenMax: 2, waitingMax: 32 })
  const inTurn = async <T>(signal: AbortSignal, read: () => Promise<T>): Promise<T> => {
    const release = await searches.take('', signal)
    if (release === undefined)
      throw new Fault('net/limited', 'too many searches of the request log are waiting')
    return read().finally(release)
  }
  const search = async (tenure: string, query: Query, signal: AbortSignal): Promise<RequestLogResponse> => {
    const { sinceMs = 0, untilMs, limit = searchLimits.linesDefault } = query
    const now = date()
    const sinceAt = now - Math.min(sinceMs, settings['requestLog.retentionMs'])
    const found = new RequestSearch({
      ...query,
      countryOf,
      sinceAt,
      untilAt: untilMs ? now - untilMs : Number.POSITIVE_INFINITY,
      limit,
    })
    const take = (text: string): void => {
      signal.throwIfAborted()
      found.add(text)
    }
    await threads.broadcast(flushTopic, tenure)
    const { isOn } = store
    const completeAt = isOn ? await inTurn(signal, () => store.scan(tenure, sinceAt, take)) : now
    const { top, ...counts } = found.summary()
    const clients = top.clients.map(one => ({ ...one, country: countryOf(one.value) }))
    const beginsAt = completeAt > now - sinceMs ? completeAt : undefined
    const summary = { ...counts, isOn, beginsAt, top: { ...top, clients } }
    return { last: 0, dropped: 0, requests: found.lines(), summary }
  }

  const beginExport = async (tenure: string, query: ExportQuery): Promise<ExportCursor> => {
    const { sinceMs = Infinity, untilMs = 0 } = query
    const now = date()
    const sinceAt = now - Math.min(sinceMs, settings['requestLog.retentionMs'])
    await threads.broadcast(flushTopic, tenure)
    // The time of a line is rounded.
    return { sinceAt, untilAt: now - untilMs + 1, endAt: date() + 1, lastAt: sinceAt, id: 0 }
  }
  const exportPage = async (
    tenure: string,
    query: ExportQuery,
    signal: AbortSignal,
  ): Promise<ExportedPage> => {
    if (!store.isOn) return { isOn: false, requests: [], isSampled: false, hasGap: false }
    const cursor = query.cursor === undefined ? await beginExport(tenure, query) : parseCursor(query.cursor)
    const page = await inTurn(signal, () => readExportPage(store, tenure, { ...query, countryOf }, cursor))
    const hasExpired = (query.sinceMs ?? Infinity) > settings['requestLog.retentionMs']
    return hasExpired ? { beginsAt: cursor.sinceAt, ...page } : page
  }
  const shown = (lines: readonly LoggedRequest[], addresses: Query['addresses']): LoggedRequest[] =>
    lines.map(line => ({
      ...line,
      client: addresses === 'full' ? line.client : shortened(line.client),
      country: countryOf(line.client),
    }))

  return {
    requestLog: { share: group => group.each(link => threads.add(link)) },
    routes: {
      ...serve(requestLogApi.requests, host.publishers, async ({ params, query, caller, signal }) => {
        const tenure = tenures.keyOf(params.name)
        const response = await (query.sinceMs === undefined
          ? followed.read(tenure, query.after)
          : search(tenure, query, signal))
        requireValid(caller)
        return { ...response, requests: shown(response.requests, query.addresses) }
      }),
      ...serve(requestLogApi.exportRequests, host.publishers, async ({ params, query, caller, signal }) => {
        const page = await exportPage(tenures.keyOf(params.name), query, signal)
        requireValid(caller)
        return { ...page, requests: shown(page.requests, query.addresses) }
      }),
    },
  }
}

function shortened(address: string): string {
  const network = networkOf(address, 24)
  const ipv6 = parseIpv6(network.replace(/\/.*/, ''))
  return ipv6 === undefined ? network : `${addressText(ipv6.fill(0, 6))}/48`
}
