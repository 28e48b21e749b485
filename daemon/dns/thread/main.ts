// The DNS thread of an edge. It owns the sockets of all transports, and answers from its replica.

import { parentPort, workerData } from 'node:worker_threads'
import { realClock } from '../../../base/io/clock.ts'
import { closeInheritedSockets, inheritSockets } from '../../../base/io/inherited-sockets.ts'
import { Link } from '../../../base/io/threads/link.ts'
import { openThreadLog } from '../../../base/io/threads/thread-log.ts'
import { openThreadMeter } from '../../../base/io/threads/thread-meter.ts'
import { withAccessLists } from '../../../resolver/authoritative/access-lists.ts'
import { withQueryLog } from '../../../resolver/io/query-log.ts'
import { createEdgeResponder } from '../edge-responder.ts'
import { zoneCounterFrom } from '../responder-options.ts'
import { openTransports } from '../transports.ts'
import { LateAnswers } from './late-answers.ts'
import { type ThreadData, toMain, toThread } from './messages.ts'
import { withMainThread } from './passed-queries.ts'
import { reportQueries } from './query-reports.ts'
import { Replica } from './replica.ts'

const data = workerData as ThreadData
const { settings } = data
const link = new Link(parentPort!)
const log = openThreadLog(link)
const { meter, report } = openThreadMeter(link)
const stack = new AsyncDisposableStack()
const reloaded: (() => void)[] = []
const context = { settings, log, meter, stack, onReload: (apply: () => void) => void reloaded.push(apply) }
const replica = new Replica(link, data, meter)
const zoneCounter = zoneCounterFrom(settings)
if (zoneCounter !== undefined) reportQueries(link, zoneCounter)

link.handle(toThread.settings, given => {
  Object.assign(settings, given)
  for (const apply of reloaded) apply()
})

link.handle(toThread.listen, async sockets => {
  inheritSockets(sockets)
  try {
    const late = new LateAnswers(replica.snapshot, realClock)
    const sources = { ...replica.sources, zoneCounter, onSite: late.onSite }
    const own = await createEdgeResponder(context, sources, data.protection)
    const guarded = withAccessLists(own.respond, () => replica.snapshot.services.closed)
    const respond = late.wrap(withQueryLog(guarded, () => settings['dns.logPer1000'], log))
    const handlers = withMainThread(link, { respond, catchUp: () => replica.catchUp(), meter })
    // The main thread has already ended a start that must fail for its certificate.
    await openTransports({ ...context, isProven: true }, handlers, (address, rttMs) =>
      link.send(toMain.handshake, [address, rttMs]),
    )
  } finally {
    closeInheritedSockets()
  }
})

link.handle(toThread.close, async () => {
  await stack.disposeAsync()
  report()
})
