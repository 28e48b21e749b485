// The containers of one pod, as the edge reaches them through the hosting runtime.
//
// A service has two names for its containers, so that a new version can start beside the old one.

import { randomUUID } from 'node:crypto'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import type { Reports, ServiceUsage } from '../engine.ts'
import type { Runtime } from '../privileged/client.ts'
import {
  type Container,
  type ContainerUsage,
  containerOperations as operations,
  waitMsMax,
} from '../privileged/container-operations.ts'
import type { HealthCheck } from '../sealed-services.ts'
import type { Exit } from '../supervisor.ts'
import { ContainerLog } from './container-log.ts'
import { hashOf } from './pod-version.ts'

/** A call waits while the runtime restarts, and is then repeated. */
export type Ask = Runtime['call']

/** Docker's default applies to a timeout of 0. */
const checkMs = 30_000

const secondName = (service: string): string => `${service.slice(0, 31)}-${hashOf(service).slice(0, 8)}`

/** The containers of one pod. Methods throw Fault app/failed. */
export class PodContainers {
  readonly #ask: Ask
  readonly #pod: string
  readonly #onLine: Reports['onLine']
  readonly #logs = new Map<string, ContainerLog>()
  readonly #serving = new Map<string, string>()
  readonly #spares = new Map<string, number>()
  readonly #inTurn = createKeyedMutex()
  #measured: readonly ContainerUsage[] = []
  /** Total CPU time of all services since the edge began measuring. */
  #cpuMs = 0

  constructor(ask: Ask, pod: string, onLine: Reports['onLine']) {
    this.#ask = ask
    this.#pod = pod
    this.#onLine = onLine
  }

  /** Returns the name of the container that has the address of a service. */
  serving(service: string): string {
    return this.#serving.get(service) ?? service
  }

  /** Returns the index of the spare address while a service has two containers. */
  spareOf(service: string): number | undefined {
    return this.#spares.get(service)
  }

  /** Returns the services whose container is missing, or differs from the wanted one. */
  async changed(wanted: ReadonlyMap<string, Container>): Promise<string[]> {
    const hashes = new Map(await this.#ask(operations.hashes, { pod: this.#pod }))
    return [...wanted].flatMap(([service, { hash }]) =>
      hashes.get(this.serving(service)) === hash ? [] : service,
    )
  }

  /** Finds the names under which an earlier process has left the containers. */
  async adopt(wanted: ReadonlyMap<string, Container>): Promise<void> {
    const hashes = new Map(await this.#ask(operations.hashes, { pod: this.#pod }))
    for (const [service, { hash }] of wanted)
      if (hashes.get(this.#other(service)) === hash) this.#serving.set(service, this.#other(service))
  }

  /**
   * Removes, replaces and creates containers until the pod has the wanted ones. The services of `beside` also keep
   * their present one. It starts no program.
   */
  async become(wanted: ReadonlyMap<string, Container>, beside: readonly string[]): Promise<void> {
    const pod = this.#pod
    const hashes = new Map(await this.#ask(operations.hashes, { pod }))
    const nameOf = (service: string) =>
      beside.includes(service) ? this.#other(service) : this.serving(service)
    const current = [...wanted.keys()].filter(one => hashes.get(nameOf(one)) === wanted.get(one)!.hash)
    const kept = [...current.map(nameOf), ...beside.map(this.serving, this)]
    const outdated = [...hashes.keys()].filter(name => !kept.includes(name))
    await Promise.all(outdated.map(this.#stop, this))
    // An earlier process may have ended before `retire`.
    for (const service of current)
      if (outdated.includes(this.#other(service)))
        await this.#ask(operations.takeAddress, { pod, service: nameOf(service) })
    for (const name of outdated) await this.#remove(name)
    for (const [service, container] of wanted) {
      const name = nameOf(service)
      if (!current.includes(service)) await this.#ask(operations.create, { pod, service: name, ...container })
      if (!this.#logs.has(name))
        this.#logs.set(name, new ContainerLog((...line) => this.#onLine(service, ...line)))
      if (beside.includes(service)) this.#spares.set(service, 2 * container.slot + Number(name === service))
    }
  }

  /** Replaces the old container of a service by the one beside it. */
  async retire(service: string): Promise<void> {
    if (!this.#spares.has(service)) return
    await this.#stop(this.serving(service))
    await this.#ask(operations.takeAddress, { pod: this.#pod, service: this.#other(service) })
    this.#serving.set(service, this.#other(service))
    this.#spares.delete(service)
    await this.#remove(this.#other(service))
  }

  /** Returns to the old container of a service. The next `become` removes the new one. */
  revert(service: string): void {
    this.#spares.delete(service)
  }

  /** Returns undefined if the program has never started. */
  async find(service: string): Promise<{ runningMs: number } | { exit: Exit } | undefined> {
    const { sinceStartMs, exit } = await this.#ask(operations.state, this.#newest(service))
    if (exit !== undefined) return { exit }
    return sinceStartMs === undefined ? undefined : { runningMs: sinceStartMs }
  }

  start(service: string): Promise<void> {
    const spare = this.spareOf(service)
    return this.#ask(operations.start, { ...this.#newest(service), attempt: randomUUID(), spare })
  }

  stop(service: string): Promise<void> {
    return this.#stop(this.#newest(service).service)
  }

  /** The last lines of a program reach the log before its exit does. */
  async exitOf(service: string, isPredecessor = false): Promise<Exit | undefined> {
    const name = isPredecessor ? this.serving(service) : this.#newest(service).service
    const { exit } = await this.#ask(operations.state, { pod: this.#pod, service: name })
    if (exit !== undefined) await this.#readLog(name)
    return exit
  }

  async passes(service: string, { command, timeoutMs }: HealthCheck): Promise<boolean> {
    const request = {
      ...this.#newest(service),
      command,
      timeoutMs: Math.min(waitMsMax, timeoutMs || checkMs),
    }
    return (await this.#ask(operations.execute, request)).code === 0
  }

  async readLogs(): Promise<void> {
    for (const service of [...this.#logs.keys()]) await this.#readLog(service)
  }

  /** What the containers have used so far does not count, because an earlier process has measured it. */
  async skipUsage(): Promise<void> {
    this.#measured = await this.#ask(operations.usage, { pod: this.#pod })
  }

  /** Returns the CPU time so far, and the present memory. It also reports processes that the kernel has killed. */
  measure(): Promise<Omit<ServiceUsage, 'pod'>> {
    return this.#inTurn('', async () => {
      const all = await this.#ask(operations.usage, { pod: this.#pod })
      for (const { service, cpuMs, outOfMemoryKills } of all) {
        // The counters reset at each start.
        const before = this.#measured.find(one => one.service === service && one.cpuMs <= cpuMs)
        this.#cpuMs += cpuMs - (before?.cpuMs ?? 0)
        const name = [...this.#serving.keys(), ...this.#spares.keys()].find(
          one => secondName(one) === service,
        )
        if (outOfMemoryKills > (before?.outOfMemoryKills ?? 0))
          this.#onLine('inxt', 'warn', `a process of ${name ?? service} ran out of memory, and was killed`)
      }
      this.#measured = all
      return { cpuMs: this.#cpuMs, memoryBytes: all.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0) }
    })
  }

  async removePod(): Promise<void> {
    for (const service of [...this.#logs.keys()]) await this.#endLog(service)
    await this.#ask(operations.removePod, { pod: this.#pod })
  }

  #other(service: string): string {
    return this.serving(service) === service ? secondName(service) : service
  }

  #newest(service: string): { pod: string; service: string } {
    return {
      pod: this.#pod,
      service: this.#spares.has(service) ? this.#other(service) : this.serving(service),
    }
  }

  async #stop(name: string): Promise<void> {
    await this.#ask(operations.stop, { pod: this.#pod, service: name })
    await this.#readLog(name)
  }

  async #remove(name: string): Promise<void> {
    await this.#endLog(name)
    await this.#ask(operations.remove, { pod: this.#pod, service: name })
  }

  #readLog(service: string): Promise<void> {
    return this.#inTurn(service, async () => {
      const log = this.#logs.get(service)
      log?.add(await this.#ask(operations.readLog, { pod: this.#pod, service, cursor: log.cursor }))
    })
  }

  async #endLog(service: string): Promise<void> {
    await this.#readLog(service)
    this.#logs.get(service)?.end()
    this.#logs.delete(service)
  }
}
