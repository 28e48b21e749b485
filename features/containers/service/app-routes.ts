// Decides where the requests of a site's rule may go: the machines of the application, each with its state.

import { withoutFault } from '../../../base/fault.ts'
import type { ApplicationRule, Peers } from '../../../services/host.ts'
import { type Application, volumesOf } from './application.ts'
import type { FindApplication } from './applications.ts'
import type { CallerCheck } from './callers.ts'
import { ingressSocket, splitTarget } from './ingress-socket.ts'
import type { InstanceStates } from './instance-states.ts'
import type { InstanceState } from './placement.ts'

export interface AppMachine {
  readonly peer: string
  /** Socket of the ingress; undefined for other machines. */
  readonly socket: string | undefined
  /** Whether responses at that socket wait for a copy of the volumes. Set only for workers. */
  readonly isHeld?: boolean
  readonly state: InstanceState | undefined
  readonly rttMs: number | undefined
  /** Share of requests among equally near machines; lower for busy ones. */
  readonly weight: number
}

export interface AppRoute {
  readonly machines: readonly AppMachine[]
  readonly refusal?: string
}

type AskAbout<Answer> = (
  rule: Pick<ApplicationRule, 'site' | 'target'>,
  asker: { readonly signal: AbortSignal },
) => Answer | Promise<Answer>

export interface AppRoutes {
  /** Waits for other machines only if none is known to run the application. */
  readonly findRoute: AskAbout<AppRoute>
  /** Whether `findRoute` would refuse. Waits for no machine, so cached responses stay quick while all are down. */
  readonly isRefused: AskAbout<boolean>
}

export interface RouteSources {
  readonly peers: Pick<Peers, 'self' | 'rttMs'>
  readonly checkCaller: CallerCheck
  readonly find: FindApplication
  readonly states: Omit<InstanceStates, 'catchUp'>
  /** Returns the socket of an application on this machine. */
  readonly socketOf: (name: string) => string | undefined
}

export function createAppRoutes(sources: RouteSources): AppRoutes {
  const { find, checkCaller, states } = sources
  /** Returns the application, or the refusal. */
  const admit: AskAbout<Application | string> = async (rule, asker) => {
    const { name } = splitTarget(rule.target)
    const { application } = (await find(name, asker).catch(withoutFault)) ?? {}
    if (application === undefined) return `there is no application ${name}`
    return (await checkCaller(rule, application, asker)) ?? application
  }
  return {
    isRefused: async (rule, asker) => typeof (await admit(rule, asker)) === 'string',
    async findRoute(rule, asker) {
      const application = await admit(rule, asker)
      if (typeof application === 'string') return { machines: [], refusal: application }
      const refreshed = states.refresh(splitTarget(rule.target).name, application.machines)
      const machines = machinesOf(sources, rule.target, application)
      if (machines.some(({ state }) => state === 'running')) return { machines }
      await refreshed
      return { machines: machinesOf(sources, rule.target, application) }
    },
  }
}

function machinesOf(
  { peers, states, socketOf }: RouteSources,
  target: string,
  application: Application,
): AppMachine[] {
  const { name, ingress } = splitTarget(target)
  const { service } = application.furtherEntrances?.find(one => one.name === ingress) ?? {}
  /** The state of a machine is that of the first ingress. Each further one has the state of its own service. */
  const stateAt = (peer: string): InstanceState | undefined => {
    const answer = states.answerOf(name, peer)
    const own = answer?.services?.find(one => one.name === service)
    const lacksLease = (): boolean => answer?.volumes === 'none' && volumesOf(application).length > 0
    if (own === undefined || lacksLease()) return states.stateOf(name, peer)
    if (own.state === 'stopped') return 'stopped'
    if (own.state === 'running') return own.health === 'starting' ? 'starting' : 'running'
    return own.state === 'exited' ? 'failing' : 'starting'
  }
  return application.machines.map(peer => ({
    peer,
    socket: peer === peers.self ? ingressSocket(socketOf(name) ?? '/nonexistent', ingress) : undefined,
    state: stateAt(peer),
    rttMs: peer === peers.self ? 0 : peers.rttMs(peer),
    weight: Math.max(0.1, 1 - (states.answerOf(name, peer)?.load ?? 0)),
  }))
}
