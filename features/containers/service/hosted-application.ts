// What this machine knows about one application, and the state that it tells others.

import type { AppResponse, ServiceOrder } from '../api.ts'
import type { Autoscaling } from './autoscaling.ts'
import type { Deployment, Instance, Running } from './deployment.ts'
import type { VolumeReplica } from './volume-replica.ts'

export const unpaid = 'its owner has no funds'
export const noRoom = 'the machine has no room for it'
const noMajority = 'too few of the machines that keep its volumes answer'
const noCopy = `${noMajority}, and this one has no copy; to begin without them, deploy with --drop-silent-machines`
/** Delay after a failed start. */
export const retryMs = 30_000
/** A machine that does not run an application checks this often whether it has to. */
export const spareIntervalMs = 3000

export class Hosted {
  readonly name: string
  running: Running | undefined
  /** New version, which runs beside the old one until all its services have started. */
  next: Running | undefined
  /** Version that the engine is preparing. */
  starting: Deployment | undefined
  /** Version that ran last, on any machine. The rollback target if its successor does not start. */
  previous: Deployment | undefined
  /** Version that failed to start. */
  failedRoot = ''
  /** Whether a rollback is about to start, in which case other machines must not take over. */
  fallsBack = false
  /** The owner's orders for the running version. */
  orders: readonly ServiceOrder[] = []
  /** Set if the application has volumes and this machine replicates them. */
  replica: VolumeReplica | undefined
  /** Time until which another machine may take the volumes, after a failed start here. */
  yieldsUntil = 0
  /** Version that should run. If it does not, `why` has the reason. */
  root = ''
  why = ''
  tenure = ''
  retryAt = 0
  /** When to poll the other machines next. */
  lookAt = 0
  isBusy = false
  /** Whether imported data may still be undone, which would lose what visitors write. */
  isOnTrial = false
  /** Until this machine has decided, the next machines must not start the application. */
  undecidedUntil = 0
  autoscaling: Autoscaling | undefined
  /** Whether the published version lists this machine. */
  isListed = false
  /** Whether this machine, as a standby, lacks the room to start the published version. */
  lacksRoom = false

  constructor(name: string) {
    this.name = name
  }

  /** `mayServe` is false for an instance that must get no traffic. */
  state(now: number, mayServe: boolean, isLeaving: boolean): AppResponse {
    const { running, starting, root, why, replica } = this
    if (running !== undefined) {
      const { instance } = running
      const state = mayServe ? instance.state() : 'starting'
      const stall = replica?.isStalled ? 'no other machine has the newest copy of its volumes yet' : ''
      // `inxt app deploy` of every release takes `running` with its root for success.
      const isComplete = state === 'starting' || (instance.supervisor?.isReady ?? true)
      const version = this.fallsBack && this.failedRoot === root ? (this.previous?.root ?? '') : running.root
      const isFailed = this.failedRoot !== '' && this.failedRoot !== version
      const problem = this.next?.instance.problem() || instance.problem()
      // A failed update stays until the next one, and must not hide what happens to the running version meanwhile.
      const hasBoth = why !== '' && problem !== '' && (instance.supervisor?.isReady ?? true)
      const failure = hasBoth ? `${why}; in the previous version, ${problem}` : why
      return {
        state,
        root: isComplete || version !== root ? version : '',
        why: (isFailed && failure) || problem || why || stall,
        ...(instance.supervisor && { services: instance.supervisor.services() }),
      }
    }
    if (starting !== undefined)
      return { state: 'starting', root: starting.root, why: starting.root === root ? '' : why }
    if (why !== '') return { state: this.fallsBack ? 'starting' : 'refused', root, why }
    if (isLeaving) return { state: 'refused', root, why: 'the machine is shutting down' }
    if (replica?.mayRun || replica?.awaitsHolder || now < this.undecidedUntil)
      return { state: 'starting', root, why }
    if (replica?.lacksMajority)
      return { state: 'refused', root, why: replica.head ? noMajority : noCopy, lacksMajority: true }
    // The next machines then do not wait for this one.
    if (root === '') return { state: 'refused', root, why: 'the machine cannot read what is published' }
    return { state: 'none', root, why: this.lacksRoom ? noRoom : '' }
  }
}

/** Whether all services have started. */
export function isReady(instance: Instance): boolean {
  return instance.supervisor?.isReady ?? instance.state() === 'running'
}
