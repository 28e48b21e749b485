// Sends the messages of load-exchange.ts and report-exchange.ts over the channel between edges, which proves their
// sender.

import * as v from 'valibot'
import { peerApi } from '../../base/api/peers.ts'
import type { Log } from '../../base/io/log.ts'
import { nonNegative } from '../../base/schema.ts'
import { openJsonRequests } from '../../overlay/io/json-requests.ts'
import type { PeerChannel } from '../../overlay/io/peer-channel.ts'
import { reportSchema } from './edge-report.ts'
import type { LoadExchange, RequestLoad } from './load-exchange.ts'
import type { OpenReportRequests } from './report-exchange.ts'

const loadReportSchema = v.object({ traffic: nonNegative, penaltyMs: nonNegative })
const timeoutMs = 1000

export function openLoadRequests(
  channel: PeerChannel,
  answer: LoadExchange['answer'],
  log: Pick<Log, 'error'>,
): RequestLoad {
  const ask = openJsonRequests(channel, log, {
    name: 'load',
    request: loadReportSchema,
    response: peerApi.load.response,
    bytesMax: 1024,
    timeoutMs,
    answer: (report, from) => answer({ ...report, from }),
  })
  return (edge, report) => ask(edge.peer, report)
}

export function reportRequests(channel: PeerChannel, log: Pick<Log, 'error'>): OpenReportRequests {
  return answer =>
    openJsonRequests(channel, log, {
      name: 'round-trips',
      request: reportSchema,
      response: reportSchema,
      bytesMax: 128 * 1024,
      timeoutMs: 5000,
      answer,
    })
}
