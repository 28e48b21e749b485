// The private network of an agency: two edges, and an administrator with the command, the library and the dashboard.

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { joinNetwork, type Network, openNetwork } from '../../client/inxt.ts'
import { invitationFor, runInxt, startInxt, startPrivateEdge } from '../../test/harness/launcher.ts'
import { outputOf, type Started, stopProcess, until } from '../../test/harness/processes.ts'
import { loadPage, type Page } from '../../test/harness/visitor.ts'
import { cpuTimeUs, endedChildrenTimeUs } from '../server-process.ts'
import { traffic } from './count-traffic.mjs'
import { authorityFiles, authorityUrl, edgeAddresses, outsideAddress, suffix } from './outside.ts'

export interface Usage {
  readonly clientS: number
  readonly edgesS: number
  readonly requests: number
  readonly bytes: number
}

type Traffic = ReturnType<typeof traffic>

const counting = ['--import', join(import.meta.dirname, 'count-traffic.mjs')]
const dashboardHost = '127.0.0.1:5496'
const reportsIn = (output: string): Traffic[] =>
  Array.from(output.matchAll(/^traffic: (.*)\n/gm), ([, json]) => JSON.parse(json!))
const timeUsOf = ({ child }: Started): number => cpuTimeUs(child) + endedChildrenTimeUs(child)

export class Agency {
  readonly folder: string
  readonly outside: Started
  network!: Network
  /** The account of the administrator. */
  account = ''
  readonly #stack: AsyncDisposableStack
  /** The running edges. */
  readonly #edges = new Map<number, Started>()
  #stoppedEdgesUs = 0
  readonly #commands = { us: 0, requests: 0, bytes: 0 }
  #dashboard!: Started
  #token = ''

  constructor(folder: string, outside: Started, stack: AsyncDisposableStack) {
    this.folder = folder
    this.outside = outside
    this.#stack = stack
    for (const kind of ['CONFIG', 'CACHE']) process.env[`XDG_${kind}_HOME`] = join(folder, 'user')
  }

  async start(): Promise<void> {
    const set = [
      `domains.roots=${outsideAddress}`,
      `origin.privateNetworks=${outsideAddress}/32`,
      `certificates.trustFile=${authorityFiles(this.folder).certificateFile}`,
      // Pebble has no limit, and the benchmark must not take hours.
      'certificates.ordersPerHour=10000',
      'edge.shutdownDelayMs=0',
      'redis.port=6379',
    ]
    const setUp = async (command: string, edge: number): Promise<Started> => {
      const place = { address: edgeAddresses[edge]!, data: this.dataOf(edge), set }
      const started = this.#stack.use(await startPrivateEdge(command, place))
      this.#edges.set(edge, started)
      return started
    }
    const founder = await setUp(`network create --domain ${suffix} --authority ${authorityUrl}`, 0)
    await setUp(`edge join ${await invitationFor('edge', founder)} --yes`, 1)
    await joinNetwork({ invitation: await invitationFor('administrator', founder), member: 'admin' })
    this.network = await openNetwork(suffix)
    await this.command(`network use ${suffix}`)

    const words = ['dashboard', '--listen', dashboardHost]
    this.#dashboard = this.#stack.use(startInxt(words, { nodeFlags: counting }))
    const [, passphrase] = await this.#dashboard.printed(/code=(\S+)\s/)
    const { token, address } = JSON.parse(await this.dashboard('/sign-in/local', { passphrase }))
    this.#token = token
    this.account = address
  }

  dataOf(edge: number): string {
    return join(this.folder, `edge-${edge + 1}`)
  }

  /** Returns the path of the folder. */
  write(name: string, files: Iterable<readonly [path: string, content: string]>): string {
    const folder = join(this.folder, 'files', name)
    for (const [path, content] of files) {
      mkdirSync(dirname(join(folder, path)), { recursive: true })
      writeFileSync(join(folder, path), content)
    }
    return folder
  }

  /** Throws if the command fails. No word may contain a space. */
  async command(line: string): Promise<string> {
    const beforeUs = endedChildrenTimeUs(process)
    const result = await runInxt(line.split(' '), { cwd: this.folder, nodeFlags: counting, timeoutMs: 0 })
    this.#commands.us += endedChildrenTimeUs(process) - beforeUs
    for (const { requests, bytes } of reportsIn(result.stderr)) {
      this.#commands.requests += requests
      this.#commands.bytes += bytes
    }
    return outputOf(result, `inxt ${line}`)
  }

  /** Sends a request of the dashboard's page. */
  async dashboard(path: string, fields?: object): Promise<string> {
    const response = await fetch(`http://${dashboardHost}${path}`, {
      headers: { authorization: `Bearer ${this.#token}` },
      ...(fields && { method: 'POST', body: JSON.stringify(fields) }),
    })
    const text = await response.text()
    assert.ok(response.ok && !/^\{"error"/m.test(text), `${path}: ${text}`)
    return text
  }

  visit(host: string, edge: number): Promise<Page> {
    const address = edgeAddresses[edge]!
    return loadPage({ address, host, scheme: 'https', rejectUnauthorized: false, timeout: 60_000 })
  }

  async stopEdge(edge: number): Promise<void> {
    const started = this.#edges.get(edge)!
    this.#edges.delete(edge)
    this.#stoppedEdgesUs += timeUsOf(started)
    await stopProcess(started.child)
  }

  /** Returns the CPU seconds that the edge has used when it first serves the page of `host`. */
  async startEdge(edge: number, host: string, set: readonly string[] = []): Promise<number> {
    const data = this.dataOf(edge)
    const words = ['edge', '--data', data, '--config', join(data, 'edge.json')]
    const started = this.#stack.use(startInxt(words, { set, stopSignal: 'SIGKILL' }))
    this.#edges.set(edge, started)
    await until(
      'the first page',
      240_000,
      async () => (await this.visit(host, edge)).status === 200 || undefined,
    )
    const cpuS = timeUsOf(started) / 1e6
    await started.printed(/edge serves/)
    return cpuS
  }

  /** Returns what one kind of client and the edges have used so far. */
  async usage(client: 'command' | 'library' | 'dashboard'): Promise<Usage> {
    const { us, ...counts } = await this.#usageOf(client)
    const edgesUs = [...this.#edges.values()].reduce(
      (sum, edge) => sum + timeUsOf(edge),
      this.#stoppedEdgesUs,
    )
    return { ...counts, clientS: us / 1e6, edgesS: edgesUs / 1e6 }
  }

  async #usageOf(client: string): Promise<Traffic & { us: number }> {
    if (client === 'command') return this.#commands
    const { user, system } = process.cpuUsage()
    if (client === 'library') return { ...traffic(), us: user + system }
    const { child, output } = this.#dashboard
    const next = reportsIn(output()).length
    child.kill('SIGUSR2')
    const counts = await until('the dashboard reports', 60_000, async () => reportsIn(output())[next])
    return { ...counts, us: cpuTimeUs(child) }
  }
}
