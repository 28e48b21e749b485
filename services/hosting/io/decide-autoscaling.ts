// Whether this machine helps those that run an application, because there is much to do
// (services/hosting/autoscaling.ts).

import { realClock } from '../../../base/io/clock.ts'
import type { Settings } from '../../../config/all-settings.ts'
import type { Application } from '../application.ts'
import { Autoscaling, autoscalingOrder } from '../autoscaling.ts'
import type { InstanceStates } from '../instance-states.ts'
import type { Instance } from './run-application.ts'

interface GrowthContext {
  readonly settings: Settings
  /** Peer id of this machine. */
  readonly self: string
  readonly states: () => InstanceStates
  readonly distanceMs: Parameters<typeof autoscalingOrder>[2]
}

interface Growing {
  readonly running: { readonly instance: Pick<Instance, 'load'> } | undefined
  growth: Autoscaling | undefined
}

/** Edges that count of each machine. */
const visitorsMax = 8

export function isGrowing(
  { self, states, settings, distanceMs }: GrowthContext,
  name: string,
  one: Growing,
  application: Application,
): boolean {
  const { machines, countMax = 1, count } = application
  if (countMax <= count) return false
  const answerOf = (peer: string) => states().answerOf(name, peer)
  const visitors: Record<string, number> = {}
  // Other machines say anything.
  for (const machine of machines)
    for (const [edge, requests] of Object.entries(answerOf(machine)?.visitors ?? {}).slice(0, visitorsMax))
      if (requests > 0 && requests < 1e9) visitors[edge] = requests + (visitors[edge] ?? 0)
  const order = autoscalingOrder(application, visitors, distanceMs)
  const place = order.indexOf(self)
  const before = order.slice(0, place).map(answerOf)
  const view = {
    loads: before.flatMap(answer => (answer?.state === 'running' ? [answer.load ?? 0] : [])),
    own: one.running?.instance.load(),
    isPreceded: before.some(answer => answer?.state === 'none' || answer?.state === 'starting'),
    isFollowed: order
      .slice(place + 1)
      .some(peer => ['running', 'starting'].includes(answerOf(peer)?.state ?? 'none')),
    countMax,
  }
  const times = { growMs: settings['hosting.growMs'], shrinkMs: settings['hosting.shrinkMs'] }
  return (one.growth ??= new Autoscaling(times)).isNeeded(view, realClock.now())
}
