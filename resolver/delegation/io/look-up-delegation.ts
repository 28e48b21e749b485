// Runs delegation look-ups over real sockets.

import { isIP } from 'node:net'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import type { Message } from '../../wire/message.ts'
import { foldCase, type Name, parseName } from '../../wire/name.ts'
import { createDelegationCache } from '../delegation-cache.ts'
import {
  type LookupResult,
  lookUpDelegation,
  lookUpRecords,
  type QuerySteps,
  type RecordsResult,
  rootOf,
} from '../iterative-lookup.ts'
import { type Exchange, runLookup } from '../run-lookup.ts'
import { ServerTimes } from '../server-response-times.ts'
import { allowedServers } from './allowed-servers.ts'
import { ServerClient } from './query-server.ts'

export interface DelegationLookupOptions {
  /** IP addresses of the root servers. */
  readonly roots: readonly string[]
  /** Port of all servers; the default is 53. */
  readonly port?: number
  /** Timeout per question. */
  readonly timeoutMs: number
  /** Time after which a domain's parent counts as unreachable. */
  readonly totalMs: number
  /** Queries request signatures and proofs. */
  readonly dnssecOk?: boolean
}

export interface DelegationLookup {
  /** `domain` is text, and not the root. The promise rejects only for an invalid name (Fault `name/invalid`). */
  find(domain: string): Promise<LookupResult>
  /** Finds what the zone of `name` answers. Aliases are not followed, and nothing is validated. */
  findRecords(name: Name, type: number): Promise<RecordsResult>
  /** Asks the server with this IP address. Resolves with undefined if it does not answer. */
  ask(server: string, name: Name, type: number): Promise<Message | undefined>
  queryCount(): number
  /** Ends running look-ups at once, without a result. */
  close(): void
}

/** Cached cuts of top-level domains and of zones above claimed domains, 1 kB each. */
const cutsMax = 5000

/** Throws Fault `config/invalid` if a root server's address is invalid. */
export function createDelegationLookup({
  roots,
  port = 53,
  timeoutMs,
  totalMs,
  dnssecOk = false,
}: DelegationLookupOptions): DelegationLookup {
  const wrong = roots.find(root => isIP(root) === 0)
  if (wrong !== undefined) throw new Fault('config/invalid', `domains.roots: ${wrong} is not an IP address`)
  const cuts = createDelegationCache(rootOf(roots), cutsMax, realClock.now)
  const times = new ServerTimes()
  const isAllowed = allowedServers(roots)
  const addressOf = (server: string): string | undefined => (isAllowed(server) ? server : undefined)
  const client = new ServerClient({ port, times, lateMs: timeoutMs, addressOf, dnssecOk })
  let questionCount = 0
  const exchange: Exchange = (question, limitMs, onOverdue) => {
    if (limitMs > 0) questionCount++
    return client.exchange(question, limitMs, onOverdue)
  }
  const options = { cache: cuts, random: realRandom, times }
  const run = <T>(steps: QuerySteps<T>): Promise<T> => {
    const endsAt = realClock.now() + totalMs
    return runLookup(steps, exchange, () => endsAt - realClock.now())
  }
  return {
    find: async domain => run(lookUpDelegation(parseName(domain), options)),
    findRecords: (name, type) => run(lookUpRecords(name, type, options)),
    ask: (server, name, type) => client.ask({ server, name: foldCase(name), type }, totalMs),
    queryCount: () => questionCount,
    close: () => client.close(),
  }
}
