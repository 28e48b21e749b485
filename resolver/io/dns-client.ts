// A small DNS client for the command line and the tests: one query, one answer, one deadline. It is no resolver.
//
// Protection against forged answers (RFC 5452): a random id, a source port chosen by the system, a socket that receives
// only from the server, and the answer must repeat the question. A datagram may be lost, so the query is sent up to
// three times before the deadline. A truncated answer is requested again over TCP.

import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { createConnection, isIPv6 } from 'node:net'
import { Fault, unlessFault } from '../../base/fault.ts'
import { reachedAt } from '../../base/io/own-edge.ts'
import { checkUdpBytesMax } from '../authoritative/own-checks.ts'
import { classes, typeText } from '../wire/codes.ts'
import { optRecord } from '../wire/edns.ts'
import { flagBits } from '../wire/header.ts'
import { decodeMessage, encodeMessage, type Message } from '../wire/message.ts'
import { foldCase, nameText, parseName } from '../wire/name.ts'
import { createFramer, frame } from '../wire/stream-frame.ts'

export interface DnsQuery {
  /** IP address. */
  readonly server: string
  readonly port: number
  /** In presentation format: `welcome.inxt`. */
  readonly name: string
  /** A value of `types`. */
  readonly type: number
  readonly timeoutMs: number
  /** Requests signatures (DO bit). */
  readonly dnssecOk?: boolean
  /** Sets the RD bit. */
  readonly wantsRecursion?: boolean
  /** Skips UDP. */
  readonly overTcp?: boolean
}

const sendsMax = 3

/** Returns the answer, whatever its rcode. Throws Fault `net/unreachable` without one, `name/invalid` for the name. */
export async function queryDns(asked: DnsQuery): Promise<Message> {
  const { host: server, port } = reachedAt(asked.server, asked.port)
  const options = { ...asked, server, port }
  const deadline = AbortSignal.timeout(options.timeoutMs)
  const query = queryFor(options)
  if (options.overTcp) return queryTcp(options, query, deadline)
  const answer = await queryUdp(options, query, deadline)
  return (answer.flags & flagBits.TC) === 0 ? answer : queryTcp(options, query, deadline)
}

export function queryFor({
  name,
  type,
  dnssecOk = false,
  wantsRecursion = false,
}: Pick<DnsQuery, 'name' | 'type' | 'dnssecOk' | 'wantsRecursion'>): Message {
  const edns = { udpBytesMax: checkUdpBytesMax, version: 0, dnssecOk, rcodeHigh: 0, options: [] }
  return {
    id: randomInt(0x1_0000),
    flags: wantsRecursion ? flagBits.RD : 0,
    questions: [{ name: parseName(name), type, class: classes.IN }],
    answers: [],
    authorities: [],
    additionals: [optRecord(edns)],
  }
}

/** Returns the message in `packet` if it answers `query`; otherwise undefined. */
export function answerTo(query: Message, packet: Uint8Array): Message | undefined {
  const message = unlessFault(() => decodeMessage(packet), 'bytes/malformed')
  if (message === undefined) return undefined
  if (message.id !== query.id || (message.flags & flagBits.QR) === 0) return undefined
  const question = query.questions[0]!
  const [repeated] = message.questions
  // An error response may lack the question, because the server may not have been able to read it.
  if (repeated === undefined) return (message.flags & 0xf) !== 0 ? message : undefined
  const isSame =
    message.questions.length === 1 &&
    foldCase(repeated.name) === foldCase(question.name) &&
    repeated.type === question.type &&
    repeated.class === question.class
  return isSame ? message : undefined
}

function unreachable(options: DnsQuery, reason: string, cause?: unknown): Fault {
  const { server, port, name, type, timeoutMs } = options
  const what = `${nameText(parseName(name))} ${typeText(type)}`
  const endpoint = `${isIPv6(server) ? `[${server}]` : server}:${port}`
  return new Fault(
    'net/unreachable',
    `The DNS server ${endpoint} did not answer the query for ${what} (${reason}, ${timeoutMs} ms).`,
    {
      cause,
    },
  )
}

function queryUdp(options: DnsQuery, query: Message, deadline: AbortSignal): Promise<Message> {
  const { server, port, timeoutMs } = options
  const socket = createSocket({ type: isIPv6(server) ? 'udp6' : 'udp4' })
  const packet = encodeMessage(query)
  return new Promise<Message>((resolve, reject) => {
    const fail = (reason: string, cause?: unknown): void => reject(unreachable(options, reason, cause))
    const send = (): void => socket.send(packet, error => error && fail(error.message, error))
    let retry: NodeJS.Timeout | undefined
    const onDeadline = (): void => fail('no answer in time')
    deadline.addEventListener('abort', onDeadline)
    socket.once('close', () => {
      clearInterval(retry)
      deadline.removeEventListener('abort', onDeadline)
    })
    socket.on('error', error => fail(error.message, error))
    socket.on('message', bytes => {
      const answer = answerTo(query, bytes)
      if (answer !== undefined) resolve(answer)
    })
    socket.once('connect', () => {
      send()
      retry = setInterval(send, Math.max(1, Math.ceil(timeoutMs / sendsMax)))
    })
    socket.connect(port, server)
  }).finally(() => socket.close())
}

function queryTcp(options: DnsQuery, query: Message, deadline: AbortSignal): Promise<Message> {
  const socket = createConnection({ host: options.server, port: options.port, noDelay: true })
  const framer = createFramer()
  return new Promise<Message>((resolve, reject) => {
    const fail = (reason: string, cause?: unknown): void => reject(unreachable(options, reason, cause))
    const onDeadline = (): void => fail('no answer in time')
    if (deadline.aborted) onDeadline()
    deadline.addEventListener('abort', onDeadline)
    socket.once('close', () => {
      deadline.removeEventListener('abort', onDeadline)
      fail('the server closed the connection')
    })
    socket.on('error', error => fail(error.message, error))
    socket.on('data', (chunk: Buffer) => {
      framer.push(chunk)
      for (let bytes = framer.next(); bytes !== undefined; bytes = framer.next()) {
        const answer = answerTo(query, bytes)
        if (answer !== undefined) resolve(answer)
      }
    })
    socket.write(frame(encodeMessage(query)))
  }).finally(() => socket.destroy())
}
