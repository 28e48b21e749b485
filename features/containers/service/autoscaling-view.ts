// Collects what this machine knows about the load of an application, for the decision in autoscaling.ts.

import type { Peers } from '../../../services/host.ts'
import type { AppResponse } from '../api.ts'
import type { Application } from './application.ts'
import { type Autoscaling, autoscalingOrder } from './autoscaling.ts'

/** Only this many edges count in the report of each machine. */
const visitorsMax = 8

/** `own` is the load of the instance on this machine, if there is one. */
export function autoscalingView(
  peers: Pick<Peers, 'self' | 'rttBetweenMs'>,
  application: Application,
  answerOf: (peer: string) => AppResponse | undefined,
  own: number | undefined,
): Parameters<Autoscaling['isNeeded']>[0] {
  const { machines, countMax = 1 } = application
  const visitors: Record<string, number> = {}
  // Other machines may report any number.
  for (const machine of machines)
    for (const [edge, requests] of Object.entries(answerOf(machine)?.visitors ?? {}).slice(0, visitorsMax))
      if (requests > 0 && requests < 1e9) visitors[edge] = requests + (visitors[edge] ?? 0)
  const order = autoscalingOrder(application, visitors, peers.rttBetweenMs)
  const place = order.indexOf(peers.self)
  const before = order.slice(0, place).map(answerOf)
  return {
    loads: before.flatMap(answer => (answer?.state === 'running' ? [answer.load ?? 0] : [])),
    own,
    isPreceded: before.some(answer => answer?.state === 'none' || answer?.state === 'starting'),
    isFollowed: order
      .slice(place + 1)
      .some(peer => ['running', 'starting'].includes(answerOf(peer)?.state ?? 'none')),
    countMax,
  }
}
