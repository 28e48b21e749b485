// A private network on loopback addresses, set up by its commands. Each person has a folder of settings.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { openChainFor } from '../../cli/open-chain.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import { type Place, projectRoot, type Ran, ran, reservePlace, until } from './devnet.ts'

export interface TeamEdge {
  readonly address: string
  readonly dnsPort: number
  readonly httpPort: number
  readonly redisPort: number
  readonly overlayPort: number
  readonly data: string
}

export interface TeamNetwork {
  readonly suffix: string
  readonly folder: string
  /** The first one is the sequencer. */
  readonly edges: readonly TeamEdge[]
  /** The edges ask this address in place of the root servers. */
  readonly rootAddress: string
  /** A person joins with it as a publisher. */
  readonly invitation: string
  /** Runs a command in `folder`. Its words are separated by spaces. */
  run(person: string, line: string): Promise<Ran>
  /** Returns the JSON output of a command, which must succeed. */
  json<T>(person: string, line: string): Promise<T>
  pidOf(edge: TeamEdge): number
  kill(edge: TeamEdge): Promise<void>
  /** Starts a killed edge again. */
  restart(edge: TeamEdge): Promise<void>
  /** Sends a change with the key of the sequencer. */
  change(change: TeamChange): Promise<void>
}

const suffix = 'cdn.test'
const program = join(projectRoot, 'cli', 'inxt.mjs')

/** Everything ends with the stack. `own` has further settings of each edge, such as `hosting.run=on`. */
export async function startTeamNetwork(
  count: number,
  stack: AsyncDisposableStack,
  own: readonly (readonly string[])[] = [],
  place?: Place,
): Promise<TeamNetwork> {
  const { folder, flags, remove } = place ?? (await reservePlace())
  stack.defer(remove)
  const flag = (name: string): number => Number(flags[flags.indexOf(`--${name}`) + 1])
  const edges = Array.from({ length: count }, (_, i) => ({
    address: `127.0.${flag('network')}.${i + 1}`,
    dnsPort: flag('dns-port'),
    httpPort: flag('http-port'),
    // The built-in chain has no port of its own.
    redisPort: flag('chain-port'),
    overlayPort: flag('overlay-port'),
    data: join(folder, `edge${i + 1}`),
  }))
  const rootAddress = `127.0.${flag('network')}.53`
  const wordsOf = (person: string, line: string): string[] => [
    ...['CONFIG', 'CACHE'].map(kind => `XDG_${kind}_HOME=${join(folder, person)}`),
    process.execPath,
    program,
    ...line.split(' '),
  ]
  const run: TeamNetwork['run'] = (person, line) => ran('env', wordsOf(person, line), { cwd: folder })
  async function json<T>(person: string, line: string): Promise<T> {
    const { code, stdout, stderr } = await run(person, `${line} --json`)
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`)
    return JSON.parse(stdout)
  }
  const processes = new Map<TeamEdge, ChildProcess>()
  async function start(command: string, edge: TeamEdge): Promise<string> {
    const { address, dnsPort, httpPort, overlayPort, redisPort, data } = edge
    const ports = { dns: dnsPort, http: httpPort, overlay: overlayPort, admin: 0, redis: redisPort }
    const settings = Object.entries(ports).map(([part, port]) => `--set ${part}.port=${port}`)
    // The commands look for the parent zone, and must not ask the real root servers.
    settings.push(`--set domains.roots=${rootAddress}`)
    settings.push(...(own[edges.indexOf(edge)] ?? []).map(setting => `--set ${setting}`))
    const line = `${command} --address ${address} --listen ${address} --data ${data} --foreground ${settings.join(' ')}`
    return launch(line, edge)
  }
  async function launch(command: string, edge: TeamEdge, ready = /the edge serves/): Promise<string> {
    const child = spawn('env', wordsOf('server', command), { stdio: ['ignore', 'pipe', 'pipe'] })
    processes.set(edge, child)
    const ended = once(child, 'exit')
    stack.defer(async () => void (child.kill('SIGKILL') && (await ended)))
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', chunk => (output += chunk))
    const hasReported = async () => ready.test(output) || child.exitCode !== null || undefined
    await until(`${edge.address} serves`, 120_000, hasReported).catch(error =>
      assert.fail(`${error}\n${output}`),
    )
    assert.equal(child.exitCode, null, output)
    return until('the invitations', 10_000, async () =>
      command.startsWith('edge') || /(inxt1_\S+\s.*){2}/s.test(output) ? output : undefined,
    )
  }
  const authority = own[0]?.includes('certificates.authority=local') ? 'local' : 'none'
  const founded = await start(`network create --domain ${suffix} --authority ${authority}`, edges[0]!)
  const [ofEdges, invitation] = founded.match(/inxt1_\S+/g)!
  for (const edge of edges.slice(1)) await start(`edge join ${ofEdges}`, edge)
  const chain = stack.use(await openChainFor({ data: edges[0]!.data }))
  const change = async (one: TeamChange) => void (await (await chain.openWallet()).send(teamCall(one)))
  return {
    suffix,
    folder,
    edges,
    rootAddress,
    invitation: invitation!,
    run,
    json,
    change,
    pidOf: edge => processes.get(edge)!.pid!,
    async kill(edge) {
      processes.get(edge)!.kill('SIGKILL')
      await once(processes.get(edge)!, 'exit')
    },
    async restart(edge) {
      await launch(`edge --data ${edge.data} --config ${join(edge.data, 'edge.json')}`, edge, /edge serves/)
    },
  }
}
