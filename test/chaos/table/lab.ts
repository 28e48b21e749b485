// Three edges on machines of a test bed, a spare machine, and the means to make each of them sick. Commands run as
// processes, as a user runs them.

import { execFile, spawnSync } from 'node:child_process'
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type EdgeStatus, edgeApi } from '../../../base/api/edge.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { type DevnetPlan, type EdgePlan, publisherAccount } from '../../../cli/devnet/plan.ts'
import { registerEdges } from '../../../cli/devnet/register-edges.ts'
import { writeProfile } from '../../../client/network/network-profile.ts'
import { readAddresses } from '../../../registry-contract/io/deployment/read-contract-addresses.ts'
import { openTestbedChain, walletOf, writeWallet } from '../../bed/network.ts'
import { openTestbed, type Testbed } from '../../bed/testbed.ts'
import { EdgeProcess } from '../../harness/launcher.ts'
import { inxtPath, until } from '../../harness/processes.ts'
import { openDisk } from '../network.ts'

export type Preset = 'internet' | 'devnet'

export const edgeMachines = [1, 2, 3]
export const spareMachine = 4
const redisPort = 6379
const adminPort = 9090
const rttMs = 20
const diskBytes = 256 * 1024 * 1024

export interface Outcome {
  readonly code: number
  /** Standard output, then standard error. */
  readonly text: string
}

export class Lab {
  readonly bed: Testbed
  readonly plan: DevnetPlan
  readonly chainPid: number
  /** When an edge was killed, by its address and `performance.now`. */
  readonly kills: { readonly address: string; readonly at: number }[] = []
  readonly #preset: Preset
  readonly #running = new Map<number, EdgeProcess>()

  private constructor(bed: Testbed, plan: DevnetPlan, chainPid: number, preset: Preset) {
    this.bed = bed
    this.plan = plan
    this.chainPid = chainPid
    this.#preset = preset
  }

  /** Everything ends with the stack. */
  static async open(preset: Preset, stack: AsyncDisposableStack): Promise<Lab> {
    const machines = [...edgeMachines, spareMachine]
    const bed = await openTestbed(machines.map(a => machines.map(b => (a === b ? 0 : rttMs))))
    stack.defer(() => bed.close())
    const { plan, chainPid } = await openTestbedChain(bed, machines.length, stack)
    const lab = new Lab(bed, plan, chainPid, preset)
    for (const { folder } of plan.members)
      if (!openDisk(folder, diskBytes, stack)) throw new Error('this machine does not allow a tmpfs')
    stack.defer(async () => void (await Promise.all(machines.map(machine => lab.kill(machine)))))
    await registerEdges(
      { ...plan, httpsPort: 0, members: plan.members.slice(0, edgeMachines.length) },
      plan.rpc,
    )
    const addresses = (await readAddresses(plan.addressesFile))!
    await writeProfile(plan.networkFile, { rpc: plan.rpc, addresses, edges: [] })
    await writeWallet(lab.file('wallet.json'), publisherAccount)
    for (const machine of machines) {
      await lab.shiftClock(machine, 0)
      await writeFile(lab.file(`${machine}.deny`), '')
      if (machine !== spareMachine) await writeWallet(walletOf(lab.member(machine)), machine)
    }
    await Promise.all(edgeMachines.map(machine => lab.start(machine)))
    await lab.untilHealthy()
    return lab
  }

  /** Returns the path of a file that is on none of the edges' disks. */
  file(name: string): string {
    return join(this.plan.data, name)
  }

  member(machine: number): EdgePlan {
    const [configFile, logFile] = [this.file(`${machine}.json`), this.file(`${machine}.log`)]
    return { ...this.plan.members[machine - 1]!, configFile, logFile }
  }

  pidOf(machine: number): number {
    return this.#running.get(machine)!.pid!
  }

  running(): number[] {
    return [...this.#running.keys()]
  }

  /** Rejects with the Fault of an edge that does not start. */
  async start(machine: number): Promise<void> {
    const member = this.member(machine)
    const settings = {
      edge: { address: member.address, suffix: 'inxt' },
      admin: { port: adminPort },
      dns: { port: 53 },
      http: { port: 80 },
      overlay: { port: 4001 },
      redis: { port: redisPort },
      chain: { rpc: this.plan.rpc, addresses: this.plan.addressesFile },
      content: { denyLists: this.file(`${machine}.deny`) },
    }
    const inside = [...this.bed.inside(machine), 'env', `INXT_TEST_CLOCK=${this.file(`${machine}.clock`)}`]
    const nodeFlags = ['--import', join(import.meta.dirname, '../../bed/shift-clock.mjs')]
    const edge = new EdgeProcess(member, { preset: this.#preset, inside, nodeFlags })
    await edge.configure(settings)
    await edge.start()
    this.#running.set(machine, edge)
  }

  async kill(machine: number, signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    const edge = this.#running.get(machine)
    if (edge === undefined) return
    if (signal === 'SIGKILL') this.kills.push({ address: this.bed.address(machine), at: performance.now() })
    await edge.stop(signal)
    this.#running.delete(machine)
  }

  async shiftClock(machine: number, shiftMs: number): Promise<void> {
    const file = this.file(`${machine}.clock`)
    await writeFile(`${file}.new`, `${shiftMs}`)
    await rename(`${file}.new`, file)
  }

  /** Returns the file that fills the disk. */
  fillDisk(machine: number): string {
    const filler = join(this.member(machine).folder, 'filler')
    spawnSync('dd', ['if=/dev/zero', `of=${filler}`, 'bs=1M'])
    return filler
  }

  /** Replaces the data folder of the spare machine by a copy of another one. */
  copyToSpare(machine: number): void {
    const { folder } = this.member(spareMachine)
    spawnSync('find', [folder, '-mindepth', '1', '-delete'])
    spawnSync('cp', ['-a', `${this.member(machine).folder}/.`, folder])
    // The machines of a test bed share their process ids, so the lock would name a running process.
    spawnSync('find', [folder, '-maxdepth', '1', '-name', 'lock', '-delete'])
  }

  status(machine: number): Promise<EdgeStatus> {
    return callEdge({ address: this.bed.address(machine), httpPort: 80 }, edgeApi.status, { timeoutMs: 5000 })
  }

  log(machine: number): Promise<string> {
    return readFile(this.member(machine).logFile, 'utf8')
  }

  async admin(machine: number, path: '/metrics' | '/status'): Promise<string> {
    const url = `http://127.0.0.1:${adminPort}${path}`
    return (await this.#run(['curl', '-s', '--noproxy', '*', url], machine)).text
  }

  doctor(machine: number): Promise<Outcome> {
    const { folder, configFile } = this.member(machine)
    return this.#run(
      [process.execPath, inxtPath, 'doctor', '--data', folder, '--config', configFile],
      machine,
    )
  }

  /** Runs at the hub, which reaches every machine. */
  doctorFromOutside(): Promise<Outcome> {
    return this.#run([process.execPath, inxtPath, 'doctor', '--network', this.plan.networkFile], undefined)
  }

  /** Runs a command of the publisher, by default at the hub, which reaches every machine. */
  inxt(words: readonly string[], machine?: number): Promise<Outcome> {
    const account = ['--network', this.plan.networkFile, '--wallet', this.file('wallet.json')]
    return this.#run([process.execPath, inxtPath, ...words, ...account], machine)
  }

  /** Waits until each running edge names all running edges and has no problem. */
  async untilHealthy(): Promise<void> {
    await until('every edge names every other one and has no problem', 180_000, async () => {
      for (const machine of this.running()) {
        const { serving, problems: all = [] } = await this.status(machine)
        // A trial may leave a machine off, and the reports of errors and jumps outlast their cause.
        const problems = all.filter(
          ({ kind }) => !['edge', 'delegation', 'errors', 'repaired', 'jump'].includes(kind),
        )
        if (serving.length !== this.#running.size || problems.length > 0)
          throw new Error(`edge ${machine} names ${serving.join(', ')}; ${problems.map(({ what }) => what)}`)
      }
      return true
    })
  }

  async #run(words: readonly string[], machine: number | undefined): Promise<Outcome> {
    const home = this.file('home')
    await mkdir(home, { recursive: true })
    const [file, ...rest] = [...(machine === undefined ? [] : this.bed.inside(machine)), ...words]
    const env = { ...process.env, HOME: home, XDG_CONFIG_HOME: home, NO_COLOR: '1' }
    return new Promise(resolve =>
      execFile(file!, rest, { env, cwd: home, timeout: 300_000 }, (error, stdout, stderr) =>
        resolve({ code: error === null ? 0 : Number(error.code ?? 1), text: stdout + stderr }),
      ),
    )
  }
}
