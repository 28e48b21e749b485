// Starts `inxt` for tests and benchmarks: a devnet, the edges of a private network, or one edge of an open network.

import assert from 'node:assert/strict'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isAlive } from '../../base/io/file.ts'
import { type RunningEdge, type StartOptions, startEdge } from '../../cli/devnet/edges.ts'
import { endOrphan } from '../../cli/devnet/orphaned-chain.ts'
import type { EdgePlan } from '../../cli/devnet/plan.ts'
import type { Network, NetworkEdge } from '../../client/network/network-profile.ts'
import { isNetworkPrivate } from '../private-network.ts'
import { temporaryFolder } from './place.ts'
import {
  inxtPath,
  type ProcessOptions,
  projectRoot,
  type Ran,
  ran,
  type Started,
  startProcess,
  stopProcess,
  until,
} from './processes.ts'

export interface Launch
  extends ProcessOptions,
    Pick<StartOptions, 'inside' | 'nodeFlags' | 'program' | 'set'> {
  /** Folder for the user's configuration and cache. */
  readonly home?: string
}

function inxtCommand(words: readonly string[], launch: Launch = {}): [string, ...string[]] {
  const { inside = [], home, nodeFlags = [], program = inxtPath, set = [] } = launch
  const variables = home === undefined ? [] : [`XDG_CONFIG_HOME=${home}`, `XDG_CACHE_HOME=${home}`]
  const settings = set.flatMap(setting => ['--set', setting])
  return ['env', ...variables, ...inside, process.execPath, ...nodeFlags, program, ...words, ...settings]
}

export function runInxt(
  words: readonly string[],
  launch: Omit<Launch, 'env'> & { timeoutMs?: number },
): Promise<Ran> {
  const [program, ...args] = inxtCommand(words, launch)
  return ran(program, args, launch)
}

export function startInxt(words: readonly string[], launch: Launch = {}): Started {
  return startProcess(inxtCommand(words, launch), launch)
}

/** Starts a command, and waits until it prints `ready`. Kills the process if it does not. */
async function startServing(words: readonly string[], ready: RegExp, launch: Launch): Promise<Started> {
  const started = startInxt(words, launch)
  await started.printed(ready).catch(async error => {
    await stopProcess(started.child, 'SIGKILL')
    throw error
  })
  return started
}

function requireIsolation(address: string, { inside = [] }: Pick<Launch, 'inside'>): void {
  const isIsolated = address.startsWith('127.') || inside.join().includes('netns') || isNetworkPrivate()
  assert.ok(isIsolated, `an edge at ${address} needs a network namespace`)
}

export interface DevnetOptions extends Launch {
  /** Options of `inxt devnet`, including `--data`. */
  readonly flags: readonly string[]
  /** Also publishes the guestbook, which takes some seconds. */
  readonly hasExamples?: boolean
}

export interface Devnet extends Started {
  /** The data folder. */
  readonly folder: string
  readonly program: string
  readonly edges: readonly NetworkEdge[]
  network(): Promise<Network>
}

export async function startDevnet({ flags, hasExamples, ...launch }: DevnetOptions): Promise<Devnet> {
  const { program = inxtPath } = launch
  // Early releases lack the option.
  const words = ['devnet', ...flags, ...(program === inxtPath && !hasExamples ? ['--no-examples'] : [])]
  const folder = flags[flags.indexOf('--data') + 1]!
  // Test inputs: none
  const options: Launch = { cwd: projectRoot, stopSignal: 'SIGINT', ...launch }
  const started = await startServing(words, /Ctrl-C/, options).catch(async error => {
    // A killed devnet leaves its chain running.
    await endOrphan(folder)
    throw error
  })
  const network = async (): Promise<Network> =>
    JSON.parse(await readFile(join(folder, 'network.json'), 'utf8'))
  return { ...started, folder, program, edges: (await network()).edges, network }
}

/** Returns the flags of a devnet at the standard ports, which needs a network namespace. */
export function atStandardPorts(data: string, edges: number): string[] {
  return ['--data', data, `--edges=${edges}`, '--dns-port=53', '--http-port=80', '--https-port=443']
}

/** Runs `use` on a devnet in a temporary folder. */
export async function onDevnet(
  flags: readonly string[],
  use: (devnet: Devnet) => Promise<void>,
  program = inxtPath,
): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const data = ['--data', await temporaryFolder('bench', stack)]
  await use(stack.use(await startDevnet({ flags: [...data, ...flags], hasExamples: true, program })))
}

/** Runs `network create …` or `edge join …` in the foreground, and waits until the edge serves. */
export function startPrivateEdge(
  command: string,
  { address, data, ...launch }: Launch & { readonly address: string; readonly data: string },
): Promise<Started> {
  requireIsolation(address, launch)
  const place = ['--address', address, '--listen', address, '--data', data, '--foreground']
  return startServing([...command.split(' '), ...place], /the edge serves/, {
    stopSignal: 'SIGKILL',
    ...launch,
  })
}

/** Starts an edge of a private network again, as its service would. */
export function resumePrivateEdge(data: string, launch: Launch): Promise<Started> {
  const words = ['edge', '--data', data, '--config', join(data, 'edge.json')]
  return startServing(words, /edge serves/, { stopSignal: 'SIGKILL', ...launch })
}

/** Returns an invitation from the output of `network create`. */
export async function invitationFor(
  role: 'edge' | 'publisher' | 'administrator',
  founder: Started,
): Promise<string> {
  const position = { edge: 1, publisher: 2, administrator: 3 }[role]
  return (await founder.printed(new RegExp(`(?:(inxt1_\\S+)\\s.*?){${position}}`, 's')))[1]!
}

export interface EdgeOptions extends StartOptions {
  /** Called when the edge ends without `stop`. */
  readonly onCrash?: (how: string) => void
}

/** Returns options without the devnet's memory tuning, so that an edge runs as an operator starts it. */
export function untuned({ inside = [], ...options }: EdgeOptions = {}): EdgeOptions {
  return { nodeFlags: [], ...options, inside: [...inside, 'env', '-u', 'MALLOC_ARENA_MAX'] }
}

export function planEdge(data: string, { number, address }: Pick<EdgePlan, 'number' | 'address'>): EdgePlan {
  const folder = join(data, `edge-${number}`)
  return { number, address, folder, configFile: join(folder, 'edge.json'), logFile: join(folder, 'edge.log') }
}

/** An edge of an open network, across its restarts. */
export class EdgeProcess implements AsyncDisposable {
  readonly plan: EdgePlan
  /** Undefined before `start` and after `stop`. */
  pid: number | undefined
  readonly #options: EdgeOptions
  #running: RunningEdge | undefined
  #isStopping = false

  constructor(plan: EdgePlan, options: EdgeOptions = {}) {
    requireIsolation(plan.address, options)
    this.plan = plan
    this.#options = options
  }

  /** Takes over a running edge of the devnet in `data`. */
  static adopt(data: string, edge: NetworkEdge, options = untuned()): EdgeProcess {
    return Object.assign(new EdgeProcess(planEdge(data, edge), options), { pid: edge.pid })
  }

  async configure(settings: object): Promise<void> {
    await mkdir(this.plan.folder, { recursive: true })
    await writeFile(this.plan.configFile, JSON.stringify(settings))
  }

  /** Stops a running edge first. Resolves when the edge serves, or rejects with its Fault. */
  async start(set?: readonly string[], options?: StartOptions): Promise<void> {
    await this.stop()
    const running = await startEdge(this.plan, { ...this.#options, ...options, set })
    this.#running = running
    this.#isStopping = false
    this.pid = running.pid
    void running.ended.then(how => {
      if (this.#isStopping || this.#options.onCrash === undefined) return
      this.pid = undefined
      this.#options.onCrash(how)
    })
  }

  /** Returns how a process of `start` ended, such as `code 0`. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<string | undefined> {
    const { pid } = this
    if (pid === undefined) return undefined
    this.#isStopping = true
    // Throws if the edge has crashed unnoticed.
    process.kill(pid, signal)
    if (signal === 'SIGKILL') this.pid = undefined
    if (this.#running === undefined)
      await until(`edge ${this.plan.number} has ended`, 120_000, async () => !isAlive(pid) || undefined)
    const how = await this.#running?.ended
    this.pid = undefined
    return how
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopping = true
    await this.#running?.stop()
  }
}
