// Misuse over HTTP: costly requests, and connections that are held.

import { Agent, request } from 'node:http'
import { connect, type Socket } from 'node:net'
import { edgeApi } from '../../../base/api/edge.ts'
import { delay } from '../../../base/io/clock.ts'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import { encodeGrant } from '../../../registry-contract/signed/upload-grant.ts'
import { publisherApi } from '../../../services/publish/api/publisher.ts'
import { edgeFor, greedyName, type Misuse, siteHost } from './network.ts'
import { atRate } from './visitors.ts'

const interfacePerS = 100
const pagesPerS = 200
const compressedAtOnce = 4
/** Once they are compressed, files are sent as fast as they are requested. */
const compressPauseMs = 100
const streamsPerS = 20
const headsPerS = 20
const heldMax = 400

interface Call {
  readonly edge: NetworkEdge
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: Uint8Array
}

/** Resolves when the response has ended, with its status; 0 without a response. */
export function send(localAddress: string, agent: Agent, call: Call): Promise<number> {
  const { edge, path, headers, body } = call
  return new Promise(resolve => {
    const sent = request({
      host: edge.address,
      port: edge.httpPort,
      path,
      agent,
      localAddress,
      method: body === undefined ? 'GET' : 'POST',
      headers: { host: edge.address, ...headers },
    })
    sent.on('error', () => resolve(0))
    sent.on('response', response => {
      response.on('error', () => {})
      response.on('close', () => resolve(response.statusCode!)).resume()
    })
    sent.end(body)
  })
}

export async function requestInterface({ target, address, signal, count }: Misuse): Promise<void> {
  const agent = new Agent({ keepAlive: true, maxSockets: 50 })
  await atRate(interfacePerS * target.rate, signal, number => {
    const terms = { name: greedyName, root: 'bafkqaaa0000', untilAt: Date.now() + 60_000 + number }
    const authorization = encodeGrant({ ...terms, signature: `0x${'11'.repeat(64)}1b` })
    const calls: Omit<Call, 'edge'>[] = [
      { path: edgeApi.status.path },
      { path: `${edgeApi.records.path}?key=name/inxt/n${number}` },
      { path: `/inxt/holders/bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy` },
      { path: publisherApi.missing.path, headers: { authorization }, body: Buffer.from('{"cids":[]}') },
    ]
    void send(address, agent, {
      edge: edgeFor(target.network.edges, number),
      ...calls[number % calls.length]!,
    })
    count()
  })
  agent.destroy()
}

export async function requestPages({ target, address, signal, count }: Misuse): Promise<void> {
  const agent = new Agent({ keepAlive: true, maxSockets: 50 })
  await atRate(pagesPerS * target.rate, signal, number => {
    const path = number % 10 === 0 ? `/inside/${number}` : `/missing/${number}`
    void send(address, agent, {
      edge: edgeFor(target.network.edges, number),
      path,
      headers: { host: siteHost },
    })
    count()
  })
  agent.destroy()
}

/** Refuses uncompressed files, so that each request must wait for its compression. */
export async function compressAll({ target, address, signal, count }: Misuse): Promise<void> {
  const agent = new Agent({ keepAlive: true })
  const { scripts, network } = target
  const run = async (first: number): Promise<void> => {
    for (let number = first; !signal.aborted; number += compressedAtOnce) {
      const path = `/${scripts[number % scripts.length]!}`
      const headers = { host: siteHost, 'accept-encoding': 'br, identity;q=0' }
      await send(address, agent, { edge: edgeFor(network.edges, first), path, headers })
      count()
      await delay(compressPauseMs / target.rate, signal)
    }
  }
  await Promise.all(Array.from({ length: compressedAtOnce }, (_, i) => run(i)))
  agent.destroy()
}

/** Opens event streams at the origin of the site and keeps them. */
export function holdOrigin(misuse: Misuse): Promise<void> {
  return hold(misuse, {
    perS: streamsPerS,
    portOf: edge => edge.httpPort,
    text: `GET /api/events HTTP/1.1\r\nHost: ${siteHost}\r\n\r\n`,
  })
}

/** Sends the beginning of requests only. */
export function holdRequests(misuse: Misuse): Promise<void> {
  return hold(misuse, {
    perS: headsPerS,
    portOf: edge => edge.httpPort,
    text: `GET / HTTP/1.1\r\nHost: ${siteHost}\r\nX-Slow: `,
  })
}

interface Held {
  readonly perS: number
  readonly portOf: (edge: NetworkEdge) => number
  readonly text: string
}

/** Opens connections, sends `text`, and keeps as many as the edges allow. */
export async function hold({ target, address, signal, count }: Misuse, held: Held): Promise<void> {
  const open = new Set<Socket>()
  await atRate(held.perS * target.rate, signal, number => {
    if (open.size >= heldMax) return
    const edge = edgeFor(target.network.edges, number)
    const socket = connect({ host: edge.address, port: held.portOf(edge), localAddress: address })
    open.add(socket)
    socket.on('error', () => {}).on('close', () => open.delete(socket))
    socket.resume().write(held.text)
    count()
  })
  for (const socket of open) socket.destroy()
}
