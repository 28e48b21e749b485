// The public HTTP interface of applications: their state on each machine.

import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { Peers } from '../../../services/host.ts'
import { type AppResponse, hostingApi } from '../api.ts'
import { type FindApplication, requireApplication } from './applications.ts'
import { failoverOf } from './failover.ts'
import type { InstanceStates } from './instance-states.ts'

export function applicationRoute(peers: Peers, find: FindApplication, states: InstanceStates): Routes {
  return serve(hostingApi.application, async ({ params: { name }, signal }) => {
    const { root, application } = await requireApplication(find, name, signal)
    // A command may just have seen a change through another edge.
    await states.catchUp(name, application.machines)
    const machines = application.machines.map(peer => {
      const edge = peers.registered().find(one => one.peer === peer)?.address ?? peer
      const answer = states.answerOf(name, peer) ?? { state: 'silent' as const, root: '', why: '' }
      return { peer, edge, rttMs: peers.rttMs(peer) ?? null, ...answer }
    })
    return { name, root, count: application.count, machines, takeover: failoverOf(application, machines) }
  })
}

export function appRoutes(answer: (name: string) => AppResponse): Routes {
  return serve(hostingApi.instance, ({ params }) => answer(params.name))
}
