// Carries the counts of queries from the DNS thread to the main thread, a few zones at a time.

import { type Link, topic } from '../../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import type { ZoneQueryCounter, ZoneReport } from '../../../resolver/authoritative/zone-query-counter.ts'

const takeCounts = topic<number>('dns.queries.take')
const counted = topic<{ id: number; reports: readonly ZoneReport[] }>('dns.queries.counted')

/** A message takes no further zone once it has this many entries, so that queries wait less than a millisecond. */
const entriesPerMessage = 500

/** Runs on the DNS thread. */
export function reportQueries(link: Link, counter: ZoneQueryCounter): void {
  link.handle(takeCounts, async id => {
    let reports: ZoneReport[] = []
    let entries = 0
    for (const report of counter.take()) {
      reports.push(report)
      entries += 1 + report.answers.length + report.names.length + report.missingNames.length
      if (entries < entriesPerMessage) continue
      await link.call(counted, { id, reports })
      reports = []
      entries = 0
    }
    if (reports.length > 0) await link.call(counted, { id, reports })
  })
}

/** The result passes `store` what the thread has counted before it receives any later message. */
export function receiveQueries(group: ThreadGroup): (store: (report: ZoneReport) => void) => Promise<void> {
  const stores = new Map<number, (report: ZoneReport) => void>()
  let lastId = 0
  group.handle(counted, ({ id, reports }) => {
    for (const report of reports) stores.get(id)?.(report)
  })
  return async store => {
    const id = ++lastId
    stores.set(id, store)
    await group.broadcast(takeCounts, id).finally(() => stores.delete(id))
    await group.settled()
  }
}
