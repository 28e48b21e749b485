// A private network on loopback addresses, set up by its commands. Each person has a folder of settings.

import { join } from 'node:path'
import { openChainFor } from '../../cli/open-chain.ts'
import { offerEdgeSecretAt } from '../../client/server/offer-edge-secret.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import { invitationFor, resumePrivateEdge, runInxt, startPrivateEdge } from '../harness/launcher.ts'
import { type Place, reservePlace } from '../harness/place.ts'
import { outputOf, type Ran, type Started } from '../harness/processes.ts'
import { CommandPool } from './command-pool.ts'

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

/** Everything ends with the stack. `own` has further settings of each edge, such as `hosting.run=on`. */
export async function startTeamNetwork(
  count: number,
  stack: AsyncDisposableStack,
  own: readonly (readonly string[])[] = [],
  place?: Place,
): Promise<TeamNetwork> {
  const { folder, ports, address } = stack.use(place ?? (await reservePlace()))
  const edges = Array.from({ length: count }, (_, i) => ({
    address: address(i + 1),
    dnsPort: ports.dns,
    httpPort: ports.http,
    // The built-in chain has no port of its own.
    redisPort: ports.chain,
    overlayPort: ports.overlay,
    data: join(folder, `edge${i + 1}`),
  }))
  for (const edge of edges) offerEdgeSecretAt(edge.data, edge)
  // The commands look for the parent zone, and must not ask the real root servers.
  const rootAddress = address(53)
  const listeners = { dns: ports.dns, http: ports.http, overlay: ports.overlay, admin: 0, redis: ports.chain }
  const settings = Object.entries(listeners).map(([part, port]) => `${part}.port=${port}`)
  const run: TeamNetwork['run'] = (person, line) =>
    runInxt(line.split(' '), { home: join(folder, person), cwd: folder })
  const home = join(folder, 'server')
  const processes = new Map<TeamEdge, Started>()
  async function start(command: string, edge: TeamEdge): Promise<Started> {
    const set = [...settings, `domains.roots=${rootAddress}`, ...(own[edges.indexOf(edge)] ?? [])]
    processes.set(edge, stack.use(await startPrivateEdge(command, { ...edge, home, set })))
    return processes.get(edge)!
  }
  const authority = own[0]?.includes('certificates.authority=local') ? 'local' : 'none'
  const founded = await start(`network create --domain ${suffix} --authority ${authority}`, edges[0]!)
  for (const edge of edges.slice(1)) await start(`edge join ${await invitationFor('edge', founded)}`, edge)
  const chain = stack.use(await openChainFor({ data: edges[0]!.data }))
  const change = async (one: TeamChange) => void (await (await chain.openWallet()).send(teamCall(one)))
  return {
    suffix,
    folder,
    edges,
    rootAddress,
    invitation: await invitationFor('publisher', founded),
    ...commandsOf(run),
    change,
    pidOf: edge => processes.get(edge)!.child.pid!,
    kill: async edge => void (await processes.get(edge)!.stop()),
    restart: async edge => void processes.set(edge, stack.use(await resumePrivateEdge(edge.data, { home }))),
  }
}

function commandsOf(run: TeamNetwork['run']): Pick<TeamNetwork, 'run' | 'json'> {
  return {
    run,
    json: async (person, line) => JSON.parse(outputOf(await run(person, `${line} --json`), line)),
  }
}

/** Returns the network with one process for all commands of a person, which pays from the third command on. */
export function withCommandPool(network: TeamNetwork, stack: AsyncDisposableStack): TeamNetwork {
  const pool = stack.use(new CommandPool())
  const run: TeamNetwork['run'] = (person, line) => {
    const home = join(network.folder, person)
    const env = { ...process.env, XDG_CONFIG_HOME: home, XDG_CACHE_HOME: home }
    return pool.run(line.split(' '), { cwd: network.folder, env })
  }
  return { ...network, ...commandsOf(run) }
}
