// Opens forwarders: UDP with TCP for long answers, TCP, TLS (RFC 7858) and HTTPS (RFC 8484), and notes their state.

import { realClock } from '../../../base/io/clock.ts'
import { createTimeoutQueue } from '../../../base/limits/timeout-queue.ts'
import { ServerClient } from '../../../resolver/delegation/io/query-server.ts'
import { ServerTimes } from '../../../resolver/delegation/server-response-times.ts'
import { rcodes, types } from '../../../resolver/wire/codes.ts'
import { rcodeOf } from '../../../resolver/wire/message.ts'
import { rootName } from '../../../resolver/wire/name.ts'
import { type ForwarderServer, isAddress, parseForwarder, urlHost } from '../parse-forwarders.ts'
import {
  type Forwarder,
  failureIn,
  nameSilence,
  overdueMs,
  queryOptions,
  silence,
  timeoutMs,
} from '../query-forwarders.ts'
import { createDialer } from './dial-forwarder.ts'
import { fileForwarder, type LookUpHost, namedForwarder } from './following-forwarders.ts'
import { ForwarderConnection, type Transport } from './forwarder-connection.ts'
import { streamConnection } from './stream-connection.ts'

/** What is known about a forwarder. It outlasts the sockets, which are replaced with each change of the network. */
export class ForwarderState {
  /** Why the last query failed, as a predicate: "refuses the connection". */
  failure: string | undefined
  /** Why the last probe found the forwarder useless although it answers, as a predicate. */
  defect: string | undefined
  /** Whether a certificate was expired or not valid yet, and no connection has succeeded since. */
  hasWrongDates = false
  /** Duration of the last query that was answered. */
  ms: number | undefined
  /** Time of the last reply, also to a probe. */
  repliedAt = Number.NEGATIVE_INFINITY
  /** Last known addresses of a host name. */
  addresses: readonly string[] = []

  get problem(): string | undefined {
    return this.defect ?? this.failure
  }
}

export interface OpenForwarder extends Forwarder, Transport {
  readonly state: ForwarderState
}

/** `lookUp` finds the addresses of a forwarder that is given by its host name. Throws Fault `input/invalid`. */
export function openForwarder(
  text: string,
  lookUp: LookUpHost = async () => [],
  state = new ForwarderState(),
): OpenForwarder {
  const transport = openTransport(text, lookUp, state)
  const whenLate = createTimeoutQueue(realClock, timeoutMs / 2)
  let isClosed = false
  let checkedAt = Number.NEGATIVE_INFINITY
  /** Tells a dead domain from a dead forwarder, with a question that every resolver answers at once. */
  const check = async (silentSince: number): Promise<void> => {
    if (Math.max(checkedAt, state.repliedAt) > silentSince) return
    checkedAt = realClock.now()
    const reply = await transport.ask(rootName, types.SOA, timeoutMs / 2)
    if (typeof reply !== 'string') state.repliedAt = realClock.now()
  }
  return {
    text,
    label: parseForwarder(text).label,
    state,
    async ask(name, type, limitMs, signal) {
      const startedAt = realClock.now()
      const cancel = whenLate(() => void check(startedAt))
      const reply = await transport.ask(name, type, Math.min(timeoutMs, limitMs), signal)
      cancel()
      if (signal?.aborted) return reply
      if (typeof reply !== 'string') state.repliedAt = realClock.now()
      else if (reply === silence && state.repliedAt > startedAt) return nameSilence
      // SERVFAIL is about the name, not about the forwarder.
      if (isClosed || (typeof reply !== 'string' && rcodeOf(reply) === rcodes.SERVFAIL)) return reply
      state.failure = failureIn(reply)
      if (state.failure === undefined) state.ms = realClock.now() - startedAt
      return reply
    },
    close() {
      isClosed = true
      transport.close()
    },
  }
}

function openTransport(text: string, lookUp: LookUpHost, state: ForwarderState): Transport {
  const target = parseForwarder(text)
  if (target.kind === 'file')
    return fileForwarder(target.file, address => openTransport(urlHost(address), lookUp, state))
  if (isAddress(target.address)) return openServer(target, state)
  const find = async (): Promise<readonly string[]> => {
    const addresses = await lookUp(target.address)
    // Without a certificate, another server could have the address in the next network.
    if (addresses.length > 0 && (target.kind === 'tls' || target.kind === 'https'))
      state.addresses = addresses
    return addresses
  }
  return namedForwarder(
    () => state.addresses,
    find,
    address => openServer({ ...target, address }, state),
  )
}

function openServer(server: ForwarderServer, state: ForwarderState): Transport {
  if (server.kind === 'udp') return plainForwarder(server)
  const dial = createDialer(server, state)
  return new ForwarderConnection(async () => {
    if (server.kind !== 'https') return streamConnection(await dial(['dot']))
    // HTTP/2 takes memory, and most resolvers have no such forwarder.
    const { openHttpsConnection } = await import('./https-connection.ts')
    return openHttpsConnection(server, dial)
  })
}

function plainForwarder({ address, port }: ForwarderServer): Transport {
  const times = new ServerTimes(overdueMs)
  const client = new ServerClient({
    port,
    times,
    lateMs: timeoutMs,
    addressOf: () => address,
    ...queryOptions,
  })
  return {
    async ask(name, type, limitMs, signal) {
      const startedAt = realClock.now()
      const answer = await client.ask({ server: address, name, type }, limitMs, signal)
      if (answer !== undefined) return answer
      // Only an ICMP message or a missing route ends a query early.
      return realClock.now() - startedAt < limitMs / 2 ? 'refuses the connection or is unreachable' : silence
    },
    close: () => client.close(),
  }
}
