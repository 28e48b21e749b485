// Sends one question to one server and returns its answer; undefined if none arrives in time.
//
// Against forged answers (RFC 5452): random id and source port, a connected socket, and random letter case that the
// answer must repeat (draft-vixie-dnsext-dns0x20), and cookies. A truncated answer, or one in another case, is
// requested again over TCP, where others cannot inject packets. Addresses come from foreign zones, so this machine and
// private networks are not queried, unless a root server is in one.

import { randomFillSync, randomInt } from 'node:crypto'
import { BlockList, connect, isIPv6 } from 'node:net'
import { realClock } from '../../../base/io/clock.ts'
import { answerTo } from '../../io/dns-client.ts'
import { sendQuery, type UdpQuery } from '../../io/udp-query.ts'
import { classes } from '../../wire/codes.ts'
import { optRecord } from '../../wire/edns.ts'
import { flagBits, headerBytes } from '../../wire/header.ts'
import { encodeMessage, type Message } from '../../wire/message.ts'
import type { Name } from '../../wire/name.ts'
import type { EdnsOption } from '../../wire/rdata.ts'
import { createFramer, frame } from '../../wire/stream-frame.ts'
import type { ClientCookies, CookieResult } from '../client-cookies.ts'
import type { Question } from '../iterative-lookup.ts'

export interface ExchangeOptions {
  readonly port: number
  /** The timeout applies to one question. A function returns it for each server. */
  readonly timeoutMs: number | ((server: string) => number)
  /** The query requests signatures and proofs. */
  readonly dnssecOk?: boolean
  /** The query has these flags, such as RD for a forwarder. */
  readonly flags?: number
  readonly cookies?: ClientCookies
  /** Returns whether the server with this address may be queried. */
  readonly isAllowed: (address: string) => boolean
  /** The signal ends all questions at once. */
  readonly signal?: AbortSignal
}

/** `limitMs`: how long an answer is of use. */
export type Exchange = (question: Question, limitMs: number) => Promise<Message | undefined>

const sendsMax = 3
const udpBytesMax = 1232

/** RFC 6890: addresses that do not belong to one machine on the Internet. */
const special = new BlockList()
const ipv4 = ['0.0.0.0/8', '10.0.0.0/8', '100.64.0.0/10', '127.0.0.0/8', '169.254.0.0/16', '172.16.0.0/12']
const ipv6 = ['::/96', '64:ff9b:1::/48', 'fc00::/7', 'fe80::/10', 'ff00::/8']
for (const [family, networks] of [
  ['ipv4', [...ipv4, '192.168.0.0/16', '224.0.0.0/3']],
  ['ipv6', ipv6],
] as const) {
  for (const [network, bits] of networks.map(text => text.split('/'))) {
    special.addSubnet(network!, Number(bits), family)
  }
}

/** `BlockList` takes as long for an address as encoding the query. */
const knownSpecial = new Map<string, boolean>()
const knownMax = 10_000

function isSpecial(address: string): boolean {
  const known = knownSpecial.get(address)
  if (known !== undefined) return known
  const found = special.check(address, isIPv6(address) ? 'ipv6' : 'ipv4')
  if (knownSpecial.size >= knownMax) knownSpecial.clear()
  knownSpecial.set(address, found)
  return found
}

/** Returns the filter for server addresses. It allows all addresses if a root server is in a private network. */
export function allowedServers(roots: readonly string[]): (address: string) => boolean {
  return roots.some(isSpecial) ? () => true : address => !isSpecial(address)
}

export function createExchange(options: ExchangeOptions): Exchange {
  const { port, isAllowed: mayQuery, cookies, signal } = options
  const overUdp = createUdpExchange(port, signal)
  const exchange: Exchange = (question, limitMs) => {
    const { server } = question
    const ownLimitMs = typeof options.timeoutMs === 'number' ? options.timeoutMs : options.timeoutMs(server)
    const timeoutMs = Math.min(limitMs, ownLimitMs)
    if (!mayQuery(server) || timeoutMs <= 0 || signal?.aborted) return Promise.resolve(undefined)
    const query = queryFor(question, options, cookies?.optionsFor(server))
    const endsAt = realClock.now() + timeoutMs
    let checked = 'good' as CookieResult
    const accepts = (answer: Message): boolean => {
      checked = cookies?.check(server, answer) ?? 'good'
      return checked !== 'forged'
    }
    return overUdp(server, query, timeoutMs, accepts).then(found => {
      if (found === undefined) return undefined
      const { answer, isRepeated } = found
      if ((answer.flags & flagBits.TC) === 0 && checked === 'good' && isRepeated) return answer
      const leftMs = endsAt - realClock.now()
      return checked === 'rejected'
        ? exchange(question, leftMs)
        : overTcp(server, port, query, leftMs, signal)
    })
  }
  return exchange
}

export function queryFor(
  { name, type }: Pick<Question, 'name' | 'type'>,
  { dnssecOk = false, flags = 0 }: Pick<ExchangeOptions, 'dnssecOk' | 'flags'>,
  ednsOptions: readonly EdnsOption[] = [],
): Message {
  const edns = { udpBytesMax, version: 0, dnssecOk, rcodeHigh: 0, options: ednsOptions }
  return {
    id: randomInt(0x1_0000),
    flags,
    questions: [{ name: mixedCase(name), type, class: classes.IN }],
    answers: [],
    authorities: [],
    additionals: [optRecord(edns)],
  }
}

/** Label lengths are at most 63, below the codes of letters, so only labels change. */
function mixedCase(name: Name): Name {
  if (coinsLeft < name.length) coinsLeft = randomFillSync(coins).length
  coinsLeft -= name.length
  const octets = Buffer.from(name, 'latin1')
  for (let at = 0; at < octets.length; at++) {
    const octet = octets[at]!
    if (octet >= 0x61 && octet <= 0x7a && coins[coinsLeft + at]! & 1) octets[at] = octet - 0x20
  }
  return octets.toString('latin1') as Name
}

/** Random octets are drawn for many names at once, because each draw costs as much as encoding a query. */
const coins = Buffer.alloc(8192)
let coinsLeft = 0

interface UdpAnswer {
  readonly answer: Message
  /** The answer repeats the question in the same letter case, or has none because it is an error. */
  readonly isRepeated: boolean
}

interface Waiting {
  readonly sent: UdpQuery
  readonly repeatMs: number
  repeatsAt: number
  sends: number
  finish(found?: UdpAnswer): void
}

/** Precise enough for packets that are repeated after 80 ms at the earliest. */
const checkedEveryMs = 20

/** One timer looks after all queries: one for each would take as long as encoding it. */
function createUdpExchange(port: number, signal: AbortSignal | undefined) {
  const waiting = new Set<Waiting>()
  let timer: NodeJS.Timeout | undefined
  const check = (): void => {
    const now = realClock.now()
    for (const one of waiting) {
      if (one.repeatsAt > now) continue
      one.repeatsAt = now + one.repeatMs
      if (one.sends++ < sendsMax) one.sent.repeat()
      else one.finish()
    }
    if (waiting.size > 0) return
    clearInterval(timer)
    timer = undefined
  }
  signal?.addEventListener('abort', () => {
    for (const { finish } of waiting) finish()
  })
  return (
    server: string,
    query: Message,
    timeoutMs: number,
    accepts: (answer: Message) => boolean,
  ): Promise<UdpAnswer | undefined> =>
    new Promise(resolve => {
      const packet = encodeMessage(query)
      const sent = sendQuery(server, port, packet, datagram => {
        if (datagram === undefined) return one?.finish()
        const isSame = repeatsQuestion(packet, datagram)
        const answer = answerTo(query, datagram)
        if (answer === undefined || !accepts(answer)) return
        one?.finish({ answer, isRepeated: isSame || answer.questions[0] === undefined })
      })
      if (sent === undefined) return resolve(undefined)
      const repeatMs = timeoutMs / sendsMax
      const one: Waiting = {
        sent,
        repeatMs,
        repeatsAt: realClock.now() + repeatMs,
        sends: 1,
        finish(found) {
          if (!waiting.delete(one)) return
          sent.end()
          resolve(found)
        },
      }
      waiting.add(one)
      timer ??= setInterval(check, checkedEveryMs)
    })
}

/**
 * Returns whether the answer has the question of `packet`, octet for octet. If so, it changes the question to lower
 * case, because servers shorten names by pointing to it.
 */
function repeatsQuestion(packet: Uint8Array, answer: Uint8Array): boolean {
  let at = headerBytes
  for (; packet[at] !== 0; at++) if (packet[at] !== answer[at]) return false
  for (let i = at; i < at + questionTailBytes; i++) if (packet[i] !== answer[i]) return false
  for (let i = headerBytes; i < at; i++) if (answer[i]! >= 0x41 && answer[i]! <= 0x5a) answer[i]! += 0x20
  return true
}

/** A question ends with the closing zero of its name, its type and its class. */
const questionTailBytes = 5

function overTcp(
  server: string,
  port: number,
  query: Message,
  limitMs: number,
  signal: AbortSignal | undefined,
): Promise<Message | undefined> {
  const socket = connect({ host: server, port, noDelay: true })
  const framer = createFramer()
  return new Promise<Message | undefined>(resolve => {
    const giveUp = (): void => resolve(undefined)
    const timer = setTimeout(giveUp, limitMs)
    signal?.addEventListener('abort', giveUp)
    socket.once('close', () => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', giveUp)
      giveUp()
    })
    socket.on('error', giveUp)
    socket.on('data', chunk => {
      framer.push(chunk)
      for (let bytes = framer.next(); bytes !== undefined; bytes = framer.next()) {
        const answer = answerTo(query, bytes)
        if (answer !== undefined && isRepeated(query, answer)) resolve(answer)
      }
    })
    socket.write(frame(encodeMessage(query)))
  }).finally(() => socket.destroy())
}

function isRepeated(query: Message, answer: Message): boolean {
  return answer.questions[0]!.name === query.questions[0]!.name
}
