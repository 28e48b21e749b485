// Listening sockets that this process got from the one before it. Clients wait in their queues until a listener with
// the same address takes them. The process after this one gets the listeners in the same way.

import { closeSync } from 'node:fs'
import { SocketAddress } from 'node:net'
import { BroadcastChannel } from 'node:worker_threads'

export interface OpenSocket {
  readonly descriptor: number
  readonly transport: 'tcp' | 'udp'
  /** In inet_ntop(3) format. */
  readonly address: string
  readonly port: number
  /** Further sockets can bind its port (SO_REUSEPORT). */
  readonly isShared: boolean
}

const waiting = new Set<OpenSocket>()
const wildcards = ['0.0.0.0', '::']
const changesChannel = 'listeners'
/** A thread opens its listeners together. */
const gatherMs = 20

export function inheritSockets(sockets: readonly OpenSocket[]): void {
  for (const socket of sockets) waiting.add(socket)
}

/**
 * Returns `count` descriptors, one a thread, which the caller owns. With `mayJoin` there can be fewer, at a port that
 * the other threads can bind too. Returns none if the address or the number of threads has changed: the caller binds
 * the port, and the sockets that would prevent that are closed.
 */
export function takeSockets(
  transport: OpenSocket['transport'],
  at: Pick<OpenSocket, 'address' | 'port'>,
  count = 1,
  mayJoin = false,
): number[] {
  const ofPort = [...waiting].filter(one => one.transport === transport && one.port === at.port)
  if (ofPort.length === 0) return []
  const isIpv6 = at.address.includes(':')
  const { address } = new SocketAddress({ address: at.address, family: isIpv6 ? 'ipv6' : 'ipv4' })
  const same = ofPort.filter(one => one.address === address)
  if (same.length === count || (mayJoin && same.length < count && same[0]?.isShared)) {
    for (const socket of same) waiting.delete(socket)
    return same.map(socket => socket.descriptor)
  }
  const overlaps = (other: string): boolean =>
    other.includes(':') === isIpv6 &&
    (other === address || [other, address].some(one => wildcards.includes(one)))
  closeInheritedSockets(socket => ofPort.includes(socket) && overlaps(socket.address))
  return []
}

/** Gives up the sockets at these ports, for `inheritSockets` in another thread. */
export function passSockets(ports: readonly number[]): OpenSocket[] {
  return [...waiting].filter(socket => ports.includes(socket.port) && waiting.delete(socket))
}

/** Closes sockets that no listener has taken, so that their clients are refused and do not wait. */
export function closeInheritedSockets(matches: (socket: OpenSocket) => boolean = () => true): void {
  for (const socket of [...waiting].filter(matches)) {
    waiting.delete(socket)
    closeSync(socket.descriptor)
  }
}

/** Any thread calls this when it has opened or closed a listener of a running server. */
export function reportListenerChange(): void {
  const channel = new BroadcastChannel(changesChannel)
  channel.postMessage(undefined)
  channel.close()
}

/** Returns the function that ends the calls. */
export function onListenerChange(action: () => void): () => void {
  const channel = new BroadcastChannel(changesChannel).unref()
  let timer: NodeJS.Timeout | undefined
  channel.onmessage = () => {
    clearTimeout(timer)
    timer = setTimeout(action, gatherMs)
  }
  return () => {
    clearTimeout(timer)
    channel.close()
  }
}
