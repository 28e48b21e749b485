// Sends the reports of load-exchange.ts over the channel between edges, which proves who reports.

import * as v from 'valibot'
import { peerApi } from '../../base/api/peers.ts'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { Log } from '../../base/io/log.ts'
import { nonNegative, parseJson } from '../../base/schema.ts'
import { EarlierEdgeFault, type PeerChannel } from '../../overlay/io/peer-channel.ts'
import { PeerRequests } from '../../overlay/io/peer-requests.ts'
import type { LoadExchange, RequestLoad } from './load-exchange.ts'

const reportSchema = v.object({ traffic: nonNegative, penaltyMs: nonNegative })
const timeoutMs = 1000

/** `exchange` returns undefined while this edge starts. */
export function openLoadRequests(
  channel: PeerChannel,
  exchange: () => Pick<LoadExchange, 'answer'> | undefined,
  log: Pick<Log, 'error'>,
): RequestLoad {
  const requests = new PeerRequests(channel, {
    name: 'load',
    bytesMax: 1024,
    timeoutMs,
    answer(bytes, from) {
      const report = parseJson(reportSchema, fromUtf8(bytes) ?? '', 'bytes/malformed', 'the report of load')
      const load = exchange()?.answer({ ...report, from })
      if (load === undefined) throw new Fault('net/unreachable', 'this edge is starting')
      return utf8(JSON.stringify(load))
    },
    onBug: err => log.error({ err }, 'a report of load failed because of a bug'),
  })
  return async (edge, report) => {
    try {
      const bytes = await requests.ask(edge.peer, utf8(JSON.stringify(report)))
      return parseJson(peerApi.load.response, fromUtf8(bytes) ?? '', 'edge/failed', 'the load of an edge')
    } catch (error) {
      // An earlier edge gets no report, but still tells its load.
      if (error instanceof EarlierEdgeFault) return callEdge(edge, peerApi.load, { timeoutMs })
      throw error
    }
  }
}
