// The ordinary clients of a neighbours run: browsers that read a site, and resolvers.
//
// Requests start at fixed times, whether or not earlier ones have ended, so a slow edge cannot reduce the load that it
// is measured with. Each client uses one edge.

import { delay } from '../../../base/io/clock.ts'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import { queryDns } from '../../../resolver/io/dns-client.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { encodeMessage } from '../../../resolver/wire/message.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { type Connections, type Manner, openConnections } from '../../harness/connections.ts'
import type { SiteFile } from '../sites.ts'
import { clientAddress, edgeFor, siteHost } from './network.ts'
import { openUdpClient } from './udp-client.ts'

export interface Figures {
  count: number
  failed: number
  /** Only the first failures are kept. */
  readonly failures: string[]
  /** Queries and requests that were retried, as a resolver or a visitor would. */
  repeated: number
  /** Times to the last byte of the correct answer. */
  readonly ms: number[]
}

export function noFigures(): Figures {
  return { count: 0, failed: 0, failures: [], repeated: 0, ms: [] }
}

export interface LoadOptions {
  readonly edges: readonly NetworkEdge[]
  readonly perS: number
  /** Returns the figures of the current phase. */
  readonly figures: () => Figures
  readonly signal: AbortSignal
}

const clientsCount = 20
const failuresShownMax = 20
/** Per attempt; generous, because a busy machine can be slow. */
const deadlineMs = 60_000
const attemptsMax = 3

/** After a pause of this process, what was missed is left out: it would arrive in one burst. */
const catchUpMsMax = 50

/** Actions that are due in the meantime follow together. */
const pauseMsMin = 5

/** Calls `action` at a steady rate until the signal. */
export async function atRate(
  perS: number,
  signal: AbortSignal,
  action: (number: number) => void,
): Promise<void> {
  let at = performance.now()
  for (let number = 0; !signal.aborted;) {
    at = Math.max(at, performance.now() - catchUpMsMax)
    for (; at <= performance.now(); at += 1000 / perS) action(number++)
    await delay(Math.max(pauseMsMin, at - performance.now()), signal)
  }
}

function fail(figures: Figures, what: string): void {
  figures.failed++
  if (figures.failures.length < failuresShownMax) figures.failures.push(what)
}

/** A page with each request; every twentieth goes to the site's origin. */
export async function readPages(
  { edges, perS, figures, signal }: LoadOptions,
  pages: readonly SiteFile[],
): Promise<void> {
  const clients = Array.from({ length: clientsCount }, (_, i) => openConnections(clientAddress(10 + i), ''))
  const running = new Set<Promise<void>>()
  await atRate(perS, signal, number => {
    const file =
      number % 20 === 0 ? { path: 'api/time', bytes: Buffer.from('ok') } : pages[(number * 7) % pages.length]!
    const client = number % clientsCount
    const manner = number % 5 === 0 ? 'http' : 'http kept'
    const done = read(clients[client]!, edgeFor(edges, client), { file, manner, figures: figures() })
    running.add(done)
    void done.then(() => running.delete(done))
  })
  await Promise.all(running)
  for (const client of clients) client.close()
}

interface Wanted {
  readonly file: SiteFile
  readonly manner: Manner
  readonly figures: Figures
}

async function read(connections: Connections, edge: NetworkEdge, wanted: Wanted): Promise<void> {
  const { file, figures } = wanted
  const startedAt = performance.now()
  figures.count++
  for (let attempt = 1; ; attempt++) {
    const outcome = await attemptRead(connections, edge, wanted)
    if (outcome === 'right') return void figures.ms.push(performance.now() - startedAt)
    if (outcome !== 'again' || attempt === attemptsMax)
      return fail(figures, `${edge.address}/${file.path}: ${outcome}`)
    figures.repeated++
  }
}

/** A request without an answer in time, of the visitor or of the origin. */
const timeoutStatus = new Set([408, 504])

/**
 * Resolves with `right`, with `again` where a browser or its user tries again, or with what is wrong. Browsers do if a
 * kept connection ends before the first byte.
 */
function attemptRead(
  connections: Connections,
  { address, httpPort: port }: NetworkEdge,
  { file, manner }: Wanted,
): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>()
  const parts: Buffer[] = []
  let status = 0
  let isReused = false
  const question = { manner, address, port, host: siteHost, path: `/${file.path}`, headers: {} }
  const cancel = connections.sendRequest(question, {
    connected(wasOpen) {
      isReused = wasOpen
    },
    head: code => {
      status = code
    },
    part: bytes => parts.push(bytes),
    end: () => {
      const body = Buffer.concat(parts)
      if (timeoutStatus.has(status)) resolve('again')
      else
        resolve(
          status === 200 && body.equals(file.bytes) ? 'right' : `status ${status}, ${body.length} bytes`,
        )
    },
    failed: why => resolve(isReused && status === 0 ? 'again' : why),
  })
  const timer = setTimeout(() => {
    resolve('again')
    cancel()
  }, deadlineMs)
  return promise.finally(() => clearTimeout(timer))
}

interface Query {
  readonly id: number
  readonly packet: Buffer
  readonly figures: Figures
  readonly startedAt: number
  sentAt: number
  /** Retransmission timeout. */
  waitMs: number
  isOverTcp: boolean
}

const questions = [
  { name: siteHost, type: types.A, hasAnswer: true },
  { name: siteHost, type: types.TXT, hasAnswer: true },
  { name: 'inxt', type: types.SOA, hasAnswer: true },
  { name: siteHost, type: types.MX, hasAnswer: false },
]
/** Resolvers wait between 0.4 and 2 s at first, then longer each time, or a late server would never recover. */
const repeatMs = 800
const waitFactor = 2
const truncatedBit = 2
const checkMs = 100

export async function resolveNames({ edges, perS, figures, signal }: LoadOptions): Promise<void> {
  const clients = await Promise.all(
    Array.from({ length: clientsCount }, (_, i) => openResolver(clientAddress(40 + i), edgeFor(edges, i))),
  )
  await atRate(perS, signal, number => clients[number % clientsCount]!.ask(number, figures()))
  await Promise.all(clients.map(client => client.close()))
}

async function openResolver(localAddress: string, { address, dnsPort }: NetworkEdge) {
  const socket = await openUdpClient(localAddress)
  const open = new Map<number, Query>()
  const packets = questions.map(({ name, type }) =>
    Buffer.from(
      encodeMessage({
        id: 0,
        flags: 0x0100,
        answers: [],
        authorities: [],
        additionals: [],
        questions: [{ name: parseName(name), type, class: 1 }],
      }),
    ),
  )
  const end = (query: Query, failure?: string): void => {
    open.delete(query.id)
    if (failure === undefined) query.figures.ms.push(performance.now() - query.startedAt)
    else fail(query.figures, `${address}: ${failure}`)
  }
  const send = (query: Query): void => {
    query.sentAt = performance.now()
    socket.send(query.packet, dnsPort, address)
  }
  const requestOverTcp = async (query: Query, question: (typeof questions)[number]): Promise<void> => {
    query.isOverTcp = true
    try {
      await queryDns({ ...question, server: address, port: dnsPort, timeoutMs: deadlineMs })
      end(query)
    } catch {
      // Above a limit of connections, for example. The query is repeated.
      query.isOverTcp = false
    }
  }
  socket.on('message', answer => {
    const query = open.get(answer.readUInt16BE(0))
    if (query === undefined || query.isOverTcp) return
    const question = questions[query.id % questions.length]!
    const isRight = (answer[3]! & 15) === 0 && answer.readUInt16BE(6) > 0 === question.hasAnswer
    if (isRight) end(query)
    // Above the rate limit, where repeated queries can get, resolvers continue over TCP.
    else if ((answer[2]! & truncatedBit) !== 0) void requestOverTcp(query, question)
    else end(query, `a wrong answer, ${answer.subarray(0, 12).toString('hex')}`)
  })
  let checkedAt = performance.now()
  const check = (): void => {
    const now = performance.now()
    const wasPaused = now - checkedAt > 2 * checkMs
    checkedAt = now
    // The answers may wait in the socket.
    if (wasPaused) return
    for (const query of open.values()) {
      if (query.isOverTcp || now - query.sentAt < query.waitMs) continue
      if (now - query.startedAt > deadlineMs) end(query, `no answer in ${deadlineMs / 1000} s`)
      else {
        query.figures.repeated++
        query.waitMs *= waitFactor
        send(query)
      }
    }
  }
  const timer = setInterval(check, checkMs)
  return {
    ask(number: number, figures: Figures): void {
      const id = number & 0xffff
      const packet = Buffer.from(packets[id % questions.length]!)
      packet.writeUInt16BE(id, 0)
      figures.count++
      const startedAt = performance.now()
      const query = { id, packet, figures, startedAt, sentAt: 0, waitMs: repeatMs, isOverTcp: false }
      open.set(id, query)
      send(query)
    },
    async close(): Promise<void> {
      while (open.size > 0) await delay(50)
      clearInterval(timer)
      socket.close()
    },
  }
}
