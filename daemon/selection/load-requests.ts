// Sends the reports of load-exchange.ts over the channel between edges, which proves who reports.

import * as v from 'valibot'
import { peerApi } from '../../base/api/peers.ts'
import { Fault } from '../../base/fault.ts'
import type { Log } from '../../base/io/log.ts'
import { nonNegative } from '../../base/schema.ts'
import { openJsonRequests } from '../../overlay/io/json-requests.ts'
import type { PeerChannel } from '../../overlay/io/peer-channel.ts'
import type { LoadExchange, RequestLoad } from './load-exchange.ts'

const reportSchema = v.object({ traffic: nonNegative, penaltyMs: nonNegative })
const timeoutMs = 1000

/** `exchange` returns undefined while this edge starts. */
export function openLoadRequests(
  channel: PeerChannel,
  exchange: () => Pick<LoadExchange, 'answer'> | undefined,
  log: Pick<Log, 'error'>,
): RequestLoad {
  const ask = openJsonRequests(channel, log, {
    name: 'load',
    request: reportSchema,
    response: peerApi.load.response,
    bytesMax: 1024,
    timeoutMs,
    answer(report, from) {
      const load = exchange()?.answer({ ...report, from })
      if (load === undefined) throw new Fault('net/unreachable', 'this edge is starting')
      return load
    },
  })
  return (edge, report) => ask(edge.peer, report)
}
