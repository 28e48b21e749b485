// The request log in a worker, which sends lines to the main thread in batches.

import { realClock } from '../../../base/io/clock.ts'
import { topic } from '../../../base/io/threads/link.ts'
import type { EndedRequest, RequestLog } from '../../../edge/request-log.ts'
import type { WorkerHost } from '../../host.ts'
import { describeRequest } from '../describe-request.ts'
import { type FollowedLines, followedLinesMax } from '../followed-requests.ts'
import { type Batch, RequestSampler, windowMs } from '../request-sampler.ts'

export const batchTopic = topic<Batch>('requests.batch')
/** Asks for the waiting batches of a tenure. */
export const flushTopic = topic<string>('requests.flush')
export const followTopic = topic<string[], ReadonlyMap<string, FollowedLines>>('requests.follow')

export function openWorkerLog(
  { link, settings, stack }: Pick<WorkerHost, 'link' | 'settings' | 'stack'>,
  tenureOfHost: RequestLog['keyOf'],
): RequestLog {
  const describe = (ended: EndedRequest) => describeRequest(ended, realClock.now(), Date.now())
  const sampler = new RequestSampler({
    describe,
    random: Math.random,
    send: batch => link.send(batchTopic, batch),
  })
  stack.use(setInterval(() => sampler.endWindow(), windowMs).unref())
  stack.defer(() => sampler.flush())
  link.handle(flushTopic, tenure => sampler.flush([tenure]))
  let followed = new Map<string, FollowedLines>()
  link.handle(followTopic, tenures => {
    const recorded = followed
    followed = new Map(tenures.map(tenure => [tenure, { count: 0, lines: [] }]))
    return recorded
  })
  const isStored = (): boolean => settings['requestLog.retentionMs'] > 0
  return {
    keyOf: host => (isStored() || followed.size > 0 ? tenureOfHost(host) : undefined),
    add(tenure, ended) {
      if (isStored()) sampler.add(tenure, ended)
      const live = followed.size > 0 ? followed.get(tenure) : undefined
      if (live !== undefined && live.count++ < followedLinesMax)
        live.lines.push(JSON.stringify(describe(ended)))
    },
  }
}
