// A machine of the soak test, with a disk, a clock and a power switch. A server also runs the edge's service.

import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { parseJsonText } from '../../base/text/json-with-comments.ts'
import { withSettings } from '../../config/edit-settings.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { bootServer, type Server } from '../bed/servers.ts'
import type { Testbed } from '../bed/testbed.ts'
import type { MemoryGroup } from '../capacity/memory-group.ts'
import { type Ran, until } from '../harness/processes.ts'
import { dropCache, formatDisk, snapshotDisk, untilUnmounted } from './disk.ts'
import { controlGroupsOf, machineOf, processesWith } from './machine-processes.ts'

export interface Premises {
  readonly bed: Testbed
  /** The folder of the installed package. Machines have it as /usr/local. */
  readonly prefix: string
  readonly resolver: string
  readonly disks: string
  readonly logs: string
  readonly hasContainers: boolean
  readonly diskBytes: number
}

const settingsFile = '/etc/inxt/edge.json'

export class Host {
  readonly machine: number
  /** Limits the service and the commands together. */
  readonly memory: MemoryGroup | undefined
  address: string
  boots = 0
  /** How often the disk has returned to a snapshot. */
  rollbacks = 0
  /** When a crowd last left its link, by `performance.now`. */
  crowdedAt = Number.NEGATIVE_INFINITY
  readonly #premises: Premises
  readonly #image: string
  #server: Server | undefined

  constructor(premises: Premises, machine: number, memory?: MemoryGroup) {
    this.machine = machine
    this.memory = memory
    this.address = premises.bed.address(machine)
    this.#premises = premises
    this.#image = join(premises.disks, `${machine}.img`)
    mkdirSync(this.#logs)
    this.shiftClock(0)
  }

  toString(): string {
    return `host${this.machine}`
  }

  get isOn(): boolean {
    return this.#server !== undefined
  }

  get mountPoint(): string {
    return `${this.#on.root}/var/lib`
  }

  /** Undefined unless the service was started since the last boot. */
  get edgePid(): number | undefined {
    try {
      return Number(readFileSync(`${this.#on.root}/run/edge.pid`, 'utf8'))
    } catch {
      return undefined
    }
  }

  get logFile(): string {
    return join(this.#logs, 'edge')
  }

  run(line: string): Promise<Ran> {
    return this.#on.run(line)
  }

  status(): Promise<EdgeStatus> {
    return callEdge({ address: this.address, httpPort: 80 }, edgeApi.status, { timeoutMs: 10_000 })
  }

  /** Also has the stored versions, which an unauthenticated client does not see. */
  async ownStatus(): Promise<EdgeStatus> {
    return JSON.parse((await this.run('curl -sm 10 http://127.0.0.1:9480/status')).stdout)
  }

  async untilReady(): Promise<void> {
    await until(`the edge of ${this} is ready`, 120_000, async () => {
      const { stdout } = await this.run('curl -sm 10 http://127.0.0.1:9480/readyz')
      return stdout.trim() === 'serving' || undefined
    })
  }

  /** Gives the machine an address that no machine has had. Call it while the power is off. */
  renumber(): void {
    this.address = this.#premises.bed.renumber(this.machine)
  }

  /** Boots from an empty disk. */
  async install(): Promise<void> {
    await this.cutPower()
    await formatDisk(this.#image, this.#premises.diskBytes)
    await this.boot()
  }

  async boot(): Promise<void> {
    const { bed, prefix, resolver, hasContainers } = this.#premises
    const variables = [
      'NODE_OPTIONS=--import=/usr/local/soak/shift-clock.mjs',
      `INXT_TEST_CLOCK=/usr/local/soak/${this}.clock`,
    ]
    const options = {
      disk: this.#image,
      logs: this.#logs,
      variables,
      hasContainers,
      wrapper: this.memory?.inside,
    }
    this.boots++
    bed.setLink(this.machine, 'up')
    this.#server = await bootServer(bed, this.machine, prefix, resolver, options)
    await this.startEdge()
  }

  /** The others notice nothing but silence. */
  async cutPower(): Promise<void> {
    if (!this.isOn) return
    const { mountPoint } = this
    const { bed, hasContainers } = this.#premises
    const namespace = machineOf(dirname(this.#on.root))
    this.#server = undefined
    bed.setLink(this.machine, 'down')
    const pids = new Set<number>()
    const findMore = (): number[] => {
      const found = [...bed.processes(this.machine), ...(hasContainers ? processesWith(namespace) : [])]
      return found.filter(pid => !pids.has(pid))
    }
    for (let more = findMore(); more.length > 0; more = findMore())
      for (const pid of more) {
        pids.add(pid)
        signal(pid, 'SIGSTOP')
      }
    const removeGroups = controlGroupsOf([...pids])
    await dropCache(mountPoint)
    await until(`the processes of ${this} end`, 60_000, async () => {
      const left = [...pids, ...bed.processes(this.machine)].filter(isRunning)
      for (const pid of left) signal(pid, 'SIGKILL')
      return left.length === 0 || undefined
    })
    removeGroups()
    await untilUnmounted(this.#image)
  }

  /** Does nothing on a machine without the service. */
  async startEdge(): Promise<void> {
    await this.run(
      `! systemctl is-enabled || { date '+--- started at %T' >>/var/log/edge; systemctl start; }`,
    )
  }

  async stopEdge(how: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const pid = this.edgePid
    if (pid === undefined) return
    await this.run('rm /run/edge.pid')
    signal(pid, how)
    // This is TimeoutStopSec of the unit.
    await until(`the edge of ${this} ends on ${how}`, 240_000, async () => !isRunning(pid) || undefined)
  }

  /** The setting `http.workers`, or 0 for its default. */
  get workerCount(): number {
    return settingsFrom([{ source: settingsFile, values: parseJsonText(this.#settings) }])['http.workers']
  }

  /** Takes effect at the next start of the edge. */
  setWorkerCount(workers: number): void {
    const text = withSettings(this.#settings, { 'http.workers': workers })
    writeFileSync(this.#on.root + settingsFile, text, { flush: true })
  }

  /** Returns a function that corrects the file. */
  mistypeSetting(): () => void {
    const [file, text] = [this.#on.root + settingsFile, this.#settings]
    writeFileSync(file, text.replace('"dns.port"', '"dns.prot"'))
    return () => writeFileSync(file, text, { flush: true })
  }

  /** Returns a function that puts the disk back to its present state. Call that while the power is off. */
  async snapshot(): Promise<() => void> {
    const copy = `${this.#image}.snapshot`
    await snapshotDisk(this.mountPoint, this.#image, copy)
    return () => {
      this.rollbacks++
      renameSync(copy, this.#image)
    }
  }

  /** Shifts the clock of the edge and of commands, within 200 ms. */
  shiftClock(shiftMs: number): void {
    const file = join(this.#premises.prefix, 'soak', `${this}.clock`)
    writeFileSync(`${file}.new`, `${shiftMs}`, { mode: 0o644 })
    renameSync(`${file}.new`, file)
  }

  get #settings(): string {
    return readFileSync(this.#on.root + settingsFile, 'utf8')
  }

  get #logs(): string {
    return join(this.#premises.logs, `${this}`)
  }

  get #on(): Server {
    if (this.#server === undefined) throw new Error(`${this} is off`)
    return this.#server
  }
}

/** A process that has ended stays in /proc until its parent asks for it. */
export function isRunning(pid: number): boolean {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))
  } catch {
    return false
  }
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name)
  } catch {
    // The process has ended already.
  }
}
