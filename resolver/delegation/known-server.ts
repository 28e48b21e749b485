// What is known of one name server: the form of queries that it understands, and its cookie (RFC 7873 §5).
//
// Each server gets a random client cookie of its own, so that servers cannot recognise this machine together. The
// cookie that a server returned is sent back to it, and is expected in its later answers.

import { rcodes } from '../wire/codes.ts'
import { ednsOf, optionCodes } from '../wire/edns.ts'
import { type Message, rcodeOf } from '../wire/message.ts'

export interface QueryForm {
  readonly hasCookie: boolean
  readonly hasEdns: boolean
  readonly hasMixedCase: boolean
  readonly isTcp: boolean
}

function udpForm(hasEdns: boolean, hasCookie: boolean, hasMixedCase: boolean): QueryForm {
  return { hasCookie, hasEdns, hasMixedCase, isTcp: false }
}

export const fullForm = udpForm(true, true, true)
export const lowerCaseForm = udpForm(true, true, false)
/** The first form that a server understands is used. Those with EDNS come first, because DNSSEC needs it. */
export const udpForms: readonly QueryForm[] = [
  fullForm,
  udpForm(true, false, true),
  lowerCaseForm,
  udpForm(true, false, false),
  udpForm(false, false, true),
  udpForm(false, false, false),
]
/** Others cannot inject packets into a connection, so it needs neither a cookie nor mixed case. */
export const tcpForm: QueryForm = { hasCookie: false, hasEdns: true, hasMixedCase: false, isTcp: true }

export const clientCookieBytes = 8
/** Minimum and maximum (RFC 7873 §4). */
const serverCookieBytes = [8, 32] as const
const probesPerPeriod = 4
const probePeriodMs = 10_000

export class KnownServer {
  form = fullForm
  /** Whether the server has answered a full-form query with data. If so, UDP queries are never downgraded. */
  isProven = false
  /** The client cookie, followed by the server cookie. */
  cookie: Uint8Array
  /** Resolves when the time for the current probe of other query forms is up. */
  probe: Promise<void> | undefined
  #probesLeft = 0
  #periodEndsAt = 0

  constructor(clientCookie: Uint8Array) {
    this.cookie = clientCookie
  }

  /** Returns whether weaker forms may be tried now. Queries for a dead server must not multiply. */
  takeProbe(now: number): boolean {
    if (this.isProven) return false
    if (now >= this.#periodEndsAt) {
      this.#periodEndsAt = now + probePeriodMs
      this.#probesLeft = probesPerPeriod
    }
    return this.#probesLeft-- > 0
  }

  /** Returns whether the answer to a query with the cookie can be used, and keeps the cookie of the server. */
  acceptsCookieOf(answer: Message): boolean {
    const edns = ednsOf(answer.additionals)
    const options = edns === undefined || edns === 'faulty' ? [] : edns.options
    const cookie = options.find(({ code }) => code === optionCodes.cookie)?.bytes
    if (cookie === undefined) return this.cookie.length === clientCookieBytes
    for (let at = 0; at < clientCookieBytes; at++) if (cookie[at] !== this.cookie[at]) return false
    const bytes = cookie.length - clientCookieBytes
    if (bytes >= serverCookieBytes[0] && bytes <= serverCookieBytes[1]) this.cookie = cookie
    if (rcodeOf(answer) !== rcodes.BADCOOKIE) return true
    // The server wants the query again, with the cookie that it has just sent.
    this.isProven = true
    return false
  }
}
