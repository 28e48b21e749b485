// Starts, stops or restarts the services of an application, and waits until its machines have done so.

import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { refuseEarly } from '../../../client/access/refuse-early.ts'
import type { Signer } from '../../../client/access/signed-grant.ts'
import { askInTurn } from '../../../client/edges/ask-in-turn.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { createSteps } from '../../../client/operations/progress.ts'
import { labelOf, withWallet } from '../../../client/operations/signed-request.ts'
import type { SiteRequest } from '../../../client/operations/site-request.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { networkIdOf } from '../../../registry-contract/deployment/contract-addresses.ts'
import {
  type ApplicationResponse,
  hostingApi,
  orderText,
  type ServiceOrder,
  type ServiceState,
} from '../api.ts'
import { readApplication } from './read-application.ts'

export interface ControlRequest extends SiteRequest {
  readonly action: 'start' | 'stop' | 'restart'
  /** Defaults to all services. */
  readonly service?: string | undefined
  /** Defaults to three minutes. */
  readonly deadlineMs?: number
}

export interface OrderRequest {
  readonly network: Network
  readonly chain: Pick<OpenChain, 'addresses'>
  readonly wallet: Signer
  readonly name: string
  /** Defaults to all services. */
  readonly service?: string | undefined
  readonly deadlineMs: number
}

export interface OrderResult {
  /** Machines that have the containers, identified by address. */
  readonly machines: readonly { readonly edge: string; readonly services: readonly ServiceState[] }[]
}

type Machine = ApplicationResponse['machines'][number]

const pollMs = 500
/** A program that exits within this time has failed to start. */
const settleMs = 2000

const done = { start: 'started', stop: 'stopped', restart: 'restarted' }

/**
 * Starts, stops or restarts an application. A stop holds until a start, or until another version is published. Faults:
 * access/denied, name/invalid, input/invalid, app/failed, publish/timeout, net/*.
 */
export async function controlApplication(request: ControlRequest): Promise<OrderResult> {
  const { network, action, service, deadlineMs = 180_000 } = request
  const name = await labelOf(request.site)
  await refuseEarly(request, 'command', name)
  const what = service === undefined ? name : `the service ${service} of ${name}`
  return withWallet(request, (chain, wallet) =>
    createSteps(request.onProgress).step(`${what} is ${done[action]}`, () =>
      orderServices(action, { network, chain, wallet, name, service, deadlineMs }),
    ),
  )
}

export async function orderServices(
  action: ServiceOrder['action'],
  request: OrderRequest,
): Promise<OrderResult> {
  const { network, chain, wallet, name, service = '' } = request
  const { root, machines } = await readApplication(network, name)
  refuseUnable(action, request.name, machines)
  const earlier = machines.flatMap(({ services = [] }) => services.map(({ orderedAt = 0 }) => orderedAt + 1))
  const terms = { root, service, action, at: Math.max(Date.now(), ...earlier) }
  const signature = await wallet.sign(orderText(networkIdOf(chain.addresses), name, terms))
  const body = { ...terms, signature: signature.toLowerCase() }
  // The first edge that answers passes the order on to all others.
  await askInTurn(network.edges, edge => callEdge(edge, hostingApi.order, { params: { name }, body }))
  return untilFollowed(terms, request)
}

function refuseUnable(action: ServiceOrder['action'], name: string, machines: readonly Machine[]): void {
  // An edge that returns cannot tell whether its containers began before the order.
  if (action === 'restart' && isUnseen(machines))
    throw new Fault('app/failed', `no reachable machine runs ${name}, so nothing was restarted`, {
      hint: `See its machines, and try again: inxt app status ${name}`,
    })
  const idle = ['silent', 'refused', ...(action === 'stop' ? [] : ['none'])]
  const involved = machines.filter(({ state }) => !idle.includes(state))
  for (const { edge, engine } of involved)
    if (engine === 'kubernetes')
      throw new Fault('app/failed', `${edge} is a cluster, which cannot ${action} the services of ${name}`, {
        hint: `\`inxt app deploy\` restarts all services, and \`inxt app remove ${name}\` stops them.`,
      })
}

/** Whether only a machine that does not answer can have the containers. */
function isUnseen(machines: readonly Machine[]): boolean {
  return machines.some(({ state }) => state === 'silent') && machines.every(({ services }) => !services)
}

async function untilFollowed(
  { action, service, at }: Omit<ServiceOrder, 'signature'>,
  { network, name, deadlineMs }: OrderRequest,
): Promise<OrderResult> {
  const endsAt = performance.now() + deadlineMs
  const hasFollowed = ({ orderedAt = 0 }: ServiceState): boolean => orderedAt >= at
  const isDone = (one: ServiceState): boolean =>
    hasFollowed(one) && (action === 'stop' ? one.state === 'stopped' : hasStarted(one))
  for (let undoneAt = performance.now(); ; await delay(pollMs)) {
    const all = (await readApplication(network, name)).machines
    const machines = all.flatMap(({ edge, state, services }) =>
      services
        ? { edge, state, services: services.filter(one => service === '' || one.name === service) }
        : [],
    )
    for (const { edge, services } of machines) {
      const failed = services.find(one => hasFollowed(one) && one.problem !== undefined)
      if (failed !== undefined)
        throw new Fault('app/failed', `the service ${failed.name} on ${edge} ${failed.problem}`, {
          hint: `See its logs: inxt app logs ${name}`,
        })
    }
    const isServing = machines.length > 0 && machines.every(({ state }) => state !== 'starting')
    const areDone =
      machines.every(({ services }) => services.every(isDone)) &&
      (action === 'stop' ? !isUnseen(all) : isServing)
    if (!areDone) undoneAt = performance.now()
    else if (action === 'stop' || performance.now() > undoneAt + settleMs)
      return { machines: machines.map(({ edge, services }) => ({ edge, services })) }
    if (areDone || performance.now() < endsAt) continue
    const reasons = all.map(({ edge, state, why }) => `${edge}: ${why || state}`)
    throw new Fault(
      'publish/timeout',
      [`the ${action} of ${name} has not finished yet`, ...reasons].join('\n'),
      {
        meaning: 'The edges have stored the request, and the machines are still working on it.',
        hint: `Follow it with: inxt app status ${name}`,
      },
    )
  }
}

function hasStarted({ state, health }: ServiceState): boolean {
  return state === 'exited' || (state === 'running' && health !== 'starting')
}
