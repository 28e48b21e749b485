// Makes the outgoing TCP connections of an application, and passes its DNS queries on to the machine's resolvers.
//
// Both arrive through the forwarder (outgoing-rules.ts). The edge checks the address that it connects to, so a name
// that leads into a private network changes nothing.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, isIPv6, type Socket } from 'node:net'
import { inTurn } from '../../../base/concurrency/in-turn.ts'
import { decodeDestination, destinationBytes, dnsPort, outgoingPort } from '../outgoing-rules.ts'
import { framed, readExactly, readMessage } from './dns-frames.ts'
import type { Outgoing, WayOut } from './links.ts'

type Report = (text: string) => void
type Ask = (host: string, port: number, query: Buffer) => Promise<Buffer>

const connectMs = 30_000
const keepAliveMs = 60_000
/** The resolver of glibc asks again after five seconds. */
const queryMs = 2000
const dnsIdleMs = 10_000
/** A program that tries again and again must not push everything else out of the log. */
const repeatMs = 60_000
const reportedMax = 20
/** IXFR and AXFR. */
const transferTypes = [251, 252]

const closedText =
  'this machine allows no direct connections; they need a private network, nftables and hosting.internet'

/** `report` writes a line to the application's log. Without `outgoing`, everything is refused. */
export function outgoingWays(
  outgoing: Outgoing | undefined,
  bridgeAddress: string,
  report: Report,
): WayOut[] {
  const seldom = withoutRepeats(report)
  const accepting = (serve: (socket: Socket) => Promise<void>) => (socket: Socket) =>
    void serve(socket).catch(() => socket.destroy())
  const dns = (ask: Ask) => ({
    address: bridgeAddress,
    port: dnsPort,
    accept: accepting(socket => passQueries(socket, ask, outgoing, seldom)),
  })
  return [
    {
      address: '0.0.0.0',
      port: outgoingPort,
      accept: accepting(one => passConnection(one, outgoing, seldom)),
    },
    dns(askByTcp),
    { ...dns(askByUdp), isUdp: true },
  ]
}

/** Says why an application may not connect to an IPv4 address, and what to do. */
function refusalOf(outgoing: Outgoing | undefined, address: string): string | undefined {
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

async function passQueries(
  socket: Socket,
  ask: Ask,
  outgoing: Outgoing | undefined,
  report: Report,
): Promise<void> {
  socket.setTimeout(dnsIdleMs, () => socket.destroy())
  for (;;) {
    const query = await readMessage(socket)
    if (!isLookUp(query)) return void socket.destroy()
    const answer = outgoing && (await lookUp(outgoing.nameServers(), ask, query))
    if (outgoing === undefined) report(`a name was not looked up: ${closedText}`)
    else if (answer === undefined) report('a name was not looked up: no resolver of the machine answers')
    if (!socket.write(framed(answer ?? failureFor(query)))) await once(socket, 'drain')
  }
}

/** A name server may trust the machine with updates and zone transfers. An application gets neither. */
function isLookUp(query: Buffer): boolean {
  // RFC 1035 §4.1: a standard query has one question, whose type follows its name.
  if ((query[2]! & 0xf8) !== 0 || query.readUInt16BE(4) !== 1) return false
  let at = 12
  while (query[at]! > 0 && query[at]! < 64) at += query[at]! + 1
  return query[at] === 0 && at + 3 <= query.length && !transferTypes.includes(query.readUInt16BE(at + 1))
}

function lookUp(servers: readonly string[], ask: Ask, query: Buffer): Promise<Buffer | undefined> {
  const askServer = (server: string): Promise<Buffer> => {
    const [, host = server, port = dnsPort] = /^\[?([\d.]+|[^\]]+(?=\]))\]?:(\d+)$/.exec(server) ?? []
    return ask(host, Number(port), query)
  }
  const rules = { isPassedOver: () => true, nobody: new Error('the machine has no resolver') }
  return inTurn(servers, askServer, rules).catch(() => undefined)
}

async function askByUdp(host: string, port: number, query: Buffer): Promise<Buffer> {
  const udp = createSocket({ type: isIPv6(host) ? 'udp6' : 'udp4' })
  udp.on('error', () => {}).connect(port, host, (error?: Error) => error ?? udp.send(query))
  const [answer] = await once(udp, 'message', { signal: AbortSignal.timeout(queryMs) }).finally(() =>
    udp.close(),
  )
  return answer
}

function askByTcp(host: string, port: number, query: Buffer): Promise<Buffer> {
  const tcp = connect({ host, port, signal: AbortSignal.timeout(queryMs) }).on('error', () => {})
  tcp.write(framed(query))
  return readMessage(tcp).finally(() => tcp.destroy())
}

/** Returns the query as a response with the code SERVFAIL. */
function failureFor(query: Buffer): Buffer {
  const response = Buffer.from(query)
  response.writeUInt16BE(0x8082 | (query.readUInt16BE(2) & 0x0100), 2)
  return response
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
