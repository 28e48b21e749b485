// The containers of one pod, as the edge reaches them through the hosting runtime.

import { randomUUID } from 'node:crypto'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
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

/** A call waits while the runtime restarts, and is then repeated. */
export type Ask = Runtime['call']

/** Docker's default applies to a timeout of 0. */
const checkMs = 30_000

/** The containers of one pod. Methods throw Fault app/failed. */
export class PodContainers {
  readonly #ask: Ask
  readonly #pod: string
  readonly #onLine: Reports['onLine']
  readonly #logs = new Map<string, ContainerLog>()
  readonly #inTurn = createKeyedMutex()
  #measured: readonly ContainerUsage[] = []
  /** Total CPU time of all services since the edge began measuring. */
  #cpuMs = 0

  constructor(ask: Ask, pod: string, onLine: Reports['onLine']) {
    this.#ask = ask
    this.#pod = pod
    this.#onLine = onLine
  }

  /** Returns the services whose container is missing, or differs from the wanted one. */
  async changed(wanted: ReadonlyMap<string, Container>): Promise<string[]> {
    const hashes = new Map(await this.#ask(operations.hashes, { pod: this.#pod }))
    return [...wanted].flatMap(([service, { hash }]) => (hashes.get(service) === hash ? [] : service))
  }

  /** Removes, replaces and creates containers until the pod has the wanted ones. It starts no program. */
  async become(wanted: ReadonlyMap<string, Container>): Promise<void> {
    const pod = this.#pod
    const hashes = new Map(await this.#ask(operations.hashes, { pod }))
    const outdated = [...hashes].flatMap(([service, hash]) =>
      wanted.get(service)?.hash === hash ? [] : service,
    )
    await Promise.all(outdated.map(service => this.stop(service)))
    for (const service of outdated) {
      await this.#endLog(service)
      await this.#ask(operations.remove, { pod, service })
    }
    for (const [service, container] of wanted) {
      if (hashes.get(service) !== container.hash)
        await this.#ask(operations.create, { pod, service, ...container })
      if (!this.#logs.has(service))
        this.#logs.set(service, new ContainerLog((...line) => this.#onLine(service, ...line)))
    }
  }

  /** Returns undefined if the program has never started. */
  async find(service: string): Promise<{ runningMs: number } | { exit: Exit } | undefined> {
    const { sinceStartMs, exit } = await this.#ask(operations.state, { pod: this.#pod, service })
    if (exit !== undefined) return { exit }
    return sinceStartMs === undefined ? undefined : { runningMs: sinceStartMs }
  }

  start(service: string): Promise<void> {
    return this.#ask(operations.start, { pod: this.#pod, service, attempt: randomUUID() })
  }

  async stop(service: string): Promise<void> {
    await this.#ask(operations.stop, { pod: this.#pod, service })
    await this.#readLog(service)
  }

  /** The last lines of a program reach the log before its exit does. */
  async exitOf(service: string): Promise<Exit | undefined> {
    const { exit } = await this.#ask(operations.state, { pod: this.#pod, service })
    if (exit !== undefined) await this.#readLog(service)
    return exit
  }

  async passes(service: string, { command, timeoutMs }: HealthCheck): Promise<boolean> {
    const request = { pod: this.#pod, service, command, timeoutMs: Math.min(waitMsMax, timeoutMs || checkMs) }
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
        if (outOfMemoryKills > (before?.outOfMemoryKills ?? 0))
          this.#onLine('inxt', 'warn', `a process of ${service} ran out of memory, and was killed`)
      }
      this.#measured = all
      return { cpuMs: this.#cpuMs, memoryBytes: all.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0) }
    })
  }

  async removePod(): Promise<void> {
    for (const service of [...this.#logs.keys()]) await this.#endLog(service)
    await this.#ask(operations.removePod, { pod: this.#pod })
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
