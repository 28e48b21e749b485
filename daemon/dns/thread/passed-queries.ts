// Passes the queries that the DNS thread cannot answer to the main thread. A transfer is read one message at a time, so
// a slow secondary holds no more than that.

import { type Link, topic } from '../../../base/io/threads/link.ts'
import type { Meter } from '../../../base/meter.ts'
import type { ClientAddress, Transport } from '../../../resolver/authoritative/read-query.ts'
import type { Respond } from '../../../resolver/authoritative/responder.ts'
import type { RespondLater } from '../../../resolver/io/serve-options.ts'
import type { Transfer } from '../../../resolver/io/stream.ts'
import { notReplicated } from '../../../resolver/replica/not-replicated.ts'
import { isForPrimary } from '../../../resolver/transfer/is-for-primary.ts'
import { opcodes } from '../../../resolver/wire/codes.ts'
import { opcodeOf } from '../../../resolver/wire/header.ts'
import type { DnsHandlers } from '../../../services/domains/zone-protocols.ts'

type Query = Parameters<Respond>
type Messages = NonNullable<ReturnType<Transfer>>

const passedQuery = topic<Query, Uint8Array | undefined>('dns.query')
const nextMessage = topic<{ id: number; query: Query }, Uint8Array | undefined>('dns.transfer.next')
const endTransfer = topic<number>('dns.transfer.end')

/** Further datagrams are dropped, as by a full socket. Each connection has a limit of its own. */
const waitingMax = 4096

/** Sockets and the responder reuse their buffers. */
function copyOf(packet: Uint8Array, { address, port }: ClientAddress, transport: Transport): Query {
  return [new Uint8Array(packet), { address, port }, transport]
}

/** Runs on the main thread. */
export function answerPassedQueries(link: Link, { respond, transfer }: DnsHandlers): void {
  const transfers = new Map<number, Messages>()
  const answer: RespondLater = (...query) => {
    const result = respond(...query)
    return result instanceof Uint8Array ? new Uint8Array(result) : result
  }
  const end = (id: number): void => {
    transfers.get(id)?.return?.()
    transfers.delete(id)
  }
  link.handle(passedQuery, query => answer(...query))
  link.handle(nextMessage, async ({ id, query }) => {
    const messages = transfers.get(id) ?? transfer(query[0], query[1])
    transfers.set(id, messages ?? [].values())
    if (messages === undefined) return answer(...query)
    for (let next = messages.next(); next.done !== true; next = messages.next()) {
      if (next.value instanceof Uint8Array) return new Uint8Array(next.value)
      await next.value
    }
    return undefined
  })
  link.handle(endTransfer, end)
  link.onClose(() => [...transfers.keys()].forEach(end))
}

interface ThreadAnswers {
  readonly respond: RespondLater
  /** Returns a promise while `respond` would use outdated data. */
  readonly catchUp: () => Promise<void> | undefined
  readonly meter: Meter
}

/** Runs on the DNS thread. */
export function withMainThread(link: Link, { respond, catchUp, meter }: ThreadAnswers): DnsHandlers {
  let waiting = 0
  let transfers = 0
  const pass: RespondLater = (packet, client, transport) => {
    if (waiting >= waitingMax && transport === 'udp') return void meter.count('dns.mainThread.dropped')
    meter.count('dns.mainThread.queries')
    waiting++
    return link
      .call(passedQuery, copyOf(packet, client, transport))
      .catch(() => void meter.count('dns.bug'))
      .finally(() => waiting--)
  }
  const answer: RespondLater = (packet, client, transport) => {
    try {
      if (!isForPrimary(packet)) return respond(packet, client, transport)
    } catch (error) {
      if (error !== notReplicated) throw error
    }
    return pass(packet, client, transport)
  }
  const answerAfter = async (updated: Promise<void>, query: Query) => {
    await updated
    const result = answer(...query)
    return result instanceof Uint8Array ? new Uint8Array(result) : result
  }
  return {
    respond(packet, client, transport) {
      const updated = catchUp()
      if (updated === undefined) return answer(packet, client, transport)
      return answerAfter(updated, copyOf(packet, client, transport))
    },
    transfer(packet, client) {
      const mayBeTransfer = isForPrimary(packet) && opcodeOf(packet[2]! << 8) === opcodes.QUERY
      return mayBeTransfer ? readTransfer(link, ++transfers, copyOf(packet, client, 'tcp')) : undefined
    },
  }
}

function* readTransfer(link: Link, id: number, query: Query): Generator<Uint8Array | Promise<void>, void> {
  try {
    for (;;) {
      let message: Uint8Array | undefined
      yield link.call(nextMessage, { id, query }).then(next => {
        message = next
      })
      if (message === undefined) return
      yield message
    }
  } finally {
    link.send(endTransfer, id)
  }
}
