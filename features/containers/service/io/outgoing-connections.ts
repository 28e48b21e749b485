// Makes the outgoing TCP connections of an application, and answers or forwards its DNS queries.
//
// Both arrive through the forwarder (outgoing-rules.ts). The edge checks the address that it connects to, so a name
// that leads into a private network changes nothing.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, isIPv6, type Socket } from 'node:net'
import { inTurn } from '../../../../base/concurrency/in-turn.ts'
import { readExactly } from '../../../../base/io/read-exactly.ts'
import { decodeDestination, destinationBytes, dnsPort, outgoingPort } from '../outgoing-rules.ts'
import type { PodNetwork } from '../privileged/container-operations.ts'
import { framed, readMessage } from './dns-frames.ts'
import type { Outgoing, WayOut } from './links.ts'
import { answerServiceName, readLookUp } from './pod-dns.ts'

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
  hosts: PodNetwork['hosts'],
  report: Report,
): WayOut[] {
  const seldom = withoutRepeats(report)
  const dns = (ask: Ask) => ({
    address: bridgeAddress,
    port: dnsPort,
    accept: (socket: Socket) =>
      void passQueries(socket, ask, { outgoing, hosts }, seldom).catch(() => socket.destroy()),
  })
  return [
    {
      address: '0.0.0.0',
      port: outgoingPort,
      accept: socket => void passConnection(socket, outgoing, seldom).catch(() => socket.destroy()),
    },
    dns(askByTcp),
    { ...dns(askByUdp), isUdp: true },
  ]
}

/** Says why an application may not connect to an IPv4 address, and what to do. */
function refusalOf(outgoing: Outgoing | undefined, address: string, isOfSites: boolean): string | undefined {
  if (outgoing === undefined) return closedText
  // Origins may be allowed there. Linux takes 0.0.0.0 for the loopback interface too.
  if (/^(0|127)\./.test(address)) return 'the loopback interface of the machine is never reached'
  if (isOfSites || outgoing.permits(address)) return undefined
  return (
    `it is a private address, or a port of an edge that serves no sites; the operator allows a private address ` +
    `by adding ${address}/32 to origin.privateNetworks`
  )
}

async function passConnection(socket: Socket, outgoing: Outgoing | undefined, report: Report): Promise<void> {
  const { address, port } = decodeDestination(await readExactly(socket, destinationBytes))
  const route = outgoing?.routeToSites?.(address, port)
  const refusal = refusalOf(outgoing, address, route !== undefined)
  if (refusal !== undefined) {
    report(`the connection to ${address}:${port} was refused: ${refusal}`)
    return void socket.destroy()
  }
  const options = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs }
  const server = connect({ host: address, port, timeout: connectMs, ...options, ...route })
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
  { outgoing, hosts }: { outgoing: Outgoing | undefined; hosts: PodNetwork['hosts'] },
  report: Report,
): Promise<void> {
  socket.setTimeout(dnsIdleMs, () => socket.destroy())
  for (;;) {
    const query = await readMessage(socket)
    const asked = readLookUp(query)
    // A name server may trust the machine with updates and zone transfers. An application gets neither.
    if (asked === undefined || transferTypes.includes(asked.type)) return void socket.destroy()
    const answer =
      answerServiceName(asked, hosts) ?? (outgoing && (await lookUp(outgoing.nameServers(), ask, query)))
    if (answer === undefined)
      report(`a DNS lookup failed: ${outgoing ? 'no resolver of the machine answers' : closedText}`)
    if (!socket.write(framed(answer ?? failureFor(query)))) await once(socket, 'drain')
  }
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
