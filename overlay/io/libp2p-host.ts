// A libp2p host (TCP, Noise, Yamux) with the peer's own key.
//
// Discovery, DHT and relays are off: membership already knows the address of every peer. libp2p's limit of five
// inbound connections per second and host is off as well, because peers on one machine share a host: when
// twenty peers started together, a quarter of their dials failed. Instead, each client network can hold an
// eighth of all connections, unfinished handshakes included.

import { identify } from '@libp2p/identify'
import { noise } from '@libp2p/noise'
import { ping } from '@libp2p/ping'
import { createLibp2p, type Libp2p } from 'libp2p'
import type { Address } from '../peer-address.ts'
import type { Identity } from './identity.ts'
import { OverlayPort } from './overlay-port.ts'
import { quietYamux } from './quiet-yamux.ts'

export type Host = { readonly node: Libp2p; readonly address: Address; close(): Promise<void> }

export type HostOptions = Address & {
  identity: Identity
  /** The host listens here if `host` is the address of a NAT in front of this machine. */
  listenHost?: string
  connectionsMax?: number
  /** Maximum inbound connections from one /24 or /56. Defaults to an eighth of the total. */
  connectionsPerNetworkMax?: number
  /** Runs before the host accepts connections, so that no peer finds a protocol missing. */
  prepare?: (node: Libp2p, port: OverlayPort) => Promise<void>
}

/** Limits what a paused stream buffers. libp2p resets a stream that buffers more than 4 MiB. */
const streamWindowBytes = 2 * 1024 * 1024

/** Streams that arrive with the end of the handshake. libp2p's default of 10 breaks the connection for a burst. */
const earlyStreamsMax = 1000

/** libp2p reads the record of a peer when it tells the protocols that the peer has left. */
const forgetMs = 2000

/** Port 0 selects any free port. Throws `net/port-taken`, or `config/invalid` for an unusable address. */
export async function openHost(options: HostOptions): Promise<Host> {
  const { identity, host, port, listenHost = host, connectionsMax = 1024 } = options
  const { connectionsPerNetworkMax = Math.ceil(connectionsMax / 8) } = options
  const overlayPort = new OverlayPort({ key: identity.key, connectionsMax, connectionsPerNetworkMax })
  const node = await createLibp2p({
    privateKey: identity.privateKey,
    start: false,
    addresses: { listen: [`/ip4/${listenHost}/tcp/${port}`] },
    transports: [overlayPort.transport],
    connectionEncrypters: [noise()],
    streamMuxers: [
      quietYamux({
        maxEarlyStreams: earlyStreamsMax,
        streamOptions: { maxStreamWindowSize: streamWindowBytes },
      }),
    ],
    connectionManager: {
      maxConnections: connectionsMax,
      inboundConnectionThreshold: Number.POSITIVE_INFINITY,
      maxIncomingPendingConnections: connectionsMax / 4,
      dialTimeout: 3000,
      reconnectRetries: 0,
    },
    // Membership detects a dead peer within seconds. This ping only finds broken connections between live
    // peers. Each ping opens a stream; an interval of 10 s took a fifth of an idle edge's CPU time.
    // A late ping closes the connection, and its round trips queue behind other data: 5 s, the default, is too short.
    connectionMonitor: { pingInterval: 30_000, pingTimeout: { minTimeout: 15_000, maxTimeout: 15_000 } },
    services: { identify: identify(), ping: ping() },
  })
  forgetLeavers(node)
  await options.prepare?.(node, overlayPort)
  await node.start()
  const bound = await overlayPort.listen({ host: listenHost, port }).catch(async error => {
    await node.stop()
    throw error
  })
  return {
    node,
    address: { host, port: bound },
    close: async () => {
      await node.stop()
    },
  }
}

/** libp2p keeps a record of every peer that has ever connected, and each command connects with a new key. */
function forgetLeavers(node: Libp2p): void {
  node.addEventListener('peer:disconnect', ({ detail: peer }) => {
    const forget = (): void => {
      if (node.getConnections(peer).length === 0) node.peerStore.delete(peer).catch(() => {})
    }
    setTimeout(forget, forgetMs).unref()
  })
}
