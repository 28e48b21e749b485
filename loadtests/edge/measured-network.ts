// A network of three edges, of which the first one runs as an operator starts it: the installed program with the
// `internet` preset, default cache sizes and no flags for Node.js. It has core 0, and everything else has core 1.

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { delay } from '../../base/io/clock.ts'
import { poll } from '../../base/io/poll.ts'
import { addRule, openNetwork } from '../../client/inxt.ts'
import type { SiteRule } from '../../edge/rules/site-rule.ts'
import { type Devnet, EdgeProcess, untuned } from '../../test/harness/launcher.ts'
import { type NewName, registerNames } from '../register-names.ts'
import { cpuTimeUs } from '../server-process.ts'

export const ports = { dns: 5395, http: 8095, https: 8495, overlay: 4095 } as const
const chainPortOf = (number: number): number => 8500 + number

/** `number` is the third byte of the network's addresses. */
export const devnetFlags = (number: number): string[] => [
  '--edges=3',
  `--network=${number}`,
  '--no-examples',
  ...Object.entries({ ...ports, chain: chainPortOf(number) }).map(([name, port]) => `--${name}-port=${port}`),
]

/** The edge takes the client's address from requests that come from this one. */
export const balancerAddress = '127.0.0.2'

/** All load comes from one address, and the origin is on this machine. */
const settings = [
  'http.requestsPerClientPerS=1000000',
  'http.handshakesPerClientPerS=100000',
  `http.trustedProxies=${balancerAddress}/32`,
  'dns.rrl.responsesPerS=0',
  'functions.requestsMax=1000',
  'functions.processorMs=30000',
  'origin.ports=1-65535',
  'origin.privateNetworks=127.0.0.0/8',
  'content.siteBytesMax=4294967296',
  'edge.shutdownDelayMs=0',
  // The other edges take each block for final. This one would ban them for proofs from the future.
  'chain.finalBlocks=0',
  // Edges are free by default. Those of a devnet have prices, and count for their bills every five seconds.
  'payments.prices=',
]

/** An idle edge uses less than this share of its core. */
const idle = { share: 0.05, ms: 5000 }

const run = promisify(execFile)
export const siteCount = 1000

export class MeasuredNetwork implements AsyncDisposable {
  readonly address: string
  readonly suffix = 'inxt'
  /** The data folder of the devnet. Rows keep their files in it. */
  readonly folder: string
  /** Closes what rows have started. */
  readonly stack = new AsyncDisposableStack()
  readonly #devnet: Devnet
  readonly #number: number
  readonly #edge: EdgeProcess
  readonly #shield: EdgeProcess
  #start: (() => Promise<unknown>) | undefined

  constructor(devnet: Devnet) {
    this.#devnet = devnet
    this.folder = devnet.folder
    const { folder, edges, program } = devnet
    const onCore = (core: number) =>
      EdgeProcess.adopt(
        folder,
        edges[core]!,
        untuned({ preset: 'internet', inside: ['taskset', '-c', `${core}`], program }),
      )
    this.#edge = onCore(0)
    this.#shield = onCore(1)
    this.address = devnet.edges[0]!.address
    this.#number = Number(this.address.split('.')[2])
  }

  /** Returns the address for a peer or an origin in this network. */
  addressOf(host: number): string {
    return `127.0.${this.#number}.${host}`
  }

  get pid(): number {
    return this.#edge.pid!
  }

  /** Replaces the first edge. `nodeFlags` are for profiling. */
  async startEdge(nodeFlags: readonly string[] = [], moreSettings: readonly string[] = []): Promise<void> {
    for (const { pid } of [this.#shield, this.#devnet.edges[2]!])
      await run('taskset', ['-a', '-c', '-p', '1', `${pid}`])
    this.#start = () => this.#edge.start([...settings, ...moreSettings], { nodeFlags })
    await this.#start()
  }

  /** Starts the first edge again as `startEdge` did. */
  async restartEdge(): Promise<void> {
    await this.#start!()
  }

  /** Replaces the second edge by one like the first, but on core 1. */
  async startShield(nodeFlags: readonly string[] = []): Promise<{ address: string; pid: number }> {
    await this.#shield.start(settings, { nodeFlags })
    return { address: this.#shield.plan.address, pid: this.#shield.pid! }
  }

  /** Runs a command of `inxt` on this network, and returns its output. */
  async command(...words: readonly string[]): Promise<string> {
    return (await run(process.execPath, [this.#devnet.program, ...words, '--data', this.folder])).stdout
  }

  /** Returns the root of the site. */
  async publish(folder: string, name: string): Promise<string> {
    return (JSON.parse(await this.command('publish', folder, name, '--json')) as { root: string }).root
  }

  async addRules(site: string, rules: readonly SiteRule[]): Promise<void> {
    const network = await openNetwork(this.folder)
    for (const rule of rules) await addRule({ network, site, rule })
  }

  /** Registers names for published roots, and resolves when the edge has done its work for them. */
  async addNames(names: readonly NewName[]): Promise<void> {
    await registerNames(this.folder, chainPortOf(this.#number), names)
    const url = `http://${names.at(-1)!.label}.${this.suffix}:${ports.http}/`
    const retries = ['--retry', '120', '--retry-all-errors', '--retry-delay', '1']
    await run('curl', ['-sf', ...retries, '--connect-to', `::${this.address}:`, url])
    const isIdle = await poll({ withinMs: 180_000, pauseMs: 0 }, async () => {
      const usedUs = cpuTimeUs(this)
      await delay(idle.ms)
      return cpuTimeUs(this) - usedUs < 1000 * idle.ms * idle.share
    })
    if (!isIdle) console.error('The edge is still busy with the new names, which the next row includes.')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stack.disposeAsync()
    await Promise.all([this.#edge.stop(), this.#shield.stop()])
  }
}
