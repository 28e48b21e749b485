// Applications for workers. A thread leases the route of a rule, and connects to local containers itself.
//
// The main thread owns the channel between edges, so it relays the connections to other machines.

import { realClock } from '../../../../base/io/clock.ts'
import {
  type Epoch,
  type Leased,
  LeasedAnswers,
  revokeLeases,
} from '../../../../base/io/threads/leased-answers.ts'
import { type Topic, topic } from '../../../../base/io/threads/link.ts'
import { openStream, serveStreams, streamTopic } from '../../../../base/io/threads/remote-streams.ts'
import type { ThreadGroup } from '../../../../base/io/threads/thread-group.ts'
import type { OpenApplication, WorkerHost } from '../../../../services/host.ts'
import type { AppRoute } from '../app-routes.ts'
import { type AppOriginOptions, createAppOrigin } from './app-origin.ts'
import { holdingAt } from './hold-responses.ts'
import { connectHeldInThread, shareBarriers } from './worker-holding.ts'

const epochTopic = topic<undefined, Epoch>('applications.epoch')
const routeTopic = topic<{ site: string; target: string }, Leased<AppRoute>>('applications.route')
const refusedTopic = topic<{ site: string; target: string }, Leased<boolean>>('applications.refused')
const downTopic = topic<[name: string, machine: string]>('applications.down')
const requestsTopic = topic<[name: string, machine: string, count: number]>('applications.requests')
const connectTopic = streamTopic<[peer: string, target: string]>('applications.connect')

/** Delay of changes that revoke no lease, such as health and load. Those are measured once a second. */
const leaseMs = 250
const renewMs = 150
const routesMax = 1000

/** The caller revokes the leases of `epoch` before a container stops, and when rights or edges change. */
export function shareApplications(group: ThreadGroup, epoch: Epoch, options: AppOriginOptions): void {
  group.handle(epochTopic, () => epoch)
  group.handle(routeTopic, async (rule, call) => {
    const route = await options.findRoute(rule, call)
    const machines = route.machines.map(one => ({
      ...one,
      isHeld: holdingAt(one.socket ?? '') !== undefined,
    }))
    // An application must be reachable as soon as its start is confirmed.
    const validMs = machines.some(({ state }) => state === 'running') ? leaseMs : 0
    return { value: { ...route, machines }, validMs }
  })
  group.handle(refusedTopic, async (rule, call) => ({
    value: await options.isRefused(rule, call),
    validMs: leaseMs,
  }))
  group.handle(downTopic, failure => options.onDown(...failure))
  group.handle(requestsTopic, sum => options.onRequests(...sum))
  group.each(shareBarriers)
  group.each(link => serveStreams(link, connectTopic, to => options.connect(...to)))
}

export async function openWorkerApplications(
  host: Pick<WorkerHost, 'link' | 'settings' | 'threadCount' | 'onReport'>,
): Promise<OpenApplication> {
  const { link, settings, threadCount } = host
  const epoch = await link.call(epochTopic, undefined)
  const lease = <Value>(about: Topic<{ site: string; target: string }, Leased<Value>>) =>
    new LeasedAnswers({
      epoch,
      renewMs,
      entriesMax: routesMax,
      now: realClock.now,
      ask(key, signal) {
        const [site, target] = key.split(' ') as [string, string]
        return link.call(about, { site, target }, { signal })
      },
    })
  const [routes, refusals] = [lease(routeTopic), lease(refusedTopic)]
  const sums = new Map<string, Map<string, number>>()
  host.onReport(() => {
    for (const [name, byMachine] of sums)
      for (const sum of byMachine) link.send(requestsTopic, [name, ...sum])
    sums.clear()
  })
  const options: AppOriginOptions = {
    settings,
    threadCount,
    findRoute: ({ site, target }, asker) => routes.get(`${site} ${target}`, asker),
    isRefused: ({ site, target }, asker) => refusals.get(`${site} ${target}`, asker),
    connect: (...to) => openStream(link, connectTopic, to),
    connectHeld: socket => connectHeldInThread(link, socket),
    onRequests(name, machine, count) {
      const byMachine = sums.get(name) ?? new Map<string, number>()
      sums.set(name, byMachine.set(machine, (byMachine.get(machine) ?? 0) + count))
    },
    onDown(...failure) {
      link.send(downTopic, failure)
      revokeLeases(epoch)
    },
  }
  return rule => createAppOrigin(rule, options)
}
