// Forwards requests of a site's route to the machines that run an application, the nearest first.

import type { Duplex } from 'node:stream'
import { delay } from '../../../../base/io/clock.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import { createOrigin, type OriginClient } from '../../../../edge/io/origin/origin-client.ts'
import { originTimeouts } from '../../../../edge/io/origin/origin-rules.ts'
import type { OriginRequest } from '../../../../edge/proxy/origin-messages.ts'
import { cancellationOf } from '../../../../edge/semantics/cancellation.ts'
import { bandsOf, inProportion } from '../../../../resolver/selection/distance-bands.ts'
import type { ApplicationRule } from '../../../../services/host.ts'
import type { AppMachine, AppRoutes } from '../app-routes.ts'
import { splitTarget } from '../ingress-socket.ts'
import type { InstanceState } from '../placement.ts'

export interface AppOriginOptions extends AppRoutes {
  readonly settings: Settings
  /** Opens an encrypted connection to the application on another machine. */
  readonly connect: (peer: string, target: string) => Promise<Duplex>
  /** Replaces a connection to a socket at which responses wait, which the main thread would relay. */
  readonly connectHeld?: (socket: string) => Promise<Duplex>
  /** Called with the requests that an application has received, and the machine that runs it. */
  readonly onRequests: (name: string, machine: string, count: number) => void
  /** Called when a machine has refused a connection. */
  readonly onDown: (name: string, machine: string) => void
  /** Threads among which the limit on waiting requests is divided. */
  readonly threadCount?: () => number
}

/** A failed update of an application with volumes stops and starts it twice. */
const holdMs = 30_000
const heldMax = 500
/** Machines are asked for their state at most this often. */
const pollMs = 1000

const keyOf = ({ peer, socket, isHeld }: AppMachine): string => (isHeld ? `held ${socket}` : (socket ?? peer))

/**
 * Requests go to a healthy machine. If there is none, they wait for one that is starting. Otherwise they fail, and may
 * be retried at once.
 */
export function createAppOrigin(rule: ApplicationRule, options: AppOriginOptions): OriginClient {
  const { name } = splitTarget(rule.target)
  const { findRoute, threadCount = () => 1 } = options
  const clients = new Map<string, OriginClient>()
  /** Clients of earlier versions and machines, which finish their requests. */
  const closing = new Set<OriginClient>()
  const closeOthers = (keys: readonly string[]): void => {
    for (const [key, client] of clients) {
      if (keys.includes(key)) continue
      clients.delete(key)
      closing.add(client)
      void Promise.allSettled([client.close('finish')]).then(() => closing.delete(client))
    }
  }
  const clientFor = (machine: AppMachine, all: readonly AppMachine[]): OriginClient => {
    const key = keyOf(machine)
    if (!clients.has(key)) {
      closeOthers(all.map(keyOf))
      clients.set(key, openClient(rule, machine, options))
    }
    return clients.get(key)!
  }
  let turn = 0
  const inOrder = (running: AppMachine[]): AppMachine[] => {
    if (running.length < 2) return running
    const bands = bandsOf(running, ({ rttMs }) => rttMs)
    return inProportion(bands, turn++, running.length, ({ weight }) => weight)
  }
  const send = async (request: OriginRequest, machines: readonly AppMachine[]) => {
    for (const machine of inOrder(machines.filter(({ state }) => state === 'running'))) {
      const outcome = await clientFor(machine, machines).request(request)
      // Nothing was sent, so the next machine can have the request.
      if ('failure' in outcome && outcome.failure === 'down') {
        options.onDown(name, machine.peer)
        continue
      }
      options.onRequests(name, machine.peer, 1)
      const isBroken = 'failure' in outcome && outcome.failure === 'broken'
      return isBroken && machines.length > 1 ? { ...outcome, isWorthRetry: true } : outcome
    }
    return undefined
  }
  let held = 0
  return {
    name: `app:${rule.target}`,
    // An application's own site is never refused as a caller.
    isClosed: rule.site === name ? undefined : asker => options.isRefused(rule, asker),
    async request(request) {
      const endsAt = performance.now() + holdMs
      for (let tries = 0; cancellationOf(request).reason === undefined; tries++) {
        const { machines, refusal } = await findRoute(rule, request)
        if (refusal !== undefined) return { failure: 'refused', what: refusal }
        const outcome = await send(request, machines)
        if (outcome !== undefined) return outcome
        const isAt = (state: InstanceState): boolean => machines.some(one => one.state === state)
        if (isAt('stopped'))
          return { failure: 'busy', what: `${rule.target} was stopped by its owner`, isStopped: true }
        // A machine that has just stopped the application reports why at the next poll.
        const isComing = (isAt('running') && tries === 0) || isAt('starting')
        if (!isComing || held >= heldMax / threadCount() || performance.now() > endsAt) break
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
  { target, site, http2 }: ApplicationRule,
  { peer, socket, isHeld }: AppMachine,
  { settings, connect, connectHeld }: AppOriginOptions,
): OriginClient {
  const local = (socketPath: string) =>
    isHeld && connectHeld ? { connect: () => connectHeld(socketPath) } : { socketPath }
  const way = socket === undefined ? { connect: () => connect(peer, target) } : local(socket)
  return createOrigin({
    url: `http://${splitTarget(target).name}`,
    site,
    http2,
    ...originTimeouts(settings),
    ...way,
  })
}
