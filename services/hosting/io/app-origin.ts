// Forwards requests of a site's route to the machines that run an application, the nearest first.

import type { Duplex } from 'node:stream'
import { withoutFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { createOrigin } from '../../../edge/io/origin/origin-client.ts'
import type { OriginRequest } from '../../../edge/proxy/origin-messages.ts'
import { cancellationOf } from '../../../edge/semantics/cancellation.ts'
import { bandsOf, inProportion } from '../../../resolver/selection/distance-bands.ts'
import type { ApplicationRule, Peers } from '../../host.ts'
import { type Application, volumesOf } from '../application.ts'
import type { FindApplication } from '../applications.ts'
import type { CallerCheck } from '../callers.ts'
import { entranceSocket, splitTarget } from '../entrance-socket.ts'
import type { InstanceStates } from '../instance-states.ts'
import type { InstanceState } from '../placement.ts'

export interface AppOriginOptions {
  readonly settings: Settings
  readonly peers: Pick<Peers, 'self' | 'rttMs'>
  readonly checkCaller: CallerCheck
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

/** A failed update of an application with volumes stops and starts it twice. */
const holdMs = 30_000
const heldMax = 500
/** Machines are asked for their state at most this often. */
const pollMs = 1000

/**
 * Requests go to a healthy machine. If there is none, they wait for one that is starting. Otherwise they fail, and may
 * be retried at once.
 */
export function createAppOrigin(rule: ApplicationRule, options: AppOriginOptions): Client {
  const { name, entrance } = splitTarget(rule.target)
  const { peers, find, states } = options
  const clients = new Map<string, Client>()
  /** These clients of earlier versions and machines finish their requests. */
  const closing = new Set<Client>()
  const socketAt = (peer: string) => (peer === peers.self ? options.socketOf(name) : '')
  const keyOf = (peer: string): string => `${peer} ${socketAt(peer)}`
  const closeOthers = (keys: readonly string[]): void => {
    for (const [key, client] of clients) {
      if (keys.includes(key)) continue
      clients.delete(key)
      closing.add(client)
      void Promise.allSettled([client.close('finish')]).then(() => closing.delete(client))
    }
  }
  const clientFor = (peer: string, machines: readonly string[]): Client => {
    const key = keyOf(peer)
    if (!clients.has(key)) {
      closeOthers(machines.map(keyOf))
      clients.set(key, openClient(rule, peer, socketAt(peer), options))
    }
    return clients.get(key)!
  }
  let turn = 0
  const distance = (peer: string): number =>
    peer === peers.self ? 0 : (peers.rttMs(peer) ?? Number.MAX_VALUE)
  /** The state of a machine is that of the first entrance. Each further one has the state of its own service. */
  const stateAt = (peer: string, application: Application): InstanceState | undefined => {
    const answer = states.answerOf(name, peer)
    const { service } = application.furtherEntrances?.find(one => one.name === entrance) ?? {}
    const own = answer?.services?.find(one => one.name === service)
    const lacksLease = (): boolean => answer?.volumes === 'none' && volumesOf(application).length > 0
    if (own === undefined || lacksLease()) return states.stateOf(name, peer)
    if (own.state === 'stopped') return 'stopped'
    if (own.state === 'running') return own.health === 'starting' ? 'starting' : 'running'
    return own.state === 'exited' ? 'failing' : 'starting'
  }
  /** Returns `down` if the machines that seemed to run the application refuse the connection. */
  const send = async (request: OriginRequest, application: Application) => {
    const { machines } = application
    // Equally near machines take turns, and busy ones less often.
    const running = (): string[] => {
      const all = machines.filter(peer => stateAt(peer, application) === 'running')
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
      const outcome = await clientFor(peer, machines).request(request)
      // Nothing was sent, so the next machine can have the request.
      if ('failure' in outcome && outcome.failure === 'down') {
        states.failed(name, peer)
        continue
      }
      options.onRequest(name, peer)
      return outcome
    }
    return chosen.length === 0 ? 'none' : 'down'
  }
  let held = 0
  return {
    name: `app:${rule.target}`,
    async request(request) {
      const found = await find(name, request).catch(withoutFault)
      if (found === undefined) return { failure: 'refused', what: `there is no application ${name}` }
      const what = await options.checkCaller(rule, found.application, request)
      if (what !== undefined) return { failure: 'refused', what }
      const isAt = (state: InstanceState): boolean =>
        found.application.machines.some(peer => stateAt(peer, found.application) === state)
      const endsAt = performance.now() + holdMs
      for (let tries = 0; cancellationOf(request).reason === undefined; tries++) {
        const outcome = await send(request, found.application)
        if (typeof outcome !== 'string') return outcome
        if (isAt('stopped'))
          return { failure: 'busy', what: `${rule.target} was stopped by its owner`, isStopped: true }
        // A machine that has just stopped the application says why at the next question.
        const isComing = (outcome === 'down' && tries === 0) || isAt('starting')
        if (!isComing || held >= heldMax || performance.now() > endsAt) break
        held++
        await delay(pollMs, request.signal)
        held--
      }
      return { failure: 'busy', what: `no machine runs ${name} at the moment` }
    },
    async close() {
      await Promise.all([...clients.values(), ...closing].map(client => client.close()))
    },
  }
}

function openClient(
  { target, http2 }: ApplicationRule,
  peer: string,
  socket: string | undefined,
  options: AppOriginOptions,
): Client {
  const { settings, peers, connect } = options
  const connectMs = settings['origin.connectMs']
  const times = { connectMs, headMs: settings['origin.headMs'], idleMs: settings['origin.idleMs'] }
  const { name, entrance } = splitTarget(target)
  const common = { url: `http://${name}`, http2, ...times }
  if (peer === peers.self)
    return createOrigin({ ...common, socketPath: entranceSocket(socket ?? '/nonexistent', entrance) })
  return createOrigin({ ...common, connect: () => connect(peer, connectMs) })
}
