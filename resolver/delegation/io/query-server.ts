// Sends one question to one server, in a form that the server understands (RFC 8906).
//
// A query has EDNS, a cookie and mixed letter case. If it fails, a probe sends it again in this form, in all weaker
// forms, and over TCP. An answer in the full form or over TCP counts at once. An answer in a weaker form counts only
// when the stronger ones have had their time, and that form is then remembered. A forged packet can therefore start a
// probe, but cannot win it against a server that answers.

import { randomBytes } from 'node:crypto'
import { boundedCache } from '../../../base/cache-bound.ts'
import { realClock } from '../../../base/io/clock.ts'
import { rcodes, types } from '../../wire/codes.ts'
import { type Message, rcodeOf } from '../../wire/message.ts'
import type { Question } from '../iterative-lookup.ts'
import {
  clientCookieBytes,
  fullForm,
  KnownServer,
  lowerCaseForm,
  type QueryForm,
  tcpForm,
  udpForms,
} from '../known-server.ts'
import type { Exchange } from '../run-lookup.ts'
import type { ServerTimes } from '../server-response-times.ts'
import { type QueryOptions, queryPacket, replyTo } from './query-packet.ts'
import { type OpenQuery, QuerySockets } from './query-sockets.ts'

export interface ServerClientOptions extends QueryOptions {
  readonly port: number
  readonly times: ServerTimes
  /** How long a late answer is accepted; raised to three timeouts of its server if that is longer. */
  readonly lateMs: number
  /** Returns the address at which a server is queried; undefined if it must not be. */
  readonly addressOf: (server: string) => string | undefined
}

/** One call of `exchange`. */
interface Call {
  readonly question: Question
  readonly address: string
  readonly known: KnownServer
  readonly limitAt: number
  readonly onOverdue: () => void
  readonly signal: AbortSignal | undefined
}

type OnReply = (reply: Message | 'doubtful' | undefined) => void

const retriesMax = 2
const serversMax = 20_000
/** Limited, because servers get repaired and replaced. */
const rememberedMs = 30 * 60_000
/** Spread in the arrival of answers to queries that were sent together. */
const jitterMs = 100

export class ServerClient {
  readonly #options: ServerClientOptions
  readonly #sockets = new QuerySockets()
  readonly #known = boundedCache<string, KnownServer>(serversMax, { ttl: rememberedMs, ttlResolution: 1000 })
  #isClosed = false

  constructor(options: ServerClientOptions) {
    this.#options = options
  }

  readonly exchange: Exchange = (question, limitMs, onOverdue, signal) => {
    const address = this.#options.addressOf(question.server)
    if (address === undefined || limitMs <= 0) return Promise.resolve(undefined)
    const known = this.#knownOf(question.server)
    const call = { question, address, known, limitAt: realClock.now() + limitMs, onOverdue, signal }
    return question.isRetry === true ? this.#retry(call, isAnswer) : this.#ask(call)
  }

  /** Queries a server that has no alternative, and retries if its answer is overdue or an error. */
  ask(question: Question, limitMs: number, signal?: AbortSignal): Promise<Message | undefined> {
    const limitAt = realClock.now() + limitMs
    return new Promise((resolve, reject) => {
      let open = 0
      let retries = 0
      let rejection: Message | undefined
      const onEnd = (reply: Message | undefined): void => {
        open--
        if (reply !== undefined && isAnswer(reply)) {
          retries = retriesMax
          resolve(reply)
          return
        }
        rejection ??= reply
        // SERVFAIL of a resolver is about the name, not about the query.
        if (reply !== undefined && retries === 0 && rcodeOf(reply) !== rcodes.SERVFAIL) retry()
        if (open === 0) resolve(rejection)
      }
      const retry = (): void => {
        if (retries++ < retriesMax) send({ ...question, isRetry: true })
      }
      const send = (question: Question): void => {
        open++
        this.exchange(question, retries === 0 ? limitMs : limitAt - realClock.now(), retry, signal).then(
          onEnd,
          reject,
        )
      }
      send(question)
    })
  }

  /** Ends all queries, and sends no more. */
  close(): void {
    this.#isClosed = true
    this.#sockets.failAll()
  }

  #knownOf(server: string): KnownServer {
    let known = this.#known.get(server)
    if (known === undefined)
      this.#known.set(server, (known = new KnownServer(randomBytes(clientCookieBytes))))
    return known
  }

  #ask(call: Call): Promise<Message | undefined> {
    const { known, question } = call
    const { form } = known
    return new Promise(resolve =>
      this.#send(call, form, false, reply => {
        if (reply === 'doubtful') resolve(this.#retry(call, isAnswer))
        else if (reply && form.hasMixedCase && !known.isProven && mayDependOnCase(reply, question))
          resolve(this.#checkDenial(call, reply))
        else resolve(reply)
      }),
    )
  }

  /** Some load balancers deny a name that has capital letters. */
  async #checkDenial(call: Call, denial: Message): Promise<Message> {
    const now = realClock.now()
    if (!call.known.takeProbe(now)) return denial
    const limitAt = Math.min(call.limitAt, now + this.#options.times.timeoutMs(call.question.server))
    const reply = await new Promise<Parameters<OnReply>[0]>(resolve =>
      this.#send({ ...call, limitAt }, lowerCaseForm, true, resolve),
    )
    if (typeof reply !== 'object' || !hasData(reply)) return denial
    return (await this.#try(call, udpForms, hasData)) ?? denial
  }

  async #retry(call: Call, isUsable: (reply: Message) => boolean): Promise<Message | undefined> {
    const { known } = call
    const before = known.form
    await known.probe
    const isTried = known.form === before && known.takeProbe(realClock.now())
    return this.#try(call, isTried ? udpForms : [known.form], isUsable)
  }

  /** Sends the question in `forms`, of which the first is the strongest, and over TCP. */
  #try(
    call: Call,
    forms: readonly QueryForm[],
    isUsable: (reply: Message) => boolean,
  ): Promise<Message | undefined> {
    const { known, question } = call
    const all = forms.includes(tcpForm) ? forms : [...forms, tcpForm]
    const isProbe = forms.length > 1
    const waitMs = this.#options.times.timeoutMs(question.server)
    const overAt = realClock.now() + waitMs
    const { promise, resolve } = Promise.withResolvers<Message | undefined>()
    const usable = new Map<QueryForm, Message>()
    let rejection: Message | undefined
    let open = all.length
    const settle = (): void => {
      const form = all.find(form => usable.has(form) && (form === fullForm || form.isTcp || !known.isProven))
      if (form !== undefined && isProbe && !known.isProven) known.form = form
      resolve(form && usable.get(form))
    }
    for (const form of all) {
      this.#send(call, form, true, reply => {
        if (typeof reply === 'object' && isUsable(reply)) {
          if (usable.size === 0) setTimeout(settle, Math.max(jitterMs, overAt - realClock.now()))
          usable.set(form, reply)
          if (form === all[0] || form.isTcp) resolve(reply)
        } else if (typeof reply === 'object') rejection = reply
        if (--open === 0 && usable.size === 0) resolve(rejection)
      })
    }
    const over = Promise.withResolvers<void>()
    if (isProbe) known.probe = over.promise
    const end = (): void => {
      if (usable.size === 0) call.onOverdue()
      over.resolve()
    }
    const timer = setTimeout(end, waitMs + 2 * jitterMs)
    // After a probe without success, the next one need not wait.
    void promise.then(() => {
      if (usable.size > 0 && isProbe && !usable.has(fullForm)) return
      clearTimeout(timer)
      over.resolve()
    })
    return promise
  }

  /** Calls `onReply` once. A query that `isRepeated` waits for something better than a doubtful packet. */
  #send(call: Call, form: QueryForm, isRepeated: boolean, onReply: OnReply): void {
    const { question, address, known, signal } = call
    const { times, port, lateMs } = this.#options
    const sentAt = realClock.now()
    if (this.#isClosed || signal?.aborted || sentAt >= call.limitAt) {
      onReply(undefined)
      return
    }
    const cookie = form.hasCookie ? known.cookie : undefined
    const packet = queryPacket(question.name, question.type, this.#options, form, cookie)
    // A connection begins with a round trip of its own.
    const timeoutMs = (form.isTcp ? 2 : 1) * times.timeoutMs(question.server)
    let isOverdue = false
    const query: OpenQuery = {
      endsAt: Math.min(call.limitAt, sentAt + Math.max(lateMs, 3 * timeoutMs)),
      overdueAt: sentAt + timeoutMs,
      signal,
      isRepeated,
      onPacket: bytes => {
        const reply = replyTo(packet, bytes, form.hasMixedCase)
        if (reply === undefined) return false
        if (reply === 'truncated' && !form.isTcp) {
          this.#send(call, form.hasEdns ? tcpForm : { ...tcpForm, hasEdns: false }, isRepeated, whole => {
            // This answer takes longer than one over TCP alone, and so may come after the end of a probe.
            if (form === fullForm && typeof whole === 'object' && isAnswer(whole)) known.form = fullForm
            onReply(whole)
          })
          return true
        }
        if (typeof reply === 'string' || rejectsForm(reply) || (cookie && !known.acceptsCookieOf(reply))) {
          if (isRepeated && !form.isTcp) return false
          onReply('doubtful')
          return true
        }
        times.report(question.server, (realClock.now() - sentAt) / (form.isTcp ? 2 : 1))
        if (form === fullForm && !known.isProven && hasData(reply)) {
          known.isProven = true
          known.form = fullForm
        }
        onReply(reply)
        return true
      },
      onOverdue() {
        isOverdue = true
        if (isRepeated) return
        times.report(question.server, undefined)
        call.onOverdue()
      },
      onFailure: () => {
        if (!isOverdue && !isRepeated && !this.#isClosed && !signal?.aborted)
          times.report(question.server, undefined)
        onReply(undefined)
      },
    }
    if (form.isTcp) this.#sockets.overTcp(address, port, packet, query)
    else this.#sockets.overUdp(address, port, packet, query)
  }
}

function rejectsForm(reply: Message): boolean {
  const rcode = rcodeOf(reply)
  return rcode === rcodes.FORMERR || rcode === rcodes.BADVERS
}

function isAnswer(reply: Message): boolean {
  const rcode = rcodeOf(reply)
  return rcode === rcodes.NOERROR || rcode === rcodes.NXDOMAIN
}

/** Returns whether the reply has records, a referral or signatures. */
function hasData(reply: Message): boolean {
  if (!isAnswer(reply)) return false
  const has = (wanted: number): boolean => reply.authorities.some(({ type }) => type === wanted)
  return reply.answers.length > 0 || has(types.RRSIG) || (has(types.NS) && !has(types.SOA))
}

/** Most names lack most types, so an empty answer is only suspicious for an IPv4 address. */
function mayDependOnCase(reply: Message, { type, isMinimised }: Question): boolean {
  if (isMinimised === true || !isAnswer(reply) || hasData(reply)) return false
  return rcodeOf(reply) === rcodes.NXDOMAIN || type === types.A
}
