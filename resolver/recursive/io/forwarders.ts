// Connections to forwarders: UDP with TCP for long answers, TCP, TLS (RFC 7858) and HTTPS (RFC 8484).
//
// The name in the certificate of an address follows a #, as in unbound: tls://9.9.9.9#dns.quad9.net. A port follows a
// colon, or an @ as there. `following-forwarders.ts` has those whose addresses may change.

import { connect as connectTcp, isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { createHttpClient } from '../../../base/io/http-client.ts'
import { queryPacket, replyTo } from '../../delegation/io/query-packet.ts'
import { ServerClient } from '../../delegation/io/query-server.ts'
import { tcpForm } from '../../delegation/known-server.ts'
import { ServerTimes } from '../../delegation/server-response-times.ts'
import { messageMedia } from '../../doh/doh-message.ts'
import { flagBits } from '../../wire/header.ts'
import type { Message } from '../../wire/message.ts'
import type { Name } from '../../wire/name.ts'
import { createFramer, frame } from '../../wire/stream-frame.ts'
import { overdueMs } from '../query-forwarders.ts'
import { fileForwarder, type LookUpHost, namedForwarder, type OpenForwarder } from './following-forwarders.ts'

/** Sets CD, because answers are validated here and the forwarder need not do it. */
const queryOptions = { dnssecOk: true, flags: flagBits.RD | flagBits.CD }
const standardPorts = { udp: 53, tcp: 53, tls: 853, https: 443 } as const
/** Over a satellite, a new connection with TLS and its first answer take 3 s. */
const timeoutMs = 4400
/** Servers close idle connections after some 10 s; a closed one costs a new handshake, not an answer. */
const idleMs = 8000

interface Target {
  readonly label: string
  readonly kind: keyof typeof standardPorts
  readonly address: string
  readonly port: number
  /** Name that the certificate must match. */
  readonly host: string
  readonly path: string
}

/** `lookUp` finds the address of a forwarder that is given by its host name. Throws Fault `input/invalid`. */
export function openForwarder(text: string, lookUp: LookUpHost = async () => undefined): OpenForwarder {
  if (/^(file:\/\/)?\//.test(text)) {
    const file = text.replace(/^file:\/\//, '')
    return fileForwarder(file, address =>
      openTarget(targetIn(address.includes(':') ? `[${address}]` : address)!),
    )
  }
  const target = targetIn(text)
  if (target === undefined) {
    throw new Fault('input/invalid', `the forwarder ${text}: must be the address of a resolver`, {
      hint: 'For example 192.168.1.1, tls://9.9.9.9#dns.quad9.net, https://dns.google/dns-query or /etc/resolv.conf',
    })
  }
  if (isIP(target.address) !== 0) return openTarget(target)
  return namedForwarder(text, target.address, lookUp, address => openTarget({ ...target, address }))
}

function openTarget(target: Target): OpenForwarder {
  if (target.kind === 'udp') return plainForwarder(target)
  return target.kind === 'https' ? httpsForwarder(target) : streamForwarder(target, target.kind === 'tls')
}

const schemePattern = /^(udp|tcp|tls|https):\/\/([^/#]+)(\/[^#]*)?(?:#([\w.-]+))?$/

function targetIn(text: string): Target | undefined {
  const isPlain = !/^\w+:\/\//.test(text)
  const [, scheme, authority, path = '/dns-query', name] =
    schemePattern.exec(isPlain ? `udp://${text}` : text) ?? []
  if (authority === undefined) return undefined
  const kind = scheme as Target['kind']
  const [, bracketed, plain = '', digits] =
    /^(?:\[([^\]]+)\]|([^:@]+))(?:[:@](\d{1,5}))?$/.exec(authority) ?? []
  const address = isIP(authority) === 6 ? authority : (bracketed ?? plain)
  const port = digits === undefined ? standardPorts[kind] : Number(digits)
  // A single word is more likely a mistake than a host.
  const isHost = isIP(address) !== 0 || (bracketed === undefined && hostPattern.test(address))
  if (!isHost || port === 0 || port > 65_535) return undefined
  return { label: text, kind, address, port, host: name ?? address, path }
}

const hostPattern = /^(?=.*[a-z])[\w-]+(\.[\w-]+)+\.?$/i

function plainForwarder({ label, address, port }: Target): OpenForwarder {
  const times = new ServerTimes(overdueMs)
  const client = new ServerClient({
    port,
    times,
    lateMs: timeoutMs,
    addressOf: () => address,
    ...queryOptions,
  })
  return {
    label,
    ask: (name, type, limitMs) => client.ask({ server: address, name, type }, Math.min(timeoutMs, limitMs)),
    close: () => client.close(),
  }
}

function answerIn(query: Uint8Array, bytes: Uint8Array): Message | undefined {
  const reply = replyTo(query, bytes, false)
  return typeof reply === 'object' ? reply : undefined
}

function httpsForwarder({ label, address, port, host, path }: Target): OpenForwarder {
  const client = createHttpClient({ connectionsMax: 8, idleConnectionMs: idleMs, address })
  const url = `https://${isIP(host) === 6 ? `[${host}]` : host}:${port}${path}`
  const headers = { 'content-type': messageMedia, accept: messageMedia }
  return {
    label,
    async ask(name, type, limitMs) {
      // RFC 8484 §4.1 recommends id 0 for HTTP caches; a random one does not help an answer that TLS protects.
      const body = queryPacket(name, type, queryOptions, tcpForm).fill(0, 0, 2)
      const answer = await client
        .request(url, {
          method: 'POST',
          headers,
          body,
          bytesMax: 65_535,
          totalMs: Math.min(timeoutMs, limitMs),
        })
        .catch(() => undefined)
      return answer?.status === 200 && answer.body ? answerIn(body, answer.body) : undefined
    },
    close: client.close,
  }
}

interface Waiting {
  readonly query: Uint8Array
  readonly resolve: (answer: Message | undefined) => void
}

/** Many queries share a connection (RFC 7766 §6.2.1). */
function streamForwarder({ label, address, port, host }: Target, isTls: boolean): OpenForwarder {
  let socket: Socket | undefined
  let isClosed = false
  const waiting = new Map<number, Waiting>()
  const open = (): Socket => {
    const servername = isIP(host) === 0 ? host : ''
    const made = isTls
      ? connectTls({ host: address, port, servername, ALPNProtocols: ['dot'] })
      : connectTcp({ host: address, port, noDelay: true })
    const framer = createFramer()
    made.setTimeout(idleMs, () => made.destroy())
    made.on('error', () => {})
    made.on('close', () => {
      if (socket !== made) return
      socket = undefined
      for (const { resolve } of waiting.values()) resolve(undefined)
      waiting.clear()
    })
    made.on('data', chunk => {
      framer.push(chunk)
      for (let bytes = framer.next(); bytes !== undefined; bytes = framer.next()) {
        const found = bytes.length < 2 ? undefined : waiting.get((bytes[0]! << 8) | bytes[1]!)
        const answer = found && answerIn(found.query, bytes)
        if (answer !== undefined) found!.resolve(answer)
      }
    })
    return made
  }
  const askOnce = async (name: Name, type: number, limitMs: number): Promise<Message | undefined> => {
    let query = queryPacket(name, type, queryOptions, tcpForm)
    while (waiting.has(query.readUInt16BE(0))) query = queryPacket(name, type, queryOptions, tcpForm)
    const id = query.readUInt16BE(0)
    const { promise, resolve } = Promise.withResolvers<Message | undefined>()
    waiting.set(id, { query, resolve })
    socket ??= open()
    const [used, bytesBefore] = [socket, socket.bytesRead]
    const timer = setTimeout(() => {
      resolve(undefined)
      // Further queries would keep a dead connection from ever being idle.
      if (used.bytesRead === bytesBefore && limitMs > overdueMs) used.destroy()
    }, limitMs)
    used.write(frame(query))
    return promise.finally(() => {
      clearTimeout(timer)
      waiting.delete(id)
    })
  }
  return {
    label,
    async ask(name, type, limitMs) {
      const endsAt = realClock.now() + Math.min(timeoutMs, limitMs)
      const answer = await askOnce(name, type, endsAt - realClock.now())
      // The forwarder may have closed an idle connection at the same moment.
      const leftMs = endsAt - realClock.now()
      return answer ?? (leftMs > 0 && !isClosed ? askOnce(name, type, leftMs) : undefined)
    },
    close() {
      isClosed = true
      socket?.destroy()
    },
  }
}
