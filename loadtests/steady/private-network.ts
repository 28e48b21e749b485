// A private network on loopback or a test bed, set up by its commands. The sequencer has core 0. The other edges, the
// commands and this process share core 1 with the probe.

import { type ChildProcess, execFile, execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { edgeSecretFile, offerSecret } from '../../base/io/local-secret.ts'
import { poll } from '../../base/io/poll.ts'
import type { Testbed } from '../../test/bed/testbed.ts'
import {
  invitationFor,
  type Launch,
  resumePrivateEdge,
  startInxt,
  startPrivateEdge,
} from '../../test/harness/launcher.ts'
import { inxtPath, type Started, stopProcess } from '../../test/harness/processes.ts'
import { nowUs, type Target } from './probe.ts'

export const suffix = 'cdn.test'
/** The edges ask this address in place of the root servers. */
export const rootAddress = '127.0.96.53'
const dnsPort = 5396
const httpPort = 8096

type Machines = Pick<Testbed, 'address' | 'inside'>
const loopback: Machines = { address: edge => `127.0.96.${edge}`, inside: () => [] }

/** All load comes from one address. */
const settings = [
  `dns.port=${dnsPort}`,
  `http.port=${httpPort}`,
  'overlay.port=4096',
  'redis.port=8596',
  'admin.port=0',
  `domains.roots=${rootAddress}`,
  'domains.retryMs=2s',
  'http.requestsPerClientPerS=1000000',
  'dns.rrl.responsesPerS=0',
  'edge.shutdownDelayMs=0',
]
const inBackground = ['nice', '-n', '5', 'taskset', '-c', '1']
const onCore0 = ['taskset', '-c', '0']

export async function until(what: string, isDone: () => Promise<boolean> | boolean): Promise<void> {
  if (!(await poll({ withinMs: 300_000, pauseMs: 200 }, isDone)))
    throw new Error(`Gave up waiting until ${what}.`)
}

export class PrivateNetwork implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), 'inxt-bench-'))
  readonly sequencerData = join(this.folder, 'edge-1')
  sequencer!: ChildProcess
  readonly #sequencerLaunch: Launch
  readonly #machines: Machines
  readonly #children: ChildProcess[] = []
  #edgeCount = 1
  #edgeInvitation = ''
  #earlierPeakMib = 0

  constructor(profileFolder: string | undefined, machines = loopback) {
    this.#machines = machines
    const flags = profileFolder === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profileFolder}`]
    this.#sequencerLaunch = { inside: [...machines.inside(1), ...onCore0], nodeFlags: flags }
    for (const kind of ['CONFIG', 'CACHE']) process.env[`XDG_${kind}_HOME`] = join(this.folder, 'user')
    execFileSync('taskset', ['-a', '-c', '-p', '1', `${process.pid}`])
    process.once('SIGINT', () => void this[Symbol.asyncDispose]().finally(() => process.exit(130)))
  }

  /** Creates the network, and joins it as a publisher. */
  async start(edges = 3): Promise<void> {
    const founder = await this.#setUp(
      `network create --domain ${suffix} --authority none`,
      1,
      this.#sequencerLaunch,
    )
    this.sequencer = founder.child
    this.#edgeInvitation = await invitationFor('edge', founder)
    while (this.#edgeCount < edges) await this.addEdge()
    await this.command('network', 'join', await invitationFor('publisher', founder))
  }

  async addEdge(): Promise<void> {
    const inside = [...this.#machines.inside(++this.#edgeCount), ...inBackground]
    await this.#setUp(`edge join ${this.#edgeInvitation}`, this.#edgeCount, { inside })
  }

  async restartSequencer(setting: string): Promise<void> {
    this.#earlierPeakMib = this.peakMib()
    await stopProcess(this.sequencer)
    const { child } = await resumePrivateEdge(this.sequencerData, {
      ...this.#sequencerLaunch,
      set: [setting],
    })
    this.#children.push(child)
    this.sequencer = child
    // The stop has handed the role over.
    await this.command('network', 'take-over', '--data', this.sequencerData)
  }

  /** Starts another server of `inxt`, which ends with the network. */
  async startServer(words: readonly string[], ready: RegExp): Promise<Started> {
    const server = startInxt(words, { inside: inBackground })
    this.#children.push(server.child)
    await server.printed(ready)
    return server
  }

  /** Runs a command of the publisher, and returns its JSON output. */
  command<T>(...words: readonly string[]): Promise<T> {
    return this.#run(inBackground, [inxtPath, ...words, '--json'])
  }

  async putValue(site: string, key: string, value: Uint8Array): Promise<void> {
    await this.#run(inBackground, [inxtPath, 'kv', 'put', key, site, '--json'], value)
  }

  /** In this process, the publication would have the priority of the probe, and delay it. */
  publishElsewhere(folder: string, name: string): Promise<{ root: string; uploadedTo: string }> {
    const program = join(import.meta.dirname, 'publish-elsewhere.ts')
    return this.#run(inBackground, [program, suffix, folder, name, this.#machines.address(1)])
  }

  /** Runs a command as the operator of the sequencer does, on its core. */
  commandOnSequencer<T>(...words: readonly string[]): Promise<T> {
    return this.#run(onCore0, [inxtPath, ...words, '--data', this.sequencerData, '--json'])
  }

  /** Returns the folder of a new site. */
  writeSite(name: string, files: Iterable<readonly [string, string | Uint8Array]>): string {
    const folder = join(this.folder, 'sites', name)
    for (const [path, content] of [['index.html', `<p>${name}`] as const, ...files]) {
      mkdirSync(dirname(join(folder, path)), { recursive: true })
      writeFileSync(join(folder, path), content)
    }
    return folder
  }

  async publishPage(name: string): Promise<void> {
    await this.command('publish', this.writeSite(name, []), name)
  }

  target(site: string): Target {
    return { address: this.#machines.address(1), dnsPort, httpPort, host: `${site}.${suffix}` }
  }

  /** The sequencer is edge 1. */
  status(edge = 1): Promise<EdgeStatus> {
    const endpoint = { address: this.#machines.address(edge), httpPort }
    offerSecret({ ...endpoint, files: [join(this.folder, `edge-${edge}`, edgeSecretFile)] })
    return callEdge(endpoint, edgeApi.status, {
      timeoutMs: 30_000,
    })
  }

  /**
   * Waits until no edge has stored anything new for three seconds, so that a row does not get the work of
   * another. Returns the time at which the last such work was seen.
   */
  async settle(): Promise<number> {
    let done = ''
    let changedUs = 0
    await until('the edges are idle', async () => {
      const all = await Promise.all(Array.from({ length: this.#edgeCount }, (_, i) => this.status(i + 1)))
      const now = all.map(({ content }) => content.bytes).join()
      if (now !== done) [done, changedUs] = [now, nowUs()]
      await delay(300)
      return nowUs() > changedUs + 3e6
    })
    return changedUs
  }

  peakMib(): number {
    return Math.max(this.#earlierPeakMib, this.memoryMib('VmHWM'))
  }

  /** Reads a field of proc_pid_status(5) for the sequencer. */
  memoryMib(field: 'VmRSS' | 'VmHWM'): number {
    const status = readFileSync(`/proc/${this.sequencer.pid}/status`, 'utf8')
    return Math.round(Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)![1]) / 1024)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#children.map(child => stopProcess(child)))
    rmSync(this.folder, { recursive: true, force: true })
  }

  async #setUp(command: string, edge: number, launch: Launch): Promise<Started> {
    const address = this.#machines.address(edge)
    const data = join(this.folder, `edge-${edge}`)
    const started = await startPrivateEdge(command, { ...launch, address, data, set: settings })
    this.#children.push(started.child)
    return started
  }

  async #run<T>(
    [program, ...prefix]: readonly string[],
    words: readonly string[],
    input?: Uint8Array,
  ): Promise<T> {
    const options = { cwd: this.folder, maxBuffer: 2 ** 28 }
    const running = promisify(execFile)(program!, [...prefix, process.execPath, ...words], options)
    this.#children.push(running.child)
    running.child.stdin!.end(input)
    return JSON.parse((await running).stdout)
  }
}
