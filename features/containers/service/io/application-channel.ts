// Connects an edge to the container of an application on another machine, over the channel between edges.

import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { Fault } from '../../../../base/fault.ts'
import type { Peers } from '../../../../services/host.ts'
import { ingressSocket, splitTarget } from '../ingress-socket.ts'

export interface ChannelHost {
  readonly peers: Pick<Peers, 'channel'>
}

/** The applications of this machine. */
export interface LocalApplications {
  socketOf(name: string): string | undefined
  visited(name: string, edge: string): void
}

const service = 'application'

/** `name` may also be `INGRESS.NAME`. Faults: net/unreachable, app/failed. */
export function connectToApplication(
  host: ChannelHost,
  peer: string,
  name: string,
  timeoutMs: number,
  { isEager = false } = {},
): Promise<Duplex> {
  return host.peers.channel.connect(peer, service, name, { timeoutMs, isEager })
}

export function connectLocally(path: string): Duplex {
  return connect({ path, allowHalfOpen: true })
}

/** Accepts the streams of other edges. */
export function acceptApplicationStreams(
  host: ChannelHost,
  local: () => LocalApplications | undefined,
): void {
  const accept = (from: string, target: string): ((stream: Duplex) => void) => {
    const { name, ingress } = splitTarget(target)
    const path = local()?.socketOf(name)
    if (path === undefined) throw new Fault('app/failed', `${name} is not running here`)
    return stream => {
      const application = connectLocally(ingressSocket(path, ingress))
      stream.pipe(application).pipe(stream)
      stream.on('data', () => local()?.visited(name, from)).on('close', () => application.destroy())
      application.on('error', () => stream.destroy())
    }
  }
  host.peers.channel.listen(service, { accept: (from, name) => accept(from.peer, name) })
}
