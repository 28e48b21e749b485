// Carries the questions of edge-exchange.ts over the channel between edges.

import { fromUtf8, utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { RateLimiter } from '../../../base/limits/rate-limiter.ts'
import { type Infer, parseJson, type Schema } from '../../../base/schema.ts'
import { PeerRequests } from '../../../overlay/io/peer-requests.ts'
import type { Host } from '../../host.ts'
import type { OpenExchange } from '../edge-exchange.ts'

/** The longest answer has the counts of all purges. */
const bytesMax = 4 * 1024 * 1024
const timeoutMs = 10_000
/** The limit applies to each edge that asks. */
const questions = { perS: 100, burst: 1000, clientsMax: 10_000 }

export function exchangeJson({ peers, log, clock }: Host, name: string): OpenExchange {
  const read = <S extends Schema>(schema: S, bytes: Uint8Array): Infer<S> =>
    parseJson(schema, fromUtf8(bytes) ?? '', 'bytes/malformed', `a message about ${name}`)
  const limiter = new RateLimiter(questions)
  return (schemas, answer) => {
    const requests = new PeerRequests(peers.channel, {
      name,
      bytesMax,
      timeoutMs,
      async answer(bytes, from) {
        if (!limiter.take(from, clock.now()))
          throw new Fault('net/limited', `too many messages about ${name}`)
        return utf8(JSON.stringify(await answer(read(schemas.question, bytes), from)))
      },
      onBug: err => log.error({ err }, `a message about ${name} failed because of a bug`),
    })
    return async (peer, question) =>
      read(schemas.answer, await requests.ask(peer, utf8(JSON.stringify(question))))
  }
}
