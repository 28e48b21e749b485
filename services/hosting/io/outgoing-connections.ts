// Makes the outgoing TCP connections of an application, and passes its DNS queries on to the machine's resolvers.
//
// Both arrive through the forwarder (outgoing-rules.ts). The edge checks the address that it connects to, so a name that
// leads into a private network changes nothing.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, isIPv6, type Socket } from 'node:net'
import { decodeDestination, destinationBytes, dnsPort, outgoingPort } from '../outgoing-rules.ts'
import type { Outgoing, WayOut } from './links.ts'

type Report = (text: string) => void

const connectMs = 30_000
const keepAliveMs = 60_000
/** The resolver of glibc asks again after five seconds. */
const queryMs = 2000
const dnsIdleMs = 10_000
const dnsHeaderBytes = 12
/** A program that tries again and again must not push everything else out of the log. */
const repeatMs = 60_000
const reportedMax = 20

const closedText =
  'this machine allows no outgoing connections; its operator decides that by hosting.internet'

/** `report` writes a line to the application's log. Without `outgoing`, everything is refused. */
export function outgoingWays(
  outgoing: Outgoing | undefined,
  bridgeAddress: string,
  report: Report,
): WayOut[] {
  const seldom = withoutRepeats(report)
  const way = (address: string, port: number, serve: typeof passQueries): WayOut => ({
    address,
    port,
    accept: socket => void serve(socket, outgoing, seldom).catch(() => socket.destroy()),
  })
  return [way('0.0.0.0', outgoingPort, passConnection), way(bridgeAddress, dnsPort, passQueries)]
}

/** Says why an application may not connect to an IPv4 address, and what to do. */
export function refusalOf(outgoing: Outgoing | undefined, address: string): string | undefined {
  if (outgoing === undefined) return closedText
  // Origins may be allowed there. Linux takes 0.0.0.0 for the loopback interface too.
  if (/^(0|127)\./.test(address)) return 'the loopback interface of the machine is never reached'
  if (outgoing.permits(address)) return undefined
  return (
    `it is a private address, or that of an edge; the operator allows a private one by adding ${address}/32 to ` +
    'origin.privateNetworks, and external_links leads to your other applications'
  )
}

async function passConnection(socket: Socket, outgoing: Outgoing | undefined, report: Report): Promise<void> {
  const { address, port } = decodeDestination(await readExactly(socket, destinationBytes))
  const refusal = refusalOf(outgoing, address)
  if (refusal !== undefined) {
    report(`the connection to ${address}:${port} was refused: ${refusal}`)
    return void socket.destroy()
  }
  const options = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs }
  const server = connect({ host: address, port, timeout: connectMs, ...options })
  socket.on('close', () =>
    socket.readableEnded && !server.connecting ? server.destroySoon() : server.destroy(),
  )
  server.once('timeout', () => server.destroy(new Error('it does not answer')))
  server.on('error', () => socket.destroy())
  await once(server, 'connect').catch((error: NodeJS.ErrnoException) => {
    report(`the connection to ${address}:${port} failed: ${error.code ?? error.message}`)
    throw error
  })
  server.setTimeout(0)
  socket.pipe(server).pipe(socket)
}

/** Each message has its length before it, as over TCP (RFC 1035 §4.2.2). */
async function passQueries(socket: Socket, outgoing: Outgoing | undefined, report: Report): Promise<void> {
  socket.setTimeout(dnsIdleMs, () => socket.destroy())
  for (;;) {
    const query = await readMessage(socket)
    const answer = outgoing && (await askInTurn(outgoing.nameServers(), query))
    if (outgoing === undefined) report(`a name was not looked up: ${closedText}`)
    else if (answer === undefined) report('a name was not looked up: no resolver of the machine answers')
    if (!socket.write(framed(answer ?? failureFor(query)))) await once(socket, 'drain')
  }
}

async function askInTurn(servers: readonly string[], query: Buffer): Promise<Buffer | undefined> {
  for (const server of servers) {
    const [, host = server, port = dnsPort] = /^\[?([\d.]+|[^\]]+(?=\]))\]?:(\d+)$/.exec(server) ?? []
    const answer = await ask(host, Number(port), query).catch(() => undefined)
    if (answer !== undefined) return answer
  }
  return undefined
}

/** A truncated answer is asked for again over TCP. The forwarder truncates it for a client that needs that. */
async function ask(host: string, port: number, query: Buffer): Promise<Buffer> {
  const signal = AbortSignal.timeout(queryMs)
  const udp = createSocket({ type: isIPv6(host) ? 'udp6' : 'udp4' })
  udp.on('error', () => {}).connect(port, host, (error?: Error) => error ?? udp.send(query))
  const [answer] = (await once(udp, 'message', { signal }).finally(() => udp.close())) as [Buffer]
  if ((answer[2]! & 0x02) === 0) return answer
  const tcp = connect({ host, port, signal }).on('error', () => {})
  tcp.write(framed(query))
  return readMessage(tcp).finally(() => tcp.destroy())
}

/** Returns the query as a response with the code SERVFAIL. */
function failureFor(query: Buffer): Buffer {
  const response = Buffer.from(query)
  response.writeUInt16BE(0x8082 | (query.readUInt16BE(2) & 0x0100), 2)
  return response
}

function framed(message: Buffer): Buffer {
  return Buffer.concat([Uint8Array.of(message.length >> 8, message.length & 0xff), message])
}

async function readMessage(socket: Socket): Promise<Buffer> {
  const bytes = (await readExactly(socket, 2)).readUInt16BE()
  if (bytes < dnsHeaderBytes) throw new RangeError('a DNS message is too short')
  return readExactly(socket, bytes)
}

/** Rejects if the socket ends before. */
function readExactly(socket: Socket, bytes: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const read = (): void => {
      const found: Buffer | null = socket.read(bytes)
      if (found === null && !socket.destroyed && !socket.readableEnded) return
      socket.off('readable', read).off('close', read).off('end', read)
      if (found?.length === bytes) resolve(found)
      else reject(new RangeError('the connection has ended'))
    }
    socket.on('readable', read).on('close', read).on('end', read)
    read()
  })
}

function withoutRepeats(report: Report): Report {
  const reported = new Set<string>()
  let sinceAt = performance.now()
  return text => {
    if (performance.now() > sinceAt + repeatMs) {
      reported.clear()
      sinceAt = performance.now()
    }
    if (reported.has(text) || reported.size >= reportedMax) return
    reported.add(text)
    report(text)
  }
}
