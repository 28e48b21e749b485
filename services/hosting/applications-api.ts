// The HTTP interface of applications: the state of an application for everybody, and the way into a container for other
// edges.

import {
  type ApplicationResponse,
  type AppResponse,
  applicationsPath,
  appsPath,
} from '../../base/api/hosting.ts'
import { Fault } from '../../base/fault.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { tunnelOver } from '../../edge/io/origin/websocket-tunnel.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import type { Peers } from '../host.ts'
import { acceptChannel, type ChannelKeys } from '../io/secure-channel.ts'
import { channelProtocol, channelTo } from '../io/secure-socket.ts'
import type { FindApplication } from './applications.ts'
import type { InstanceStates } from './instance-states.ts'
import type { Runner } from './io/run-applications.ts'

/** Edges close idle connections before that. */
const idleMs = 600_000

export function applicationRoute(peers: Peers, find: FindApplication, states: InstanceStates): Routes {
  return {
    [`GET ${applicationsPath}/<name>`]: {
      bytesMax: 0,
      async answer({ params, signal }) {
        const name = params['name']!
        const found = await find(name, signal)
        if (found === undefined) throw new Fault('name/invalid', `there is no application ${name}`)
        const { root, application } = found
        await states.refresh(name, application.machines)
        const machines = application.machines.map(peer => {
          const edge = peers.members().find(one => one.peer === peer)?.address ?? peer
          const answer = states.answerOf(name, peer) ?? { state: 'silent' as const, root: '', why: '' }
          return { peer, edge, rttMs: peers.rttMs(peer) ?? null, ...answer }
        })
        const json: ApplicationResponse = { name, root, count: application.count, machines }
        return { status: 200, json }
      },
    },
  }
}

export const notHere: AppResponse = { state: 'refused', root: '', why: 'this machine runs no applications' }

export function appRoutes(runner: () => Runner | undefined, keys: ChannelKeys): Routes {
  return {
    [`GET ${appsPath}/<name>/volumes/<hash>`]: {
      bytesMax: 0,
      async answer({ params }) {
        const stream = runner()?.readVolume(params['name']!, params['hash']!)
        if (stream === undefined) throw new Fault('content/missing', notHere.why)
        return { status: 200, type: 'application/octet-stream', stream }
      },
    },
    [`GET ${appsPath}/<name>`]: {
      bytesMax: 0,
      answer: async ({ params }) => ({ status: 200, json: runner()?.answer(params['name']!) ?? notHere }),
    },
    [`GET ${appsPath}/<name>/connection`]: {
      bytesMax: 0,
      async answer({ params, fields }) {
        const name = params['name']!
        const { key, from } = acceptChannel(keys, fieldValue(fields, 'authorization') ?? '', name)
        const socket = runner()?.socketOf(name)
        if (socket === undefined) throw new Fault('app/failed', `${name} does not run here`)
        const tunnel = tunnelOver(channelTo(socket, key), idleMs)
        const counted = async function* (incoming: AsyncIterable<Uint8Array>) {
          for await (const part of incoming) {
            runner()?.visited(name, from)
            yield part
          }
        }
        return { status: 101, protocol: channelProtocol, tunnel: incoming => tunnel(counted(incoming)) }
      },
    },
  }
}
