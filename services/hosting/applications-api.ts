// The HTTP interface of applications: the state of an application for everybody, and the way into a container for other
// edges.

import { type AppResponse, hostingApi } from '../../base/api/hosting.ts'
import { Fault } from '../../base/fault.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { tunnelOver } from '../../edge/io/origin/websocket-tunnel.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import type { CallerCheck } from '../../edge/serve-route.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Peers } from '../host.ts'
import { acceptChannel, type ChannelKeys } from '../io/secure-channel.ts'
import { channelTo } from '../io/secure-socket.ts'
import type { FindApplication } from './applications.ts'
import type { InstanceStates } from './instance-states.ts'
import type { Runner } from './io/run-applications.ts'

/** Edges close idle connections before that. */
const idleMs = 600_000

export function applicationRoute(peers: Peers, find: FindApplication, states: InstanceStates): Routes {
  return serve(hostingApi.application, async ({ params: { name }, signal }) => {
    const found = await find(name, signal)
    if (found === undefined) throw new Fault('name/invalid', `there is no application ${name}`)
    const { root, application } = found
    await states.refresh(name, application.machines)
    const machines = application.machines.map(peer => {
      const edge = peers.members().find(one => one.peer === peer)?.address ?? peer
      const answer = states.answerOf(name, peer) ?? { state: 'silent' as const, root: '', why: '' }
      return { peer, edge, rttMs: peers.rttMs(peer) ?? null, ...answer }
    })
    return { name, root, count: application.count, machines }
  })
}

export const notHere: AppResponse = { state: 'refused', root: '', why: 'this machine runs no applications' }

export function appRoutes(runner: () => Runner | undefined, keys: ChannelKeys): Routes {
  const edges: CallerCheck<'edge', ReturnType<typeof acceptChannel>> = {
    caller: 'edge',
    check: ({ params, fields }) =>
      acceptChannel(keys, fieldValue(fields, 'authorization') ?? '', params['name']!),
  }
  return {
    ...serve(hostingApi.volume, ({ params }) => {
      const stream = runner()?.readVolume(params.name, params.hash)
      if (stream === undefined) throw new Fault('content/missing', notHere.why)
      return stream
    }),
    ...serve(hostingApi.instance, ({ params }) => runner()?.answer(params.name) ?? notHere),
    ...serve(hostingApi.connection, edges, ({ params: { name }, caller: { key, from } }) => {
      const socket = runner()?.socketOf(name)
      if (socket === undefined) throw new Fault('app/failed', `${name} does not run here`)
      const tunnel = tunnelOver(channelTo(socket, key), idleMs)
      const counted = async function* (incoming: AsyncIterable<Uint8Array>) {
        for await (const part of incoming) {
          runner()?.visited(name, from)
          yield part
        }
      }
      return (incoming: AsyncIterable<Uint8Array>) => tunnel(counted(incoming))
    }),
  }
}
