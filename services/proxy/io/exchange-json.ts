// Carries the questions of edge-exchange.ts over the channel between edges.

import { Fault } from '../../../base/fault.ts'
import { RateLimiter } from '../../../base/limits/rate-limiter.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import type { Host } from '../../host.ts'
import type { OpenExchange } from '../edge-exchange.ts'

/** Room for the largest response, which has the counts of all purges. */
const bytesMax = 4 * 1024 * 1024
const timeoutMs = 10_000
/** Rate limit per requesting edge. */
const questions = { perS: 100, burst: 1000, clientsMax: 10_000 }

export function exchangeJson({ peers, log, clock }: Host, name: string): OpenExchange {
  const limiter = new RateLimiter(questions)
  return (schemas, answer) =>
    openJsonRequests(peers.channel, log, {
      name,
      subject: `a message about ${name}`,
      request: schemas.question,
      response: schemas.answer,
      bytesMax,
      timeoutMs,
      admit(from) {
        if (!limiter.take(from, clock.now()))
          throw new Fault('net/limited', `too many messages about ${name}`)
      },
      answer,
    })
}
