// The servers and people of a private network, who run the command of any release. `program` is the folder of a
// checkout, and `who` a member or the address of a server.

import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { writeStorage } from '../e2e/container-image.ts'
import { type Launch, startInxt } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { outputOf, type Ran, type Started } from '../harness/processes.ts'
import { Publisher } from './publisher.ts'

export const suffix = 'cdn.example.org'
export const rootServer = '203.0.113.9'
export const serverAt = (number: number): string => `203.0.113.${number}`
const ttlS = 5

export class Servers {
  readonly folder: string
  readonly #running = new Map<string, Started>()

  private constructor(folder: string) {
    this.folder = folder
  }

  static async open(stack: AsyncDisposableStack): Promise<Servers> {
    for (const address of [...[1, 2, 3].map(serverAt), rootServer])
      execFileSync('ip', ['addr', 'replace', `${address}/32`, 'dev', 'lo'])
    const servers = new Servers(await temporaryFolder('upgrade', stack))
    stack.defer(() => servers.stopAll())
    return servers
  }

  /** Waits until the edge serves. */
  async startEdge(program: string, address: string, words: string): Promise<Started> {
    const edge = await this.launchEdge(program, address, words)
    await edge.printed(/the edge serves/)
    return edge
  }

  /** Stops an edge that runs at the address first. */
  async launchEdge(program: string, address: string, words: string): Promise<Started> {
    await this.stopEdge(address)
    const set = [
      `domains.roots=${rootServer}`,
      'domains.retryMs=2s',
      `dns.addressTtlS=${ttlS}s`,
      `edge.shutdownDelayMs=${ttlS}s`,
    ]
    const place = `--address ${address} --listen ${address} --data ${address} --foreground`
    const command = `${words} ${flagsOf(address)} ${place}`
    const edge = startInxt(command.split(' '), { ...this.launchOf(program, address), set })
    this.#running.set(address, edge)
    return edge
  }

  async stopEdge(address: string): Promise<void> {
    await this.#running.get(address)?.stop()
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.#running.values()].map(edge => edge.stop()))
  }

  /** Returns the JSON output. */
  async inxt(program: string, who: string, words: string, input?: string) {
    return JSON.parse(outputOf(await this.#run(program, who, words, input), `${who}: ${words}`))
  }

  /** Returns the standard output. */
  async refuses(program: string, who: string, words: string, cause: RegExp): Promise<string> {
    const { code, stdout, stderr } = await this.#run(program, who, words)
    assert.notEqual(code, 0, `${who} could run ${words}`)
    assert.match(stdout + stderr, cause)
    return stdout
  }

  async invite(program: string, who: string, role: string): Promise<string> {
    return (await this.inxt(program, who, `network invite ${role}`)).invitation
  }

  async publisher(member: string, edges: readonly string[]): Promise<Publisher> {
    const { folder } = this
    const env = {
      ...this.#homeOf(member),
      INXT_NETWORK: suffix,
      CONTAINERS_STORAGE_CONF: await writeStorage(folder),
    }
    return new Publisher({ folder, suffix, edges: edges.map(address => ({ address, httpPort: 80 })), env })
  }

  launchOf(program: string, who: string) {
    const env = { ...process.env, ...this.#homeOf(who) }
    const launch = { program: join(program, 'cli', 'inxt.mjs'), cwd: this.folder, env }
    return { ...launch, stopSignal: 'SIGTERM' } satisfies Launch
  }

  /** All releases share one profile, as on a laptop where a project has an earlier one installed. */
  #homeOf(who: string) {
    const home = join(this.folder, `${who}.home`)
    return { HOME: home, XDG_CONFIG_HOME: join(home, '.config'), XDG_CACHE_HOME: join(home, '.cache') }
  }

  async #run(program: string, who: string, words: string, input = ''): Promise<Ran> {
    const launch = this.launchOf(program, who)
    const data = /^\d/.test(who) ? ['--data', who] : []
    const child = spawn(process.execPath, [launch.program, ...words.split(' '), '--json', ...data], launch)
    child.stdin.end(input)
    const [stdout, stderr, [code]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
    ])
    return { code, stdout, stderr }
  }
}

function flagsOf(address: string): string {
  return `--as edge${address.at(-1)} --set admin.port=948${address.at(-1)}`
}
