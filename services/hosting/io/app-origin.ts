// Forwards requests of a site's route to the machines that run an application, the nearest first.

import type { Duplex } from 'node:stream'
import { isFault } from '../../../base/fault.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { createOrigin } from '../../../edge/io/origin/origin-client.ts'
import { bandsOf, inProportion } from '../../../resolver/selection/distance-bands.ts'
import type { Peers } from '../../host.ts'
import type { FindApplication } from '../applications.ts'
import type { InstanceStates } from '../instance-states.ts'

export interface AppOriginOptions {
  readonly settings: Settings
  readonly peers: Pick<Peers, 'self' | 'rttMs'>
  readonly find: FindApplication
  readonly states: InstanceStates
  /** Opens an encrypted connection to the application on another machine. */
  readonly connect: (peer: string, timeoutMs: number) => Promise<Duplex>
  /** Returns the socket of an application on this machine. */
  readonly socketOf: (name: string) => string | undefined
  /** Called for each request that an application has received, with the machine that runs it. */
  readonly onRequest: (name: string, machine: string) => void
}

type Client = ReturnType<typeof createOrigin>

/** Requests go to a healthy machine. If there is none, they fail at once and may be retried at once. */
export function createAppOrigin(name: string, options: AppOriginOptions): Client {
  const { peers, find, states } = options
  const clients = new Map<string, Client>()
  const clientFor = (peer: string): Client => {
    const socket = peer === peers.self ? options.socketOf(name) : ''
    const key = `${peer} ${socket}`
    let client = clients.get(key)
    if (client === undefined) clients.set(key, (client = openClient(name, peer, socket, options)))
    return client
  }
  let turn = 0
  const distance = (peer: string): number =>
    peer === peers.self ? 0 : (peers.rttMs(peer) ?? Number.MAX_VALUE)
  return {
    name: `app:${name}`,
    async request(request) {
      const found = await find(name, request.signal).catch(error => {
        if (isFault(error)) return undefined
        throw error
      })
      if (found === undefined) return { failure: 'refused', what: `there is no application ${name}` }
      const { machines } = found.application
      // Equally near machines take turns, and busy ones less often.
      const running = (): string[] => {
        const all = machines.filter(peer => states.stateOf(name, peer) === 'running')
        const weight = (peer: string) => Math.max(0.1, 1 - (states.answerOf(name, peer)?.load ?? 0))
        return inProportion(bandsOf(all, distance), turn++, all.length, weight)
      }
      const refreshed = states.refresh(name, machines)
      let chosen = running()
      if (chosen.length === 0) {
        await refreshed
        chosen = running()
      }
      for (const peer of chosen) {
        const outcome = await clientFor(peer).request(request)
        // Nothing was sent, so the next machine can have the request.
        if ('failure' in outcome && outcome.failure === 'down') {
          states.failed(name, peer)
          continue
        }
        options.onRequest(name, peer)
        return outcome
      }
      return { failure: 'busy', what: `no machine runs ${name} at the moment` }
    },
    async close() {
      await Promise.all([...clients.values()].map(client => client.close()))
    },
  }
}

function openClient(
  name: string,
  peer: string,
  socket: string | undefined,
  options: AppOriginOptions,
): Client {
  const { settings, peers, connect } = options
  const connectMs = settings['origin.connectMs']
  const times = { connectMs, headMs: settings['origin.headMs'], idleMs: settings['origin.idleMs'] }
  const common = { url: `http://${name}`, ...times }
  if (peer === peers.self) return createOrigin({ ...common, socketPath: socket ?? '/nonexistent' })
  return createOrigin({ ...common, connect: () => connect(peer, connectMs) })
}
