// Passes registrations of services on to other edges (../gossip-queue.ts). An edge that misses one finds it in the
// P-Grid.

import { isFault } from '../../../../base/fault.ts'
import { callEdge } from '../../../../base/io/edge-client.ts'
import { realRandom } from '../../../../base/io/secure-random.ts'
import { sample } from '../../../../base/random.ts'
import type { SignedRecord } from '../../../../overlay/records/record.ts'
import type { BaseHost, Peer } from '../../../../services/host.ts'
import { discoveryApi, recordsPerRequestMax } from '../../api.ts'
import { GossipQueue, spreading } from '../gossip-queue.ts'
import { recordText } from '../record-text.ts'

const timeoutMs = 2000

export interface Exchange {
  /** Never waits, never throws. */
  send(record: SignedRecord): void
}

export function createExchange({ meter, stack, peers, clock }: BaseHost): Exchange {
  const queue = new GossipQueue<string>()
  let sentAt = Number.NEGATIVE_INFINITY
  let cancel: (() => void) | undefined
  const post = async (edge: Peer, records: readonly string[]): Promise<void> => {
    for (let i = 0; i < records.length; i += recordsPerRequestMax) {
      const body = {
        records: records.slice(i, i + recordsPerRequestMax),
        isForwarded: true,
      }
      await callEdge(edge, discoveryApi.register, { body, timeoutMs })
    }
  }
  const flush = (): void => {
    sentAt = clock.now()
    const records = queue.take()
    const others = peers.members().filter(({ peer }) => peer !== peers.self)
    for (const edge of sample(realRandom, others, spreading.receivers)) {
      post(edge, records).catch(error => {
        if (!isFault(error)) throw error
        meter.count('services.unsent')
      })
    }
    cancel = undefined
    schedule()
  }
  const schedule = (): void => {
    if (queue.isEmpty) return
    cancel ??= clock.after(sentAt + spreading.intervalMs - clock.now(), flush)
  }
  stack.defer(async () => cancel?.())
  return {
    send(record) {
      queue.add(recordText(record))
      schedule()
    },
  }
}
