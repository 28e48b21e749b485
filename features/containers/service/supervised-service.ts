// One service under supervision: its state, its restart policy, and the orders of its owner.

import { backoffDelayMs } from '../../../base/backoff.ts'
import type { ServiceExit, ServiceState } from '../api.ts'
import type { ContainerHealth } from './container-health.ts'
import type { FullService } from './sealed-services.ts'

export interface Exit {
  /** Exit code, or 128 plus the signal number. */
  readonly code: number
  readonly isOutOfMemory: boolean
}

export type Supervised = Pick<
  FullService,
  'name' | 'restart' | 'restartsMax' | 'health' | 'waitsFor' | 'isEntrance'
>
export type Dependency = Supervised['waitsFor'][number]

export type Ending = Pick<ServiceExit, 'cause' | 'what'>

const pauseMsMax = 30_000
/** Uptime after which the restart backoff resets. */
const stableMs = 10_000
/** Signals whose numbers are the same on all Linux architectures that run containers (signal(7)). */
const signals: Readonly<Record<number, string>> = {
  1: 'SIGHUP',
  2: 'SIGINT',
  3: 'SIGQUIT',
  4: 'SIGILL',
  6: 'SIGABRT',
  7: 'SIGBUS',
  8: 'SIGFPE',
  9: 'SIGKILL',
  11: 'SIGSEGV',
  13: 'SIGPIPE',
  15: 'SIGTERM',
}

export function endingOf({ code, isOutOfMemory }: Exit): Ending {
  const what = `exited with code ${code}`
  const signal = signals[code - 128]
  if (isOutOfMemory && code !== 0) return { cause: 'memory', what: `${what}, because it ran out of memory` }
  return signal === undefined ? { cause: 'exit', what } : { cause: 'signal', what: `${what} (${signal})` }
}

export class Program {
  service: Supervised
  /** `waiting`: for its dependencies. `restarting`: for the end of a pause. */
  phase: Exclude<ServiceState['state'], 'stopped'> = 'waiting'
  /** Stopped by the owner. */
  isStopped = false
  /** Reason why the program must be stopped. It then waits for its next start. */
  mustEnd: Ending | undefined
  /** Already running when this edge started. */
  isAdopted = false
  /** Exited with code 0, and will not be restarted. */
  isCompleted = false
  health: ContainerHealth | undefined
  startedAt = 0
  restartAt = 0
  /** Restarts caused by the restart policy. */
  restarts = 0
  /** Exits since the last stable run. */
  quickExits = 0
  /** Date of the owner's last order. */
  orderedAt = 0
  lastEnding: Ending | undefined
  /** Pending start, stop or exit check. */
  task: Promise<void> | undefined
  isChecking = false
  /** Old version, which serves until this one is healthy. */
  predecessor: Program | undefined

  constructor(service: Supervised) {
    this.service = service
  }

  get isRunning(): boolean {
    return this.phase === 'running' && this.mustEnd === undefined
  }

  get hasEnded(): boolean {
    return this.phase === 'exited' || this.phase === 'restarting'
  }

  get isHealthy(): boolean {
    return this.isRunning && (this.health?.state ?? 'healthy') === 'healthy'
  }

  /** Resets the program for a fresh start. A running one is stopped first. */
  renew(ending: Ending): void {
    if (this.phase === 'running' || this.task !== undefined) this.mustEnd ??= ending
    else this.phase = 'waiting'
    this.isCompleted = false
    this.restarts = this.quickExits = 0
    this.lastEnding = undefined
  }

  /** Applies the restart policy. */
  ended(isSuccess: boolean, now: number): void {
    const { restart, restartsMax = 0 } = this.service
    const mayRetry = !isSuccess && (restartsMax === 0 || this.restarts < restartsMax)
    const restarts = restart === 'on-failure' ? mayRetry : restart !== 'no'
    if (now >= this.startedAt + stableMs) this.quickExits = 0
    this.phase = restarts ? 'restarting' : 'exited'
    this.isCompleted = isSuccess && !restarts
    this.restartAt = now + backoffDelayMs(1000, this.quickExits++, pauseMsMax)
    this.health = undefined
  }

  state(): ServiceState {
    const { phase, restarts, orderedAt } = this
    const state = this.isStopped && phase !== 'running' ? 'stopped' : phase
    const health = phase === 'running' ? this.health?.state : undefined
    // An order counts once its program has ended.
    const isObeyed = orderedAt > 0 && this.mustEnd === undefined && !(this.isStopped && this.predecessor)
    return {
      name: this.service.name,
      state,
      restarts,
      ...(health && { health }),
      ...(isObeyed && { orderedAt }),
    }
  }
}
