// Decides from the pods of an application which services start next, and whether the start has succeeded.
//
// A cluster has no `depends_on`, and restarts a failing program for ever. After the start, it is left to do so.

import type { V1ContainerStatus } from '@kubernetes/client-node/dist/gen/models/V1ContainerStatus.js'
import type { V1Pod } from '@kubernetes/client-node/dist/gen/models/V1Pod.js'
import type { FullService } from '../sealed-services.ts'
import { idOf, labelNames } from './object-names.ts'
import { firstCheckMs } from './pod-template.ts'

/** Minimum uptime for a start to count as successful. */
const settleMs = 2000
/** With the kubelet's pauses of 0, 10 and 20 s, a program has half a minute until its database answers. */
const restartsMax = 3
const finalReasons = ['ImagePullBackOff', 'InvalidImageName', 'CreateContainerError']

/** Returns the newest pod of a service. A pod that is being deleted does not count. */
export function podOf(pods: readonly V1Pod[], service: string): V1Pod | undefined {
  const createdAt = ({ metadata }: V1Pod): string => `${metadata?.creationTimestamp}`
  return pods
    .filter(({ metadata }) => metadata?.labels?.[labelNames.service] === idOf(service))
    .filter(({ metadata }) => !metadata?.deletionTimestamp)
    .sort((a, b) => createdAt(b).localeCompare(createdAt(a)))[0]
}

export function containerOf(pod: V1Pod | undefined): V1ContainerStatus | undefined {
  return pod?.status?.containerStatuses?.[0]
}

class Program {
  readonly service: FullService
  phase: 'waiting' | 'applied' | 'done' = 'waiting'
  /** The running container and its start time, if any. */
  running: { readonly id: string | undefined; readonly at: number } | undefined
  isHealthy = false
  problem = ''

  constructor(service: FullService) {
    this.service = service
  }
}

export class Rollout {
  /** Whether all services have been up at once. */
  isReady = false
  /** Why the application cannot start, or empty. */
  failure = ''
  readonly #programs: ReadonlyMap<string, Program>

  constructor(services: readonly FullService[]) {
    this.#programs = new Map(services.map(service => [service.name, new Program(service)]))
  }

  /** Names the services that are down now. Everybody can read it, so it has no private value. */
  problem(): string {
    return [...this.#programs.values()].flatMap(({ problem }) => problem || []).join('; ')
  }

  /** Returns the services whose workloads are to be applied now, and those that have just finished. */
  advance(pods: readonly V1Pod[], now: number): { start: string[]; finished: string[] } {
    const programs = [...this.#programs.values()]
    const applied = programs.filter(({ phase }) => phase === 'applied')
    for (const program of applied) this.#observe(program, podOf(pods, program.service.name), now)
    const start = programs.filter(
      one => one.phase === 'waiting' && one.service.waitsFor.every(this.#isMet, this),
    )
    for (const program of start) program.phase = 'applied'
    const isUp = ({ isHealthy, running }: Program): boolean => isHealthy && now >= running!.at + settleMs
    if (programs.every(({ phase }) => phase === 'done')) this.failure ||= 'all services have exited'
    else if (this.failure === '') this.isReady ||= programs.every(one => one.phase === 'done' || isUp(one))
    const finished = applied.filter(({ phase }) => phase === 'done')
    return { start: start.map(one => one.service.name), finished: finished.map(one => one.service.name) }
  }

  #isMet({ service, until }: FullService['waitsFor'][number]): boolean {
    const other = this.#programs.get(service)
    if (other === undefined || other.phase === 'done') return true
    return until === 'service_healthy'
      ? other.isHealthy
      : until === 'service_started' && other.running !== undefined
  }

  #observe(program: Program, pod: V1Pod | undefined, now: number): void {
    const { name, restart, health } = program.service
    const { state = {}, lastState, started, restartCount = 0, containerID: id } = containerOf(pod) ?? {}
    const report = (what: string, isFinal: boolean): void => {
      program.problem = `the service ${name} ${what}`
      if (isFinal && !this.isReady) this.failure ||= program.problem
    }
    if (!state.running) program.running = undefined
    else if (program.running?.id !== id) program.running = { id, at: now }
    program.isHealthy = program.running !== undefined && started === true
    program.problem = ''
    const exit = state.terminated ?? lastState?.terminated
    // Later, a program also ends with 0 because the kubelet stops it after failed health checks.
    const mayFinish =
      !this.isReady || (pod?.status?.phase === 'Succeeded' && pod.spec?.restartPolicy !== 'Always')
    if (exit?.exitCode === 0 && restart !== 'always' && mayFinish) program.phase = 'done'
    else if (exit !== undefined && (!state.running || (restart === 'no' && !this.isReady))) {
      const cause = exit.reason === 'OOMKilled' ? ', because it needs more memory than its mem_limit' : ''
      report(`exited with code ${exit.exitCode}${cause}`, restart === 'no' || restartCount >= restartsMax)
    } else if (program.running === undefined) {
      const reason = waitingReasonOf(pod)
      if (reason !== undefined || this.isReady)
        report(`waits in the cluster: ${reason ?? 'Pending'}`, finalReasons.includes(`${reason}`))
    } else if (health !== undefined && !program.isHealthy && now >= program.running.at + firstCheckMs(health))
      report('fails its health check', true)
  }
}

/** Returns undefined while a pod starts as usual. */
function waitingReasonOf(pod: V1Pod | undefined): string | undefined {
  const { initContainerStatuses = [], containerStatuses = [], conditions = [], reason } = pod?.status ?? {}
  return [
    reason,
    ...conditions.map(one => (one.type === 'PodScheduled' ? one.reason : undefined)),
    ...[...initContainerStatuses, ...containerStatuses].map(({ state }) => state?.waiting?.reason),
  ].find(one => one !== undefined && one !== 'ContainerCreating' && one !== 'PodInitializing')
}
