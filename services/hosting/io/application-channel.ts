// Connects an edge to the container of an application on another machine, over the channel between edges.

import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { Fault } from '../../../base/fault.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { tunnelOver } from '../../../edge/io/origin/websocket-tunnel.ts'
import { fieldValue } from '../../../edge/semantics/message.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { Host, Peers } from '../../host.ts'
import { acceptChannel, type ChannelKeys } from '../../io/secure-channel.ts'
import { acceptConnection } from '../../io/secure-socket.ts'
import { hostingApi } from '../api.ts'
import { ingressSocket, splitTarget } from '../ingress-socket.ts'

export interface ChannelHost extends Pick<Host, 'date'> {
  readonly peers: Pick<Peers, 'self' | 'members' | 'channel' | 'sign' | 'verify' | 'seal' | 'open'>
}

/** The applications of this machine. */
export interface LocalApplications {
  socketOf(name: string): string | undefined
  visited(name: string, edge: string): void
}

const service = 'application'
/** Edges close idle connections before this time. */
const idleMs = 600_000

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

/** Accepts the streams of other edges. The returned route does the same for edges of release 0.2.0. */
export function acceptApplicationStreams(
  host: ChannelHost,
  local: () => LocalApplications | undefined,
): Routes {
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
  return serve(
    hostingApi.connection,
    {
      caller: 'edge',
      check: ({ params, fields }) =>
        acceptChannel(keysOf(host), fieldValue(fields, 'authorization') ?? '', params['name']!),
    },
    ({ params, caller: { key, from } }) => {
      const take = accept(from, params.name)
      const { outside, secure } = acceptConnection(key)
      take(secure)
      return tunnelOver(outside, idleMs)
    },
  )
}

function keysOf({ peers, date }: ChannelHost): ChannelKeys {
  return {
    ...peers,
    now: date,
    verify: (peer, bytes, signature) =>
      peers.members().some(edge => edge.peer === peer) && peers.verify(peer, bytes, signature),
  }
}
