// DNS cookies towards servers (RFC 7873 §5): who forges an answer must know eight more random octets.
//
// Each server gets a random client cookie of its own, so that servers cannot recognise this machine together. The
// cookie that a server returned is sent back to it. A server that returned one once is expected to go on: an answer
// without it is requested again over TCP. The few servers that reject the option are queried without it.

import { LRUCache } from 'lru-cache'
import { equalBytes } from '../../base/bytes.ts'
import { rcodes } from '../wire/codes.ts'
import { ednsOf, optionCodes } from '../wire/edns.ts'
import { type Message, rcodeOf } from '../wire/message.ts'
import type { EdnsOption } from '../wire/rdata.ts'

/** The caller ignores a `forged` reply, asks again over TCP if `unsure`, and without a cookie if `rejected`. */
export type CookieResult = 'good' | 'forged' | 'unsure' | 'rejected'

export interface ClientCookies {
  optionsFor(server: string): readonly EdnsOption[]
  /** Checks an answer of `server` to a query with these options. */
  check(server: string, answer: Message): CookieResult
}

const clientBytes = 8
/** A server cookie has 8 to 32 octets (RFC 7873 §4). */
const serverBytes = [8, 32] as const
const serversMax = 20_000

interface Entry {
  readonly client: Uint8Array
  server: Uint8Array | undefined
  isRejected: boolean
}

/** `secretOctets` returns random ones that nobody can predict. */
export function createClientCookies(secretOctets: (count: number) => Uint8Array): ClientCookies {
  const entries = new LRUCache<string, Entry>({ max: serversMax })
  const entryOf = (server: string): Entry => {
    const known = entries.get(server)
    if (known !== undefined) return known
    const entry = { client: secretOctets(clientBytes), server: undefined, isRejected: false }
    entries.set(server, entry)
    return entry
  }
  return {
    optionsFor(server) {
      const { client, server: theirs, isRejected } = entryOf(server)
      if (isRejected) return []
      const bytes = theirs === undefined ? client : Buffer.concat([client, theirs])
      return [{ code: optionCodes.cookie, bytes }]
    },
    check(server, answer) {
      const entry = entryOf(server)
      if (entry.isRejected) return 'good'
      const edns = ednsOf(answer.additionals)
      const options = edns === undefined || edns === 'faulty' ? [] : edns.options
      const cookie = options.find(({ code }) => code === optionCodes.cookie)?.bytes
      const rcode = rcodeOf(answer)
      if (cookie === undefined) {
        if (entry.server !== undefined) return 'unsure'
        entry.isRejected = rcode === rcodes.FORMERR
        return entry.isRejected ? 'rejected' : 'good'
      }
      if (!equalBytes(cookie.subarray(0, clientBytes), entry.client)) return 'forged'
      const theirs = cookie.subarray(clientBytes)
      if (theirs.length >= serverBytes[0] && theirs.length <= serverBytes[1]) entry.server = theirs.slice()
      // The server did not accept the cookie that it gave before, for example after a restart.
      return rcode === rcodes.BADCOOKIE ? 'unsure' : 'good'
    },
  }
}
