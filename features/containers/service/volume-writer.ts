// Decides whether this machine runs an application with volumes: it does while it holds their lease.

import { isFault } from '../../../base/fault.ts'
import type { Host } from '../../../services/host.ts'
import type { Deployment } from './deployment.ts'
import type { Copies } from './engine.ts'
import { type Hosted, retryMs, spareIntervalMs, unpaid } from './hosted-application.ts'
import type { Versions } from './versions.ts'
import type { VolumeReplica } from './volume-replica.ts'

export interface WriterOptions {
  readonly copies: Copies | undefined
}

export class VolumeWriter {
  readonly #host: Host
  readonly #options: WriterOptions
  readonly #versions: Versions

  constructor(host: Host, options: WriterOptions, versions: Versions) {
    this.#host = host
    this.#options = options
    this.#versions = versions
  }

  /** `asked` resolves when the other machines have reported their states. */
  async reconcile(one: Hosted, deployment: Deployment, asked: Promise<void>): Promise<void> {
    const { clock, sites } = this.#host
    const { copies } = this.#options
    const { name, application, standbys = [] } = deployment
    if (copies === undefined) {
      if (application.machines.length === 1) return this.#versions.run(one, deployment)
      one.why = 'the machine keeps no copies of volumes'
      return this.#versions.stop(one)
    }
    try {
      const replica = (one.replica ??= await copies.open(deployment))
      const machines = application.machines.filter(peer => !standbys.includes(peer))
      replica.follow({ ...application, machines }, standbys)
      // A machine that resumes its lease must not wait for one that is dead.
      if (!replica.mayRun) await asked
      const isUnpaid = sites.isUnpaid(name)
      if (isUnpaid) one.why = unpaid
      else if (one.why === unpaid || (one.yieldsUntil > 0 && clock.now() >= one.yieldsUntil))
        [one.why, one.yieldsUntil] = ['', 0]
      replica.isAble = !isUnpaid && !replica.isLeaving && one.yieldsUntil === 0
      if (!replica.mayRun || !replica.isAble) {
        one.lookAt = clock.now() + spareIntervalMs
        return await this.leave(one)
      }
      if (!replica.holds) return
      await replica.take()
    } catch (error) {
      if (!isFault(error)) throw error
      one.why = error.message
      one.lookAt = one.yieldsUntil = clock.now() + retryMs
      if (one.replica !== undefined) one.replica.isAble = false
      return
    }
    await this.#versions.run(one, deployment)
  }

  /** Ends the programs, so that another machine can take the volumes. */
  async leave(one: Hosted): Promise<void> {
    const { replica } = one
    if (replica === undefined) return
    replica.isAble &&= !replica.isLeaving
    const wasRunning = one.running !== undefined
    await this.#versions.end(one)
    replica.leave()
    if (wasRunning) await this.#versions.tidy()
  }

  async close(one: Hosted): Promise<void> {
    if (one.replica === undefined) return
    one.replica = undefined
    // The previous version's data is gone, so it cannot serve as a fallback.
    one.previous = one.running
    await this.#options.copies!.close(one.tenure)
  }

  /** Resolves when the edge may stop: the programs stay, or the other machines can go on without this one. */
  async handOver(replica: VolumeReplica, isOver: () => boolean): Promise<void> {
    if (await replica.staysOnStop()) return
    replica.isLeaving = true
    while (!isOver() && !replica.isDispensable)
      await new Promise<void>(resolve => this.#host.clock.after(200, resolve))
  }
}
