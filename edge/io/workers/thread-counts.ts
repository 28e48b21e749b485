// What a thread of the HTTP server has counted, which the main thread adds to its own counts a few times a second.

import type { Clock } from '../../../base/io/clock.ts'
import { createMeter, type Meter } from '../../../base/meter.ts'
import { countResponse } from '../../pipeline/count-requests.ts'
import { fieldValue, type IngressResponse } from '../../semantics/message.ts'
import type { OnResponse } from '../client-limits.ts'
import type { FromThread, Post, ResponseCount } from './messages.ts'

const intervalMs = 100
/** Hosts, clients, paths and kinds of responses; clients choose the Host field. */
const groupsMax = 1000

export interface Report {
  readonly meter: Meter
  /** Counts a response that the main thread has not seen. */
  answered(response: IngressResponse): void
  /** The server calls this as its `onResponse`. */
  response: OnResponse
  send(): void
}

export function createReport(clock: Clock, post: Post<FromThread>): Report {
  let counted = createMeter()
  let responses = new Map<string, ResponseCount>()
  let isScheduled = false
  const schedule = (): void => {
    if (!isScheduled) clock.after(intervalMs, send)
    isScheduled = true
  }
  const send = (): void => {
    isScheduled = false
    const counts = counted.read()
    if (Object.keys(counts).length + responses.size === 0) return
    post({ kind: 'counts', counts, responses: [...responses.values()] })
    counted = createMeter()
    responses = new Map()
  }
  const meter: Meter = {
    count(name, by) {
      counted.count(name, by)
      schedule()
    },
    counter: name => counted.counter(name),
    beforeRead: update => counted.beforeRead(update),
    read: () => counted.read(),
  }
  return {
    meter,
    answered: response => countResponse(meter, response),
    response(host, { status, fields, source }, bytes, client, path) {
      const cacheStatus = fieldValue(fields, 'cache-status')
      const from = source?.()?.from
      const key = `${status} ${from} ${client} ${host} ${path} ${cacheStatus ?? ''}`
      let count = responses.get(key)
      if (count === undefined) {
        if (responses.size >= groupsMax) send()
        const kept = cacheStatus === undefined ? [] : ([['Cache-Status', cacheStatus]] as const)
        count = { host, client, path, status, fields: kept, from, count: 0, bytes: 0 }
        responses.set(key, count)
      }
      count.count++
      count.bytes += bytes
      schedule()
    },
    send,
  }
}
