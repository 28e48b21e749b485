// What Linux knows about the TCP connections of this machine. Only sock_diag(7) has it, which the program `ss` reads.

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { Shell } from '../../base/io/shell.ts'
import type { Connections, Transfer } from '../../resolver/selection/link-load.ts'

interface Witness {
  readonly address: string
  readonly httpPort: number
}

interface TcpConnection extends Transfer {
  readonly localPort: number
  readonly minRttMs: number
}

/** Allows for one lost packet. */
const handshakeMs = 2500
const waitingBytesMin = 4096
const loopback = /^(\[::ffff:)?127\.|^\[::1]$/
const states = ['state', 'established', 'state', 'fin-wait-1']

const open = ({ address, httpPort }: Witness): Socket => connect(httpPort, address).on('error', () => {})

/** Opens connections to `witnesses` first, whose round trips no process can lengthen. Without `ss` it finds nothing. */
export async function readConnections(
  shell: Shell,
  witnesses: readonly (Witness | undefined)[],
): Promise<Connections> {
  const sockets = witnesses.map(edge => (edge ? [open(edge), open(edge)] : []))
  try {
    const opened = (socket: Socket) => once(socket, 'connect', { signal: AbortSignal.timeout(handshakeMs) })
    await Promise.allSettled(sockets.flat().map(opened))
    const all = parseConnections(await shell.run('ss', '-HOtni', ...states).catch(() => ''))
    const rttOf = (socket: Socket): number[] =>
      all.flatMap(({ localPort, address, minRttMs }) =>
        localPort === socket.localPort && address === socket.remoteAddress ? minRttMs || [] : [],
      )
    return {
      transfers: all.filter(({ bytes, address }) => bytes >= waitingBytesMin && !loopback.test(address)),
      roundTripsMs: sockets.map(ofEdge => ofEdge.flatMap(rttOf)),
    }
  } finally {
    for (const socket of sockets.flat()) socket.destroy()
  }
}

function parseConnections(text: string): TcpConnection[] {
  const rows = text.matchAll(/^\S+ +\d+ +(\d+) +\S+:(\d+) +(\S+):(\d+)(.*)$/gm)
  return Array.from(rows, ([, bytes, localPort, address, port, details]) => ({
    address: address!,
    port: port!,
    bytes: Number(bytes),
    localPort: Number(localPort),
    minRttMs: Number(/ minrtt:([\d.]+)/.exec(details!)?.[1]),
    // The share of its sending time in which the connection had filled the window of the receiver.
    waitsForReceiver: Number(/ rwnd_limited:\d+ms\(([\d.]+)%/.exec(details!)?.[1]) >= 50,
  }))
}
