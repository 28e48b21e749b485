// How a process on a server reaches the edge of that server. The registry has the edge's public address and ports, and
// many routers and clouds do not translate those for packets from the inside (no hairpin NAT, RFC 4787 §6).
//
// Only the destination of a socket changes. Keys are checked, and results are named, as for any other edge.

export interface OwnEdge {
  /** As registered. */
  readonly address: string
  /** Whether this machine has `address`, and so reaches a reverse proxy in front of the edge. */
  readonly hasAddress: boolean
  /** Whether a web server on this machine has the registered ports, and passes visitors on to the edge. */
  readonly hasFront?: boolean
  readonly listensAt: string
  /** The first are those of HTTP. */
  readonly ports: readonly { readonly registered: number; readonly listening: number }[]
}

interface Destination {
  readonly host: string
  readonly port: number
}

const listeners = new Map<string, Destination & Pick<OwnEdge, 'hasAddress' | 'hasFront'>>()
let ownAddress: string | undefined
let ownHttpPort: number | undefined
let isFixed = false

/** Makes the later connections of this process to the edge go to its listeners. */
export function useOwnEdge({ address, hasAddress, hasFront = false, listensAt: host, ports }: OwnEdge): void {
  if (isFixed) return
  ownAddress = address
  ownHttpPort = ports[0]?.registered
  const localPorts = ports.flatMap(({ registered, listening }) =>
    hasFront ? [registered, listening] : listening,
  )
  for (const port of localPorts) listeners.set(`${host} ${port}`, { host, port, hasAddress: true })
  for (const { registered, listening } of ports)
    listeners.set(`${address} ${registered}`, { host, port: listening, hasAddress, hasFront })
}

/** For the process of the edge itself, whose listeners stay where they are when its settings change. */
export function fixOwnEdge(): void {
  isFixed = true
}

/** Returns the registered address, or undefined on a machine without an edge. */
export function ownEdgeAddress(): string | undefined {
  return ownAddress
}

/** Returns undefined on a machine without an edge. */
export function ownEdgeEndpoint(): { address: string; httpPort: number } | undefined {
  return ownAddress && ownHttpPort ? { address: ownAddress, httpPort: ownHttpPort } : undefined
}

export function knowsOwnEdge(): boolean {
  return listeners.size > 0
}

/** Returns where to connect for a public address and port. Those of other servers stay as they are. */
export function reachedAt(host: string, port: number): Destination {
  const listener = listeners.get(`${host} ${port}`)
  return listener === undefined ? { host, port } : { host: listener.host, port: listener.port }
}

/** Like `reachedAt`, but a visit passes the reverse proxy on this machine, as those of browsers do. */
export function visitedAt(host: string, port: number): Destination {
  const listener = listeners.get(`${host} ${port}`)
  if (listener === undefined || listener.hasAddress) return { host, port }
  return { host: listener.host, port: listener.hasFront ? port : listener.port }
}

export function isOwnEdge(host: string, port: number): boolean {
  return listeners.has(`${host} ${port}`)
}

/** Whether this is the own edge, at an address that the machine does not have. */
export function isBehindNat(host: string, port: number): boolean {
  return listeners.get(`${host} ${port}`)?.hasAddress === false
}
